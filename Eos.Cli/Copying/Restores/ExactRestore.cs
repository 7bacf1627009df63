using Eos.Api;
using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>
/// Implements <c>snapshot restore --exact</c>. It shows a plan, carries out just that, and compares again. It keeps no
/// state, so an interrupted restore is simply repeated.
/// </summary>
internal sealed class ExactRestore(Session session, IRestoreCopier copier, CancellationToken cancel)
{
    /// <summary>The max number of plans for a tree that keeps changing.</summary>
    private const int MaxRounds = 4;

    private readonly HashSet<string> _printed = [];
    private readonly HashSet<string> _restored = [];
    private readonly HashSet<string> _removed = [];
    private readonly HashSet<string> _unlocked = [];

    public bool IsDryRun { get; init; }

    public bool IsConfirmed { get; init; }

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string path, string snapshot)
    {
        var (source, target) = await SnapshotRestore.LocateAsync(session.Client, path, snapshot, path, cancel);
        if (target != path.TrimEnd('/'))
            throw new EosException(
                Errno.Loop,
                $"{path}: leads to {target}; --exact follows no links, so give that path"
            );

        using var progress = new ProgressLine(session);
        for (var round = 0; ; )
        {
            var plan = await new RestorePlan(session.Client, progress.Show, cancel).BuildAsync(target, source);
            progress.Clear();
            Show(plan, target);
            if (IsDryRun)
                return 0;
            if (!plan.Exists(node => node.IsStep))
                return Finish(plan, target);
            if (round == MaxRounds)
                throw new EosException(
                    Errno.Busy,
                    $"{Summarize(target)}, but the tree keeps changing; stop its writers, and repeat the command"
                );
            if (!IsConfirmed && plan.Exists(IsShown))
                Confirmation.Ask(session, "snapshot restore --exact", "Type 'yes' to do this: ", "yes", "--yes");

            // Each level of locked directories needs a plan of its own.
            var unlocked = _unlocked.Count;
            await ApplyAsync(plan, target, progress);
            if (_unlocked.Count == unlocked)
                round++;
        }
    }

    /// <summary>Checks for a step that does more than to clean up or to set a directory's time.</summary>
    private static bool IsShown(RestoreNode node) =>
        node.IsStep
        && node.Item is not ({ Action: RestoreAction.Discard } or { Action: RestoreAction.Update, Changes: "" });

    private static string VerbOf(RestoreItem item) =>
        item.Action switch
        {
            RestoreAction.Copy or RestoreAction.Create => item.Live == 0 ? "create" : "replace",
            RestoreAction.Update => "change",
            _ => $"{item.Action}".ToLowerInvariant(),
        };

    private async Task ApplyAsync(List<RestoreNode> plan, string target, ProgressLine progress)
    {
        var run = new RestoreRun(session.Client, copier, progress.Show, cancel);
        await run.RunAsync(plan);
        progress.Clear();
        foreach (var node in run.Done.Where(IsShown))
        {
            var paths = node.Item.Action switch
            {
                RestoreAction.Remove => _removed,
                RestoreAction.Unlock => _unlocked,
                _ => _restored,
            };
            paths.Add(node.Target);
        }

        foreach (var error in run.Errors)
            session.Terminal.Error.WriteLine($"error: {PlainText.OneLine(error.Message)}");
        if (run.Errors is [var first, ..])
            throw new EosException(first.Why, $"{Summarize(target)}, {run.Errors.Count} failed");
    }

    private void Show(List<RestoreNode> plan, string target)
    {
        var steps = plan.FindAll(IsShown);
        var wider = plan.FindAll(node => node.Item.Widens && node.Walk().Any(IsShown));
        foreach (var node in steps)
            session.Out.WriteLine(LineOf(VerbOf(node.Item), node));
        foreach (var node in wider)
            session.Out.WriteLine(LineOf("widen", node));
        foreach (var node in plan)
        {
            PrintOnce(session.Out, "note", node, node.Item.Note);
            PrintOnce(session.Terminal.Error, "warning", node, node.Item.Warning);
        }
        if (steps.Count == 0 && !IsDryRun)
            return;

        var removals = steps.Count(node => node.Item.Action == RestoreAction.Remove);
        var bytes = steps.Where(node => node.Item.Action == RestoreAction.Copy).Sum(node => (long)node.Item.Size);
        session.Out.WriteLine(
            $"plan: {PlainText.OneLine(target)}: {steps.Count - removals} entries to restore "
                + $"({ByteCount.Format((ulong)bytes)}), {removals} to remove, {wider.Count} with wider access"
        );

        static string LineOf(string verb, RestoreNode node) =>
            PlainText.OneLine(
                $"{verb, -8}{node.Target}{(node.Item.IsDirectory ? "/" : "")}"
                    + (node.Item.Changes.Length > 0 ? $" ({node.Item.Changes})" : "")
            );
    }

    private void PrintOnce(TextWriter writer, string label, RestoreNode node, string text)
    {
        if (text.Length > 0 && _printed.Add($"{node.Target}: {text}"))
            writer.WriteLine(PlainText.OneLine($"{label}: {node.Target}: {text}"));
    }

    private int Finish(List<RestoreNode> plan, string target)
    {
        if (plan is [{ Item.Action: RestoreAction.Keep }])
            throw new EosException(Errno.NotPermitted, $"{target}: is not covered by the snapshot");
        if (plan.Count(node => node.Item.Warning.Length > 0) is > 0 and var left)
            throw new EosException(Errno.NotPermitted, $"{Summarize(target)}, {left} still differ from the snapshot");
        session.Out.WriteLine($"success: {PlainText.OneLine(Summarize(target))}");
        return 0;
    }

    private string Summarize(string target) =>
        $"{target}: {_restored.Count} entries restored, {_removed.Count} removed";
}
