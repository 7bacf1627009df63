using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>
/// How a mount keeps leases at its node. A lease on a directory covers its attributes, names and files, and is recalled
/// by their next change. Changes are counted by the node: a position is such a count.
/// </summary>
internal static class LeaseProtocol
{
    /// <summary>The most leases that one renewal or its answer names in a list.</summary>
    public const int MaxInMessage = 2000;

    /// <summary>Stands for the configuration of the instance, whose changes recall this lease.</summary>
    public const ulong Configuration = 0;

    /// <summary>A mount relies on binding leases for so long after the time up to which it knows all changes.</summary>
    public static readonly TimeSpan BindingTime = TimeSpan.FromSeconds(1);

    /// <summary>The mount knows a directory as it was at this position, or later.</summary>
    public sealed record Lease(ulong Directory, ulong Since);

    /// <param name="Place">The directory of the instance, and the folder in which it shows.</param>
    /// <param name="Epoch">That of the last answer. In another epoch, nothing is taken or given up.</param>
    /// <param name="Number">One more than that of the last renewal that was answered.</param>
    public sealed record Renewal(
        ulong Mount,
        string Place,
        ulong Epoch,
        ulong Number,
        ImmutableArray<Lease> Taken,
        ImmutableArray<ulong> GivenUp
    )
    {
        /// <summary>The mount confirms recalls at once, and asks for <see cref="Terms.IsBinding"/>.</summary>
        public bool Binds { get; init; }
    }

    /// <param name="Epoch">With a new one, all leases end. 0: there are none now.</param>
    /// <param name="Lag">Changes that were stored so long ago, or later, may not be counted yet.</param>
    public sealed record Terms(ulong Epoch, ulong Position, TimeSpan Lag, ImmutableArray<ulong> Recalled)
    {
        public static readonly Terms None = new(0, 0, TimeSpan.Zero, []);

        /// <summary>Why an administrator ends the mount; empty: he does not.</summary>
        public string Eviction { get; init; } = "";

        /// <summary>No change under a lease is acknowledged before the mount has confirmed its recall.</summary>
        public bool IsBinding { get; init; }

        /// <summary>A change waits for the next renewal, which confirms this answer.</summary>
        public bool IsAwaited { get; init; }
    }

    /// <summary>Answered <see cref="Renewed"/>.</summary>
    public sealed record Renew(Head Head, Renewal Renewal) : ILook
    {
        string IRequest.Command => "Leases";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    /// <summary>Answered <see cref="Done"/> when a change waits for the mount, else soon with ETIMEDOUT.</summary>
    public sealed record AwaitRecall(Head Head, ulong Mount) : ILook
    {
        string IRequest.Command => "Leases";

        ImmutableArray<(string Key, string Text)> IRequest.Subject => [];
    }

    public sealed record Renewed(OpId Op, Terms Terms) : IFinal
    {
        /// <summary>All nodes serve <see cref="HoldProtocol"/>.</summary>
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
