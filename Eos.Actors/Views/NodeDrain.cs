using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>Marks a node that is about to restart, so that clients are sent to other nodes where possible.</summary>
/// <param name="DataAddress">The node's address in its filesystem reports, or empty if it has no filesystems.</param>
internal sealed record NodeDrain(Instant Since, string DataAddress)
{
    /// <summary>The configuration section for drains. Its keys are the remoting addresses of nodes.</summary>
    public const string Section = "drain";

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Since.Nanoseconds} {DataAddress}").TrimEnd();

    /// <summary>Parses the drain section, skipping values not in the <see cref="ToString"/> format.</summary>
    public static ImmutableDictionary<string, NodeDrain> ParseAll(IEnumerable<KeyValuePair<string, string>> section)
    {
        var drains = ImmutableDictionary.CreateBuilder<string, NodeDrain>();
        foreach (var (place, text) in section)
        {
            var parts = text.Split(' ');
            if (Digits.TryParse(parts[0], out long since))
                drains[place] = new NodeDrain(new Instant(since), parts.ElementAtOrDefault(1) ?? "");
        }
        return drains.ToImmutable();
    }
}
