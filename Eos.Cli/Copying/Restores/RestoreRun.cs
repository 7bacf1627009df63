using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Copying;

/// <summary>Carries out a <see cref="RestorePlan"/>. A step that fails stops only those that depend on it.</summary>
internal sealed class RestoreRun(
    EosClient client,
    IRestoreCopier copier,
    Action<string> showProgress,
    CancellationToken cancel
)
{
    private readonly Lock _lock = new();
    private readonly HashSet<RestoreNode> _done = [];
    private int _total;

    /// <summary>The errors, apart from those of entries that have changed since the comparison.</summary>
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
            new ParallelOptions { MaxDegreeOfParallelism = copier.MaxConcurrency, CancellationToken = cancel },
            async (node, _) => await RunAsync(node, action)
        );

    private async Task RunAsync(RestoreNode node, RestoreAction action)
    {
        node.HasFailed |= node.Parent!.HasFailed;
        if (node.HasFailed)
            return;

        try
        {
            await (
                action switch
                {
                    RestoreAction.Copy => CopyAsync(node),
                    RestoreAction.Link => LinkAsync(node, node.Original!),
                    _ => ApplyAsync(node, action),
                }
            );
            lock (_lock)
                if (action == node.Item.Action && _done.Add(node))
                    showProgress($"restoring: {_done.Count} of {_total} entries");
        }
        catch (EosException error) when (error.Why != Errno.NoNetwork)
        {
            node.HasFailed = true;
            if (error.Why == Errno.Stale)
                return;
            var isNamed = error.Message.StartsWith($"{node.Target}:", StringComparison.Ordinal);
            lock (_lock)
                Errors.Add(isNamed ? error : new(error.Why, $"{node.Target}: {error.Message}"));
        }
    }

    private async Task ApplyAsync(RestoreNode node, RestoreAction action, params KeyValuePair<string, string>[] options)
    {
        string[] arguments = [node.Target, node.Source, $"{action}", $"{node.Item.Past}", $"{node.Item.Live}"];
        var report = await client
            .At(node.Parent!.Anchors)
            .AdministerAsync("snapshot", "apply", arguments, options, cancel);
        node.Item = node.Item with { Live = ulong.Parse(report.Records[0]["inode"]!, CultureInfo.InvariantCulture) };
    }

    private async Task CopyAsync(RestoreNode node)
    {
        var name = $"{RestoreItem.StagedPrefix}{Guid.NewGuid():N}";
        var file = await copier.StageAsync(
            client.At(node.Parent!.Anchors),
            node,
            $"{node.Parent.Target}/{name}",
            cancel
        );
        await ApplyAsync(node, RestoreAction.Copy, new("staged", name), new("file", $"{file}"));
    }

    private async Task LinkAsync(RestoreNode node, RestoreNode original)
    {
        if (node.Item.Live != 0)
            await ApplyAsync(node, RestoreAction.Remove);
        await client
            .At([.. node.Parent!.Anchors, new(original.Target, original.Item.Live, IsFile: true)])
            .AskAsync<Done>(head => new MountProtocol.MakeHardLink(head, original.Target, node.Target), cancel);
    }
}
