namespace Eos.Kernel;

/// <summary>Maps between the current names of settings and their names in earlier releases.</summary>
internal static class RenamedSettings
{
    private static readonly Dictionary<string, string> CurrentNames = new()
    {
        ["eos.client.transfer.patience"] = "eos.client.transfer.timeout",
        ["eos.formation.cut-looks"] = "eos.formation.partition-polls",
        ["eos.formation.join-patience"] = "eos.formation.join-timeout",
        ["eos.formation.look-interval"] = "eos.formation.poll-interval",
        ["eos.formation.member-look-interval"] = "eos.formation.member-poll-interval",
        ["eos.fst.interrupted-life"] = "eos.fst.interrupted-ttl",
        ["eos.fst.sweep.questions-in-flight"] = "eos.fst.sweep.queries-in-flight",
        ["eos.gateway.capability-life"] = "eos.gateway.capability-ttl",
        ["eos.gateway.loss-patience"] = "eos.gateway.node-loss-timeout",
        ["eos.gateway.node-patience"] = "eos.gateway.node-timeout",
        ["eos.gateway.path-patience"] = "eos.gateway.path-timeout",
        ["eos.gateway.port-patience"] = "eos.gateway.port-timeout",
        ["eos.grid.key-life"] = "eos.grid.key-ttl",
        ["eos.http.ssl.optional"] = "eos.http.ssl.own-authority",
        ["eos.http.stripe-patience"] = "eos.http.stripe-timeout",
        ["eos.journal.client.most-patience"] = "eos.journal.client.max-timeout",
        ["eos.journal.client.patience"] = "eos.journal.client.timeout",
        ["eos.journal.patience"] = "eos.journal.timeout",
        ["eos.namespace.memory.least"] = "eos.namespace.memory.min",
        ["eos.node.port-patience"] = "eos.node.port-timeout",
        ["eos.node.token-life"] = "eos.node.token-ttl",
        ["eos.resp.entry-most"] = "eos.resp.max-transaction",
        ["eos.resp.question-bytes"] = "eos.resp.query-bytes",
        ["eos.resp.question-commands"] = "eos.resp.query-commands",
        ["eos.resp.reply-most"] = "eos.resp.max-reply",
        ["eos.routes.most-probes"] = "eos.routes.max-probes",
        ["eos.socket.ticket-life"] = "eos.socket.ticket-ttl",
        ["eos.upkeep.most-at-once"] = "eos.upkeep.max-concurrent",
        ["eos.upkeep.patience"] = "eos.upkeep.timeout",
        ["eos.workflow.most-at-once"] = "eos.workflow.max-concurrent",
    };

    private static readonly Dictionary<string, string> FormerNames = CurrentNames.Keys.ToDictionary(CurrentName);

    /// <summary>Returns the documented name of a setting, given either of its names.</summary>
    public static string CurrentName(string key) => CurrentNames.GetValueOrDefault(key, key);

    /// <summary>Returns the former name of a setting, or null if it was never renamed.</summary>
    public static string? FormerName(string key) => FormerNames.GetValueOrDefault(key);
}
