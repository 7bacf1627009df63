using Akka.Event;

namespace Eos.Logs;

/// <summary>Lowers Akka's reports of its own routine to DEBUG. Changes of membership and all warnings stay.</summary>
internal static class RoutineLines
{
    /// <summary>The namespaces of Akka's actors that report each of their steps.</summary>
    private static readonly string[] Namespaces = ["Akka.Cluster.Sharding", "Akka.Cluster.Tools.Singleton"];

    private static readonly string[] ClusterTexts =
    [
        "- Starting up...",
        "- Started up successfully",
        "- No seed-nodes configured",
        "InitJoin",
        "- Welcome from",
        "- Ignoring received gossip",
        "- is the new leader",
        "- is no longer leader",
    ];

    /// <summary>Returns a routine line at the level DEBUG, and any other event unchanged.</summary>
    public static LogEvent Lower(LogEvent e) =>
        e is Info && IsRoutine(e) ? new Debug(e.LogSource, e.LogClass, e.Message) : e;

    private static bool IsRoutine(LogEvent e)
    {
        if (Array.Exists(Namespaces, name => e.LogClass?.Namespace?.StartsWith(name, StringComparison.Ordinal) == true))
            return true;

        var text = e.Message?.ToString() ?? "";
        if (text.StartsWith("Cluster Node [", StringComparison.Ordinal))
            return Array.Exists(ClusterTexts, part => text.Contains(part, StringComparison.Ordinal));
        return text == "Starting remoting"
            || (
                text.StartsWith("Message [", StringComparison.Ordinal)
                && text.Contains("] dead letters encountered", StringComparison.Ordinal)
            );
    }
}
