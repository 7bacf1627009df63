namespace Eos.Tests.Support;

/// <summary>
/// An election timeout of three seconds instead of one, so that groups keep their leader on a busy machine. A failed
/// leader is still replaced.
/// </summary>
internal static class RelaxedRaftTimeouts
{
    /// <summary>The timeouts as key=value node settings.</summary>
    public static readonly IReadOnlyList<string> Settings =
    [
        "eos.raft.presets.default.election-timeout-min=3s",
        "eos.raft.presets.default.election-timeout-max=4s",
    ];

    /// <summary>Returns the HOCON for a group of the given size. A single member needs none.</summary>
    public static string Of(int founders) => founders == 1 ? "" : string.Join('\n', Settings);
}
