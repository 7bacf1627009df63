using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Traffic;

/// <summary>
/// A gateway's traffic queries to all nodes, and the shaping messages between nodes. Nothing is retried.
/// </summary>
internal static partial class TrafficProtocol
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

    [Message("traffic.ask")]
    public sealed partial record Ask(
        [Field(1)] Subject Subject,
        [Field(2)] string Text = "",
        [Field(3)] ulong Length = 0,
        [Field(4)] ulong Ago = 0
    );

    [Message("traffic.answer")]
    public sealed partial record Answer(string Node, [Field(2)] ImmutableArray<Row> Rows) : INodeReply;

    /// <summary>A node's transfer count for each flow that has a policy, keyed by kind, name and direction.</summary>
    [Message("traffic.demand")]
    public sealed partial record Demand([Field(1)] string Node, [Field(2)] ImmutableArray<Row> Rows);

    [Wire("traffic-row")]
    public sealed partial record Row(
        [Field(1, As = nameof(TrafficProtocol.Key))] ImmutableArray<string> Keys,
        [Field(2)] ImmutableArray<ulong> Values
    );

    public static string DirectionName(bool isWrite) => isWrite ? "write" : "read";

    internal static readonly Shape<string> Key = new("traffic-key", (text, w) => w.Text(1, text), r => r.Text(1));
}
