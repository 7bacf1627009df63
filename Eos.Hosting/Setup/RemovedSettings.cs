namespace Eos.Host;

/// <summary>The settings of earlier releases that no longer have an effect. A node accepts and ignores them.</summary>
internal static class RemovedSettings
{
    private static readonly HashSet<string> Keys =
    [
        "eos.gateway.one-replica-alone",
        "eos.gateway.permissions",
        "eos.gateway.reachable",
    ];

    public static bool Contains(string key) => Keys.Contains(key);
}
