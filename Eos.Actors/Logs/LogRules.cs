using System.ComponentModel;
using Eos.Remoting;

namespace Eos.Logs;

/// <summary>Which node a question is meant for, and which lines say nothing. Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogRules
{
    /// <summary>
    /// What the engine tells too loudly: that a client has left, as an error with a stack; that a connection is over,
    /// after the warning that says with whom; a line for each shard that starts or stops; and two for each heartbeat
    /// to a member of the group that is dead.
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

    /// <param name="isHere">Who asks is on this node.</param>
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
