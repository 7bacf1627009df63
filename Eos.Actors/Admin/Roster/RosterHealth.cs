using Eos.Roster;

namespace Eos.Admin;

/// <summary>What `eos health` says of ports, folders, keys and drains of the nodes. Pure.</summary>
internal static class RosterHealth
{
    public static IEnumerable<HealthProblem> Problems(RosterState roster)
    {
        if (Named(info => info.IsRedisOpen) is { Length: > 0 } open)
            yield return Warning(
                $"the Redis port of {open} lets callers without a password remove members",
                "Add to the keytab of each node, and restart it: "
                    + "eos.resp { password = \"32 CHARACTERS OR MORE\", require-password-for-localhost = on }"
            );
        if (Named(info => info.IsFolderOpen) is { Length: > 0 } readable)
            yield return Warning(
                $"other users can enter the data folder of {readable}",
                "Give it to the node's user with mode 0700, and restart the node."
            );
        if (Named(info => roster.Drains.ContainsKey(info.Place)) is { Length: > 0 } drained)
            yield return Warning($"clients are kept from {drained}", "After the restart, run 'eos node resume NODE'.");
        if (roster.Rotation?.Step == RotationStep.Offered)
            yield return Warning("a rotation of the keys is not complete", "Run 'eos key rotate' again.");
        if (roster.Rotation?.Step == RotationStep.InUse)
            yield return Warning("the keys from before the rotation still count", "Run 'eos key retire'.");

        string Named(Func<NodeInfo, bool> has) => RosterAnswers.NamesOf(roster.NodeInfos.Where(has));
    }

    private static HealthProblem Warning(string text, string advice) => new(HealthLevel.Warning, "nodes", text, advice);
}
