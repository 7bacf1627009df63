using System.ComponentModel;
using Eos.Remoting;

namespace Eos.Logs;

/// <summary>Decides which nodes a log request addresses, and which log lines are noise. Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogRules
{
    /// <summary>
    /// Checks whether a line is Akka noise: a client disconnect logged as an error with a stack trace, a closed
    /// connection that an earlier warning has reported, a shard start or stop, or the two lines for each heartbeat to a
    /// dead Raft member.
    /// </summary>
    public static bool IsNoise(string source, string text) =>
        source.Contains($"%40{TlsTransport.ClientPrefix}", StringComparison.Ordinal)
        || text.Contains($"@{TlsTransport.ClientPrefix}", StringComparison.Ordinal)
        || text == "Disassociated"
        || text.StartsWith("Removing receive buffers for [", StringComparison.Ordinal)
        || text.EndsWith("Keeping it quarantined.", StringComparison.Ordinal)
        || text.Contains(": Acquiring lease LeaseSettings", StringComparison.Ordinal)
        || (
            text.Contains(": Lease of shardId", StringComparison.Ordinal)
            && text.EndsWith("] released.", StringComparison.Ordinal)
        );

    /// <param name="isHere">Whether the sender is on this node.</param>
    public static bool IsMeant(string wanted, string place, string name, IReadOnlySet<string> roles, bool isHere)
    {
        if (wanted == ".")
            return isHere;
        if (wanted is "*" or "" || wanted == place || (name.Length > 0 && wanted == name))
            return true;
        return wanted.Split('/') is ["", "eos", var where, var role]
            && (where == "*" || where == place)
            && roles.Contains(role);
    }
}
