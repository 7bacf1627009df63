using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Traffic;

/// <summary>
/// A gateway's traffic queries to all nodes, and the shaping messages between nodes. Nothing is retried.
/// </summary>
internal static class TrafficProtocol
{
    /// <summary>The actor's name below `/user` on every node, and the topic of <see cref="Demand"/>.</summary>
    public const string Name = "traffic";

    /// <summary>The lifetime of a <see cref="Demand"/>, which is sent every second.</summary>
    public static readonly TimeSpan DemandLifetime = TimeSpan.FromSeconds(3);

    /// <summary>The time windows that <c>io stat</c> shows before the total, in seconds.</summary>
    public static readonly ImmutableArray<int> Windows = [60, 300, 3600, 86_400];

    /// <summary>The query type. Append only.</summary>
    public enum Subject
    {
        /// <summary>The counters of each window and the totals, per name of the key kind in <c>Text</c>.</summary>
        Counts = 1,

        /// <summary>The counters per name over <c>Length</c> seconds that ended <c>Ago</c> seconds ago.</summary>
        Interval = 2,

        /// <summary>The direction, milliseconds and bytes of each transfer in the last five minutes.</summary>
        Durations = 3,

        /// <summary>The reads and bytes per directory over <c>Length</c> days; text "bytes" ranks by bytes.</summary>
        Popular = 4,

        /// <summary>The open count per direction, filesystem, file and path.</summary>
        Open = 5,

        /// <summary>The latest reports for the path in <c>Text</c>.</summary>
        Reports = 6,

        /// <summary>The rate, pressure (percent) and unreserved limit, per application and direction.</summary>
        Pressure = 7,

        /// <summary>The <see cref="Load"/> values per bin start, over <c>Length</c> seconds.</summary>
        History = 8,
    }

    public sealed record Ask(Subject Subject, string Text = "", ulong Length = 0, ulong Ago = 0);

    public sealed record Answer(string Node, ImmutableArray<Row> Rows) : INodeReply;

    /// <summary>A node's transfer count for each flow that has a policy, keyed by kind, name and direction.</summary>
    public sealed record Demand(string Node, ImmutableArray<Row> Rows);

    public sealed record Row(ImmutableArray<string> Keys, ImmutableArray<ulong> Values);

    public static string DirectionName(bool isWrite) => isWrite ? "write" : "read";

    private static readonly Shape<string> Key = new("traffic-key", (text, w) => w.Text(1, text), r => r.Text(1));

    public static readonly Shape<Row> RowCodec = new(
        "traffic-row",
        (row, w) =>
        {
            w.Parts(1, Key, row.Keys);
            w.UInts(2, row.Values);
        },
        r => new Row(r.Parts(1, Key), r.UInts(2))
    );

    public static IEnumerable<Manifest> Manifests =>
        [
            Manifest.Create<Ask>(
                "traffic.ask",
                (m, w) =>
                {
                    w.UInt(1, (ulong)m.Subject);
                    w.Text(2, m.Text);
                    w.UInt(3, m.Length);
                    w.UInt(4, m.Ago);
                },
                r => new Ask((Subject)r.UInt(1), r.Text(2), r.UInt(3), r.UInt(4))
            ),
            Manifest.Create<Answer>(
                "traffic.answer",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.Parts(2, RowCodec, m.Rows);
                },
                r => new Answer(r.Text(1), r.Parts(2, RowCodec))
            ),
            Manifest.Create<Demand>(
                "traffic.demand",
                (m, w) =>
                {
                    w.Text(1, m.Node);
                    w.Parts(2, RowCodec, m.Rows);
                },
                r => new Demand(r.Text(1), r.Parts(2, RowCodec))
            ),
        ];
}
