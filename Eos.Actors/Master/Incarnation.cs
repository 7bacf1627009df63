using System.ComponentModel;
using System.Globalization;

namespace Eos.Master;

/// <summary>
/// Identifies one run of a node's actor system. Each restart, even within the same process, is a new incarnation, and
/// an earlier one never returns.
/// </summary>
/// <param name="Place">The remoting address, as "host:port".</param>
/// <param name="Uid">The id that distinguishes this run from others at the same address.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Incarnation(string Place, int Uid)
{
    public static Incarnation FromAddress(Akka.Cluster.UniqueAddress address) =>
        new($"{address.Address.Host}:{address.Address.Port}", address.Uid);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Place}#{Uid}");

    /// <summary>Parses the output of <see cref="ToString"/>, or returns null for any other text.</summary>
    public static Incarnation? Parse(string text)
    {
        var hash = text.LastIndexOf('#');
        return
            hash > 0
            && int.TryParse(
                text.AsSpan(hash + 1),
                NumberStyles.AllowLeadingSign,
                CultureInfo.InvariantCulture,
                out var uid
            )
            ? new Incarnation(text[..hash], uid)
            : null;
    }
}
