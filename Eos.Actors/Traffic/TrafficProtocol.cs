using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Traffic;

/// <summary>
/// What a gateway asks all nodes about their transfers, and what nodes tell each other for shaping. Nothing is
/// repeated.
/// </summary>
internal static class TrafficProtocol
{
    /// <summary>The actor's name below `/user` on every node, and the topic of <see cref="Demand"/>.</summary>
    public const string Name = "traffic";

    /// <summary>A <see cref="Demand"/> comes each second, and counts for this time.</summary>
    public static readonly TimeSpan DemandLife = TimeSpan.FromSeconds(3);

    /// <summary>The seconds that `io stat` looks back, before the total.</summary>
    public static readonly ImmutableArray<int> Windows = [60, 300, 3600, 86_400];

    /// <summary>Append only.</summary>
    public enum Subject
    {
        /// <summary>By name, of the kind of keys in the text: the counts of each window, then the totals.</summary>
        Counts = 1,

        /// <summary>The same of so many seconds, which ended so many ago.</summary>
        Interval = 2,

        /// <summary>Transfers of the last five minutes: "read" or "write"; milliseconds and bytes.</summary>
        Durations = 3,

        /// <summary>By directory: reads and bytes of so many days. The text "bytes" ranks by those.</summary>
        Popular = 4,

        /// <summary>By "read" or "write", filesystem, file and path: how often it is open.</summary>
        Open = 5,

        /// <summary>The last reports of the path in the text.</summary>
        Reports = 6,

        /// <summary>By application and direction: rate, pressure in per cent, and the limit of the others.</summary>
        Pressure = 7,

        /// <summary>By the start of a bin, over so many seconds: the values of <see cref="Load"/>.</summary>
        History = 8,
    }

    public sealed record Ask(Subject Subject, string Text = "", ulong Length = 0, ulong Ago = 0);

    public sealed record Answer(string Node, ImmutableArray<Row> Rows) : INodeReply;

    /// <summary>By kind, name and "read" or "write": the transfers that a node has of a flow with a policy.</summary>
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
