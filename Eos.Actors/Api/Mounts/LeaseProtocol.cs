using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>
/// Defines how a mount maintains leases at its node. A directory lease covers the attributes, names and files, and is
/// recalled when they change. The node counts changes; a position is a value of that counter.
/// </summary>
internal static partial class LeaseProtocol
{
    /// <summary>The max number of leases in one list of a renewal or its response.</summary>
    public const int MaxInMessage = 2000;

    /// <summary>The id of the lease that is recalled with any of the <see cref="RightsLeases"/>.</summary>
    public const ulong Configuration = 0;

    /// <summary>How long a mount trusts binding leases past the time up to which it has all changes.</summary>
    public static readonly TimeSpan BindingTime = TimeSpan.FromSeconds(1);

    /// <summary>A lease on a directory whose cached state is from position <c>Since</c> or later.</summary>
    [Wire("directory-lease")]
    public sealed partial record Lease([Field(1)] ulong Directory, [Field(2)] ulong Since);

    /// <param name="Place">The mounted directory and its local mount point.</param>
    /// <param name="Epoch">The epoch of the last response. On a mismatch, no lease is taken or released.</param>
    /// <param name="Number">The number of the last acknowledged renewal, plus one.</param>
    public sealed record Renewal(
        ulong Mount,
        string Place,
        ulong Epoch,
        ulong Number,
        ImmutableArray<Lease> Taken,
        ImmutableArray<ulong> GivenUp
    )
    {
        /// <summary>Whether the mount confirms recalls at once and requests <see cref="Terms.IsBinding"/>.</summary>
        public bool Binds { get; init; }

        /// <summary>The length of the mount's longest wait for a node, or zero if none is unusually long.</summary>
        public TimeSpan Wait { get; init; }

        /// <summary>The node that the mount waits for, or empty.</summary>
        public string AwaitedNode { get; init; } = "";

        /// <summary>The <see cref="MountAuthor"/> whose changes do not recall these leases, or 0 for none.</summary>
        public ulong Author { get; init; }
    }

    /// <param name="Epoch">The lease epoch. A new epoch ends all leases; 0 means that none are granted.</param>
    /// <param name="Lag">The max age of stored changes that may not be counted yet.</param>
    public sealed record Terms(ulong Epoch, ulong Position, TimeSpan Lag, ImmutableArray<ulong> Recalled)
    {
        public static readonly Terms None = new(0, 0, TimeSpan.Zero, []);

        /// <summary>The reason why an administrator evicts the mount, or empty if it is not evicted.</summary>
        public string Eviction { get; init; } = "";

        /// <summary>Whether a change under a lease is acknowledged only after the mount confirms the recall.</summary>
        public bool IsBinding { get; init; }

        /// <summary>Whether a change is waiting for the next renewal to confirm this response.</summary>
        public bool IsAwaited { get; init; }
    }

    /// <summary>Renews a mount's leases. The response is <see cref="Renewed"/>.</summary>
    [Message("gw.renew-leases")]
    public sealed partial record Renew(Head Head, [Field(2, 3, 4, 5, 6, 7, 8, 9, 10, 11)] Renewal Renewal) : ILook
    {
        string IRequest.Command => "Leases";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <summary>Returns <see cref="Done"/> when a change waits for the mount, or ETIMEDOUT after a while.</summary>
    [Message("gw.await-recall")]
    public sealed partial record AwaitRecall(Head Head, [Field(2)] ulong Mount) : ILook
    {
        string IRequest.Command => "Leases";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    [Message("gw.leases-renewed")]
    public sealed partial record Renewed(OpId Op, [Field(2, 3, 4, 5, 6, 8, 9)] Terms Terms) : IFinal
    {
        /// <summary>Whether all nodes support <see cref="HoldProtocol"/>.</summary>
        [Field(7)]
        public bool HasOpenState { get; init; }

        /// <summary>The caller's <see cref="RightsLeases"/>, or empty if the mount must do without them.</summary>
        [Field(10)]
        public ImmutableArray<ulong> Rights { get; init; } = [];

        /// <summary>The name of the gateway's node, or empty if it is of an older release or did not respond.</summary>
        [Field(11)]
        public string Node { get; init; } = "";

        /// <summary>Whether the node knows <see cref="Renewal.Author"/>.</summary>
        [Field(12)]
        public bool SparesAuthor { get; init; }
    }
}
