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
internal sealed class ExactRestore(
    Session session,
    IRestoreCopier copier,
    RestoreOptions options,
    CancellationToken cancel
)
{
    /// <summary>The max number of plans for a tree that keeps changing.</summary>
    private const int MaxRounds = 4;

    private readonly RestorePlanView _view = new(session, options);
    private readonly HashSet<string> _restored = [];
    private readonly HashSet<string> _removed = [];
    private readonly HashSet<string> _unlocked = [];

    private RestoreSteps Steps => field ??= new(session.Client, "apply", copier, options, _view, cancel);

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
            var planner = new RestorePlan(session.Client, options.ForGateway, progress.Show, cancel);
            var plan = await planner.BuildAsync(RestoreNode.Above(parent, above.Id), target, source);
            progress.Clear();
            _view.Show(plan, target);
            _view.ShowRemarks(plan);
            _view.OfferShares(plan);
            await _view.RequireSpaceAsync(plan, target, cancel);
            if (options.IsDryRun)
                return 0;
            if (!plan.Exists(node => node.IsStep))
                return Finish(plan, target);
            if (round == MaxRounds)
                throw new EosException(
                    Errno.Busy,
                    $"{Summarize(target)}, but the tree keeps changing; stop its writers, and repeat the command"
                );
            if (!options.IsConfirmed && plan.Exists(RestorePlanView.IsShown))
                Confirmation.Ask(session, "snapshot restore --exact", "Type 'yes' to do this: ", "yes", "--yes");

            // Each level of locked directories needs a plan of its own.
            var unlocked = _unlocked.Count;
            await RunPlanAsync(plan, target, progress);
            if (_unlocked.Count == unlocked)
                round++;
        }
    }

    private async Task RunPlanAsync(List<RestoreNode> plan, string target, ProgressLine progress)
    {
        var run = new RestoreRun(RunStepAsync, copier.MaxConcurrency, progress.Show, cancel);
        await run.RunAsync(plan);
        progress.Clear();
        _view.ShowKept();
        foreach (var node in run.Done.Where(RestorePlanView.IsShown))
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
            RestoreAction.Copy => Steps.CopyAsync(node),
            RestoreAction.Link => LinkAsync(node, node.Original!),
            _ => Steps.ApplyAsync(node, action),
        };

    private async Task LinkAsync(RestoreNode node, RestoreNode original)
    {
        if (node.Item.Live != 0)
            await Steps.ApplyAsync(node, RestoreAction.Remove);

        // A link that root has created would open a file in a closed directory.
        var creator = node.Item.LinkedBy is "" ? $"{Claim.Nobody.Uid}:{Claim.Nobody.Gid}" : node.Item.LinkedBy;
        await session
            .Client.At([.. node.Parent!.Anchors, new(original.Target, original.Item.Live, IsFile: true)])
            .AskAsync<Done>(
                head => new MountProtocol.MakeHardLink(head, original.Target, node.Target) { Creator = creator },
                cancel
            );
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
