using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>Generates unique operation ids for one client. This class is thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OpSource(Guid client)
{
    private ulong _last;

    /// <summary>Creates a source with a new client id, for actors that send their own requests.</summary>
    public static OpSource Fresh() => new(Guid.NewGuid());

    public OpId Next() => new(client, Interlocked.Increment(ref _last));
}
