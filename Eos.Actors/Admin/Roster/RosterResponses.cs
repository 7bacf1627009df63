using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Roster;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Builds the responses of multi-step commands. Each request performs one step, and the client repeats it while the
/// response is "waiting".
/// </summary>
internal static class RosterResponses
{
    /// <summary>The option that marks the requests that follow a <see cref="Begin"/> response.</summary>
    public const string Continued = "continued";

    public static AdminVerdict Wait(string text) => AdminVerdict.Rows([AdminRecord.Empty.Add("waiting", text)]);

    /// <summary>Applies a change and asks the client to wait for its effect.</summary>
    public static AdminVerdict.Amend Begin(Revision change, string text) =>
        new AdminVerdict.Amend(change, AdminVerdict.Rows([AdminRecord.Empty.Add("waiting", text).Add("begun", "yes")]));

    /// <summary>Creates a change of roster rows.</summary>
    /// <param name="note">The text for <c>eos config changelog</c>.</param>
    public static Revision RevisionOf(ImmutableSortedDictionary<string, string?> rows, string note) =>
        Revision.None with
        {
            Rows = rows,
            Note = note,
        };

    /// <summary>Waits for the nodes to complete a step. Returns null if all running nodes have.</summary>
    /// <param name="what">The step, as the end of "waiting for node2 to …".</param>
    public static AdminVerdict? WaitForNodes(RosterState roster, Func<NodeInfo, bool> hasDone, string what)
    {
        var late = roster.Running.Where(info => !hasDone(info)).ToList();
        if (late.Find(info => info.Problem.Length > 0) is { } stuck)
            return AdminVerdict.Refuse(
                Errno.InputOutput,
                $"{stuck.Name} can't {what}: {stuck.Problem}. Fix the problem and run the command again"
            );
        List<string> awaited = [.. late.Select(info => info.Name), .. roster.Starting];
        return awaited.Count == 0 ? null : Wait($"waiting for {string.Join(", ", awaited)} to {what}");
    }

    /// <summary>Returns EBUSY for offline nodes that the change would lock out.</summary>
    public static AdminVerdict RejectForOfflineNodes(IEnumerable<NodeInfo> away, string why) =>
        AdminVerdict.Refuse(
            Errno.Busy,
            $"{why}: {NamesOf(away)}. Start the node, or if it is permanently lost, run 'eos node forget NODE'"
        );

    public static string NamesOf(IEnumerable<NodeInfo> infos) => string.Join(", ", infos.Select(info => info.Name));

    public static string StateOf(RosterState roster, NodeInfo info)
    {
        if (!roster.IsRunning(info))
            return "away";
        return roster.Drains.ContainsKey(info.Address) ? "drained" : "up";
    }

    /// <summary>Formats a human-readable line for one node, aligned with those of the other nodes.</summary>
    public static string LineOf(RosterState roster, NodeInfo info, string text)
    {
        var name = info.Name.PadRight(roster.NodeInfos.Max(other => other.Name.Length));
        var place = info.Address.PadRight(roster.NodeInfos.Max(other => other.Address.Length));
        return $"{name}  {place}  {StateOf(roster, info), -7}  {text}";
    }

    public static AdminRecord RecordOf(RosterState roster, NodeInfo info) =>
        AdminRecord
            .Empty.Add("type", "node")
            .Add("name", info.Name)
            .Add("node", info.Address)
            .Add("state", StateOf(roster, info));
}
