using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>Generates unique operation ids for one client. This class is thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpSource(Guid client)
{
    private ulong _last;

    /// <summary>A client that nobody else is: for actors that ask on their own behalf.</summary>
    public static OpSource Fresh() => new(Guid.NewGuid());

    public OpId Next() => new(client, Interlocked.Increment(ref _last));
}
