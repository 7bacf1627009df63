using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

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
            var parent = RemotePath.Parent(target);
            var above = await SnapshotRestore.LookAsync(session.Client, parent, cancel)
                ?? throw new EosException(Errno.NoEntry, $"{parent}: no longer exists; restore that directory instead");
            var planner = new RestorePlan(session.Client, NoOptions, progress.Show, cancel);
            var plan = await planner.BuildAsync(RestoreNode.Above(parent, above.Id), target, source);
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
            await RunPlanAsync(plan, target, progress);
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

    private async Task RunPlanAsync(List<RestoreNode> plan, string target, ProgressLine progress)
    {
        var run = new RestoreRun(RunStepAsync, copier.MaxConcurrency, progress.Show, cancel);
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

        // The next plan covers the entries that have changed meanwhile.
        run.Errors.RemoveAll(error => error.Why == Errno.Stale);
        foreach (var error in run.Errors)
            session.Terminal.Error.WriteLine($"error: {PlainText.OneLine(error.Message)}");
        if (run.Errors is [var first, ..])
            throw new EosException(first.Why, $"{Summarize(target)}, {run.Errors.Count} failed");
    }

    private Task RunStepAsync(RestoreNode node, RestoreAction action) =>
        action switch
        {
            RestoreAction.Copy => CopyAsync(node),
            RestoreAction.Link => LinkAsync(node, node.Original!),
            _ => ApplyAsync(node, action),
        };

    private async Task ApplyAsync(RestoreNode node, RestoreAction action, params KeyValuePair<string, string>[] options)
    {
        string[] arguments = [node.Target, node.Source, $"{action}", $"{node.Item.Past}", $"{node.Item.Live}"];
        var report = await session
            .Client.At(node.Parent!.Anchors)
            .AdministerAsync("snapshot", "apply", arguments, options, cancel);
        node.Item = node.Item with { Live = ulong.Parse(report.Records[0]["inode"]!, CultureInfo.InvariantCulture) };
    }

    private async Task CopyAsync(RestoreNode node)
    {
        var name = $"{RestoreItem.StagedPrefix}{Guid.NewGuid():N}";
        var options = new PutOptions(node.Item.Size, Overwrite: false)
        {
            Import = new(null, Modes.OwnerRead | Modes.OwnerWrite, SystemClock.Instance.Now, NoOptions),
            Supersedes = node.Item.Name,
        };
        var client = session.Client.At(node.Parent!.Anchors);
        var file = await copier.CopyAsync(client, node, $"{node.Parent.Target}/{name}", options, cancel);
        await ApplyAsync(node, RestoreAction.Copy, new("staged", name), new("file", $"{file}"));
    }

    private async Task LinkAsync(RestoreNode node, RestoreNode original)
    {
        if (node.Item.Live != 0)
            await ApplyAsync(node, RestoreAction.Remove);

        // A link that root has created would open a file in a closed directory.
        var creator = node.Item.LinkedBy is "" ? $"{Claim.Nobody.Uid}:{Claim.Nobody.Gid}" : node.Item.LinkedBy;
        await session
            .Client.At([.. node.Parent!.Anchors, new(original.Target, original.Item.Live, IsFile: true)])
            .AskAsync<Done>(
                head => new MountProtocol.MakeHardLink(head, original.Target, node.Target) { Creator = creator },
                cancel
            );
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
