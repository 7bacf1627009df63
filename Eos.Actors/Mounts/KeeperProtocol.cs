using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Mounts;

/// <summary>What <see cref="KeeperActor"/> is asked: by its gateway, by other nodes, and by administrators.</summary>
internal static class KeeperProtocol
{
    public const string Name = "mounts";

    /// <summary>Within a node. Answered <see cref="Granted"/>.</summary>
    public sealed record Grant(LeaseProtocol.Renewal Renewal, uint Uid, string Host);

    public sealed record Granted(string Node, LeaseProtocol.Terms Terms) : INodeReply;

    /// <summary>The changes of a log after the first so many. Answered <see cref="Changes"/>.</summary>
    /// <param name="Sent">By the clock of the asker.</param>
    public sealed record AskChanges(ulong Log, ulong Seen, Instant Sent)
    {
        /// <summary>Null: the asker is of an earlier release.</summary>
        public Registration? Leases { get; init; }
    }

    /// <summary>The directories that mounts have leased between two counts of a keeper's log of leases.</summary>
    /// <param name="Book">The id of that log.</param>
    /// <param name="Confirmed">The mounts know so many of the node's changes.</param>
    public sealed record Registration(
        ulong Book,
        ulong From,
        ulong To,
        ImmutableArray<ulong> Directories,
        ulong Confirmed
    );

    /// <summary>A change waits for the keeper's mounts.</summary>
    public sealed record AskNow;

    /// <param name="IsWhole">False: they are forgotten, or it is another log.</param>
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

        /// <summary>The node knows so many leases of that log.</summary>
        public ulong Registered { get; init; }

        /// <summary>Changes wait for a confirmation.</summary>
        public bool IsAwaited { get; init; }
    }

    /// <summary>Append only.</summary>
    public enum Deed
    {
        List = 0,
        ListLeases = 1,
        DropLeases = 2,
        Evict = 3,
    }

    /// <summary>Answered <see cref="Mounts"/>.</summary>
    /// <param name="Mount">0: all.</param>
    public sealed record Order(Deed Deed, ulong Mount, string Reason);

    /// <param name="Directories">Some of those that it has leases on, if they were asked for.</param>
    public sealed record Row(
        ulong Mount,
        uint Uid,
        string Host,
        string Place,
        TimeSpan Idle,
        ulong Leases,
        ImmutableArray<ulong> Directories
    );

    /// <param name="LeftOut">Mounts for which the message had no room.</param>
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
