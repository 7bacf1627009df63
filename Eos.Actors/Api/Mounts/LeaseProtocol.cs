using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>
/// Defines how a mount maintains leases at its node. A directory lease covers the attributes, names and files, and is
/// recalled when they change. The node counts changes; a position is a value of that counter.
/// </summary>
internal static class LeaseProtocol
{
    /// <summary>The max number of leases in one list of a renewal or its response.</summary>
    public const int MaxInMessage = 2000;

    /// <summary>The id of the lease on the instance configuration, recalled when that changes.</summary>
    public const ulong Configuration = 0;

    /// <summary>How long a mount trusts binding leases past the time up to which it has all changes.</summary>
    public static readonly TimeSpan BindingTime = TimeSpan.FromSeconds(1);

    /// <summary>A lease on a directory whose cached state is from position <c>Since</c> or later.</summary>
    public sealed record Lease(ulong Directory, ulong Since);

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
    public sealed record Renew(Head Head, Renewal Renewal) : ILook
    {
        string IRequest.Command => "Leases";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <summary>Returns <see cref="Done"/> when a change waits for the mount, or ETIMEDOUT after a while.</summary>
    public sealed record AwaitRecall(Head Head, ulong Mount) : ILook
    {
        string IRequest.Command => "Leases";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    public sealed record Renewed(OpId Op, Terms Terms) : IFinal
    {
        /// <summary>Whether all nodes support <see cref="HoldProtocol"/>.</summary>
        public bool HasOpenState { get; init; }
    }

    private static readonly Shape<Lease> LeaseCodec = new(
        "directory-lease",
        (m, w) =>
        {
            w.UInt(1, m.Directory);
            w.UInt(2, m.Since);
        },
        r => new Lease(r.UInt(1), r.UInt(2))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<Renew>(
                "gw.renew-leases",
                (m, w) =>
                {
                    w.UInt(2, m.Renewal.Mount);
                    w.Text(3, m.Renewal.Place);
                    w.UInt(4, m.Renewal.Epoch);
                    w.UInt(5, m.Renewal.Number);
                    w.Parts(6, LeaseCodec, m.Renewal.Taken);
                    w.UInts(7, m.Renewal.GivenUp);
                    w.Flag(8, m.Renewal.Binds);
                },
                r => new Renew(
                    GatewayWire.HeadOf(r),
                    new Renewal(r.UInt(2), r.Text(3), r.UInt(4), r.UInt(5), r.Parts(6, LeaseCodec), r.UInts(7))
                    {
                        Binds = r.Flag(8),
                    }
                )
            ),
            GatewayWire.Request<AwaitRecall>(
                "gw.await-recall",
                (m, w) => w.UInt(2, m.Mount),
                r => new AwaitRecall(GatewayWire.HeadOf(r), r.UInt(2))
            ),
            Manifest.Create<Renewed>(
                "gw.leases-renewed",
                (m, w) =>
                {
                    w.Value(1, KernelShapes.Op, m.Op);
                    w.UInt(2, m.Terms.Epoch);
                    w.UInt(3, m.Terms.Position);
                    w.Int(4, m.Terms.Lag.Ticks);
                    w.UInts(5, m.Terms.Recalled);
                    w.Text(6, m.Terms.Eviction);
                    w.Flag(7, m.HasOpenState);
                    w.Flag(8, m.Terms.IsBinding);
                    w.Flag(9, m.Terms.IsAwaited);
                },
                r => new Renewed(
                    r.Part(1, KernelShapes.Op),
                    new Terms(r.UInt(2), r.UInt(3), new TimeSpan(r.Int(4)), r.UInts(5))
                    {
                        Eviction = r.Text(6),
                        IsBinding = r.Flag(8),
                        IsAwaited = r.Flag(9),
                    }
                )
                {
                    HasOpenState = r.Flag(7),
                }
            ),
        ];
}
