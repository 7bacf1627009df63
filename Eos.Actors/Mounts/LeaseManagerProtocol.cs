using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Mounts;

/// <summary>Defines the lease manager's messages, from its gateway, other nodes and administrators.</summary>
internal static class LeaseManagerProtocol
{
    public const string Name = "mounts";

    /// <summary>Renews a mount's leases. It is sent within a node, and the reply is <see cref="Granted"/>.</summary>
    public sealed record Grant(LeaseProtocol.Renewal Renewal, uint Uid, string Host);

    public sealed record Granted(string Node, LeaseProtocol.Terms Terms) : INodeReply;

    /// <summary>Requests a log's changes after the first <c>Seen</c>. The reply is <see cref="Changes"/>.</summary>
    /// <param name="Sent">The send time, by the sender's clock.</param>
    public sealed record AskChanges(ulong Log, ulong Seen, Instant Sent)
    {
        /// <summary>The leases to register, or null if the sender runs an earlier release.</summary>
        public Registration? Leases { get; init; }
    }

    /// <summary>The directories that mounts leased between two positions of a lease manager's lease log.</summary>
    /// <param name="Book">The id of the lease log.</param>
    /// <param name="Confirmed">The number of the receiving node's changes that the mounts have seen.</param>
    public sealed record Registration(
        ulong Book,
        ulong From,
        ulong To,
        ImmutableArray<ulong> Directories,
        ulong Confirmed
    );

    /// <summary>Makes a lease manager poll immediately, because a change is waiting for its mounts.</summary>
    public sealed record AskNow;

    /// <param name="IsWhole">False if some changes were overwritten or the log id differs.</param>
    public sealed record Changes(
        string Node,
        Instant Sent,
        ulong Log,
        ulong Count,
        bool IsWhole,
        ImmutableArray<ulong> Directories
    )
    {
        /// <inheritdoc cref="Registration.Book"/>
        public ulong Book { get; init; }

        /// <summary>The number of leases from the lease log that the node has registered.</summary>
        public ulong Registered { get; init; }

        /// <summary>Whether any changes are waiting for a confirmation.</summary>
        public bool IsAwaited { get; init; }
    }

    /// <summary>An administrator's action on mounts. Only append new values.</summary>
    public enum Deed
    {
        List = 0,
        ListLeases = 1,
        DropLeases = 2,
        Evict = 3,
    }

    /// <summary>Applies an action to mounts. The reply is <see cref="Mounts"/>.</summary>
    /// <param name="Mount">The mount's id, or 0 for all mounts.</param>
    public sealed record Order(Deed Deed, ulong Mount, string Reason);

    /// <param name="Directories">Some of the mount's leased directories, if they were requested.</param>
    public sealed record Row(
        ulong Mount,
        uint Uid,
        string Host,
        string Place,
        TimeSpan Idle,
        ulong Leases,
        ImmutableArray<ulong> Directories
    );

    /// <param name="LeftOut">The number of mounts that did not fit in the message.</param>
    public sealed record Mounts(string Node, ImmutableArray<Row> Rows, ulong LeftOut) : INodeReply;

    private static readonly Shape<Row> RowCodec = new(
        "mount-row",
        (m, w) =>
        {
            w.UInt(1, m.Mount);
            w.UInt(2, m.Uid);
            w.Text(3, m.Host);
            w.Text(4, m.Place);
            w.Int(5, m.Idle.Ticks);
            w.UInt(6, m.Leases);
            w.UInts(7, m.Directories);
        },
        r => new Row(r.UInt(1), r.UInt32(2), r.Text(3), r.Text(4), new TimeSpan(r.Int(5)), r.UInt(6), r.UInts(7))
    );

    private static readonly Shape<Registration> RegistrationCodec = new(
        "lease-registration",
        (m, w) =>
        {
            w.UInt(1, m.Book);
            w.UInt(2, m.From);
            w.UInt(3, m.To);
            w.UInts(4, m.Directories);
            w.UInt(5, m.Confirmed);
        },
        r => new Registration(r.UInt(1), r.UInt(2), r.UInt(3), r.UInts(4), r.UInt(5))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<AskNow>("mounts.ask-now", (_, _) => { }, _ => new AskNow()),
            Manifest.Create<AskChanges>(
                "mounts.ask-changes",
                (m, w) =>
                {
                    w.UInt(1, m.Log);
                    w.UInt(2, m.Seen);
                    w.Int(3, m.Sent.Nanoseconds);
                    w.Part(4, RegistrationCodec, m.Leases);
                },
                r => new AskChanges(r.UInt(1), r.UInt(2), new Instant(r.Int(3)))
                {
                    Leases = r.OptionalPart(4, RegistrationCodec),
                }
            ),
            Manifest.Create<Changes>(
                "mounts.changes",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.Int(2, m.Sent.Nanoseconds);
                    w.UInt(3, m.Log);
                    w.UInt(4, m.Count);
                    w.Flag(5, m.IsWhole);
                    w.UInts(6, m.Directories);
                    w.UInt(7, m.Book);
                    w.UInt(8, m.Registered);
                    w.Flag(9, m.IsAwaited);
                },
                r => new Changes(r.Text(1), new Instant(r.Int(2)), r.UInt(3), r.UInt(4), r.Flag(5), r.UInts(6))
                {
                    Book = r.UInt(7),
                    Registered = r.UInt(8),
                    IsAwaited = r.Flag(9),
                }
            ),
            Manifest.Create<Order>(
                "mounts.order",
                (m, w) =>
                {
                    w.UInt(1, (ulong)m.Deed);
                    w.UInt(2, m.Mount);
                    w.Text(3, m.Reason);
                },
                r => new Order((Deed)r.UInt(1), r.UInt(2), r.Text(3))
            ),
            Manifest.Create<Mounts>(
                "mounts.mounts",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.Parts(2, RowCodec, m.Rows);
                    w.UInt(3, m.LeftOut);
                },
                r => new Mounts(r.Text(1), r.Parts(2, RowCodec), r.UInt(3))
            ),
        ];
}
