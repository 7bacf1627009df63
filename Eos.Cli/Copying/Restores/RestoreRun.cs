using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>Carries out a <see cref="RestorePlan"/>. A step that fails stops only those that depend on it.</summary>
internal sealed class RestoreRun(
    Func<RestoreNode, RestoreAction, Task> step,
    int maxConcurrency,
    Action<string> showProgress,
    CancellationToken cancel
)
{
    private readonly Lock _lock = new();
    private readonly HashSet<RestoreNode> _done = [];
    private int _total;

    public List<EosException> Errors { get; } = [];

    /// <summary>The entries whose step has succeeded.</summary>
    public IReadOnlyCollection<RestoreNode> Done => _done;

    public async Task RunAsync(List<RestoreNode> plan)
    {
        _total = plan.Count(node => node.IsStep);
        var directories = plan.FindAll(node =>
            node.Item is { IsDirectory: true, Past: > 0, Action: not RestoreAction.Unlock }
            && (node.IsStep || node.Children.Exists(child => child.IsStep))
        );

        // Removals come first, which frees names and quota, and keeps newer entries from being opened to others.
        await RunEachAsync(
            directories.Where(node => node.Item.IsReadOnly).Concat(With(RestoreAction.Unlock)),
            RestoreAction.Unlock
        );
        await RunEachAsync(With(RestoreAction.Discard), RestoreAction.Discard);
        await RunEachAsync(With(RestoreAction.Remove).Where(node => !node.Item.IsDirectory), RestoreAction.Remove);
        foreach (var node in With(RestoreAction.Remove).Where(node => node.Item.IsDirectory).Reverse())
            await RunAsync(node, RestoreAction.Remove);

        // A directory gets its permissions before its contents.
        foreach (var node in directories.Where(node => node.Item.Live == 0 || node.Item.Changes.Length > 0))
        {
            await RunAsync(node, node.Item.Action);
            if (node.Item is { Action: RestoreAction.Update, IsReadOnly: true })
                await RunAsync(node, RestoreAction.Unlock);
        }
        foreach (var action in (RestoreAction[])[RestoreAction.Update, RestoreAction.Create, RestoreAction.Copy])
            await RunEachAsync(With(action).Where(node => !node.Item.IsDirectory), action);
        foreach (
            var node in With(RestoreAction.Link).Where(node => _done.Contains(node.Original!) || !node.Original!.IsStep)
        )
            await RunAsync(node, RestoreAction.Link);
        foreach (var node in Enumerable.Reverse(directories))
            await RunAsync(node, RestoreAction.Update);

        IEnumerable<RestoreNode> With(RestoreAction action) => plan.Where(node => node.Item.Action == action);
    }

    private Task RunEachAsync(IEnumerable<RestoreNode> nodes, RestoreAction action) =>
        Parallel.ForEachAsync(
            nodes,
            new ParallelOptions { MaxDegreeOfParallelism = maxConcurrency, CancellationToken = cancel },
            async (node, _) => await RunAsync(node, action)
        );

    private async Task RunAsync(RestoreNode node, RestoreAction action)
    {
        node.HasFailed |= node.Parent!.HasFailed;
        if (node.HasFailed)
            return;

        try
        {
            await step(node, action);
            lock (_lock)
                if (action == node.Item.Action && _done.Add(node))
                    showProgress($"restoring: {_done.Count} of {_total} entries");
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            node.HasFailed = true;
            lock (_lock)
                Errors.Add(new(error.Why, ErrorText.WithPath(node.Target, error.Message)) { Reason = error.Reason });
        }
    }
}
