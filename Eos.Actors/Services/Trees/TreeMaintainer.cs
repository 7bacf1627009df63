using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Maintains one tree: marks its directories, including those moved in or out, trims its feed, and runs its mirror.
/// These tasks run in sequence, so that two never move or mark a directory at once.
/// </summary>
internal sealed class TreeMaintainer(TreeDependencies dependencies, DirectoryId top, TreeSettings settings)
    : ITreeWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        TrimInterval = TimeSpan.FromSeconds(10);

    private readonly byte[] _key = TreeRows.Key(top, TreeRows.Keeper);
    private readonly Mirror? _mirror = MirrorSettings.Of(dependencies.Instance, top) is { } peer
        ? new Mirror(dependencies, top, settings, peer)
        : null;
    private KeeperStatus? _status;
    private Instant _followedAt;
    private Instant _trimmedAt;

    private KeeperStatus Status => _status!;

    public async Task<TimeSpan> RunRoundAsync(CancellationToken cancel)
    {
        _status ??=
            await dependencies.ReadAsync<KeeperStatus>(_key) is { } stored && stored.Number == settings.Number
                ? stored
                : null;
        if (_status is null)
            await SaveAsync(new(settings.Number, await dependencies.ReadHeadAsync(top)));
        if (settings.IsEnding || !settings.IsReady)
        {
            await (settings.IsEnding ? EndAsync(cancel) : BeginAsync(cancel));
            return Interval;
        }

        if (dependencies.Now - _followedAt >= Interval || dependencies.Now < _followedAt)
            await FollowMovesAsync(cancel);
        if (dependencies.Now - _trimmedAt >= TrimInterval)
            await TrimAsync(cancel);
        return _mirror is null ? Interval : await _mirror.RunRoundAsync(cancel);
    }

    public ValueTask DisposeAsync() => _mirror?.DisposeAsync() ?? default;

    private async Task SaveAsync(KeeperStatus status)
    {
        await dependencies.WriteAsync(TreeDependencies.Set(_key, status));
        _status = status;
    }

    private async Task BeginAsync(CancellationToken cancel)
    {
        if (Status.Error.Length > 0)
            return;
        var marker = new TreeMarker(dependencies, top, isArrival: false);
        await marker.MarkAsync(top, cancel);
        var (wrong, why) =
            settings.IsOpen ? default
            : marker.OtherTree != default ? (marker.OtherTree, "is already a tree or a bucket with notifications")
            : (await marker.FindCrossingLinkAsync(cancel), "has a hard link to a file outside the tree");
        if (wrong is { } directory)
            await SaveAsync(
                Status with
                {
                    Error =
                        $"{await dependencies.RunAsync(steps => steps.PathOfAsync(new(directory, "")), cancel)} {why}",
                }
            );
        else
            await dependencies.ChangeAsync(top, settings.Number, tree => tree with { IsReady = true }, cancel);
    }

    private async Task EndAsync(CancellationToken cancel)
    {
        await new TreeMarker(
            dependencies,
            await dependencies.RunAsync(steps => steps.ExpectedTreeAsync(top), cancel),
            isArrival: true
        ).MarkAsync(top, cancel);
        await dependencies.DeleteAllAsync(Feeds.Index, Feeds.Key(top));
        foreach (
            var kind in (char[])
                [TreeRows.Directories, TreeRows.Links, TreeRows.Failures, TreeRows.Mirror, TreeRows.Keeper]
        )
            await dependencies.DeleteAllAsync(TreeRows.Index, TreeRows.Key(top, kind));
        await dependencies.ChangeAsync(top, settings.Number, _ => null, cancel);
    }

    /// <summary>Re-marks directories moved into or out of the recycle bin or an open tree.</summary>
    private async Task FollowMovesAsync(CancellationToken cancel)
    {
        if (Status.Marking > 0)
            await MarkByLocationAsync(new(Status.Marking), cancel);
        for (var hasMore = true; hasMore; )
        {
            var page = await dependencies.ScanAsync(Feeds.Index, Feeds.Changes(top), Feeds.Change(top, Status.Cursor));
            var moved = page
                .Rows.Select(row => FeedRow.Codec.Decode(row.Value))
                .Where(row => row is { IsDirectory: true, From: { } from } && from.Directory != row.At.Directory);
            foreach (var directory in moved.Select(row => new DirectoryId(row.Id)).Distinct())
                await MarkByLocationAsync(directory, cancel);
            if (page.Rows is [.., var last])
                await SaveAsync(Status with { Cursor = Feeds.NumberOf(last) });
            hasMore = page.More;
        }

        _followedAt = dependencies.Now;
    }

    private async Task MarkByLocationAsync(DirectoryId directory, CancellationToken cancel)
    {
        var (record, tree) = await dependencies.RunAsync(
            async steps => (await steps.FindAsync(directory), await steps.ExpectedTreeAsync(directory)),
            cancel
        );
        if (
            Status.Marking != directory.Value
            && (record is null || record.Tree == tree || dependencies.TreeOf(directory) is not null)
        )
            return;
        await SaveAsync(Status with { Marking = directory.Value });
        await new TreeMarker(dependencies, tree, isArrival: true).MarkAsync(directory, cancel);
        await SaveAsync(Status with { Marking = 0 });
    }

    private async Task TrimAsync(CancellationToken cancel)
    {
        var oldest = dependencies.Pause.ExpiryTime(dependencies.Now) - dependencies.Feed.Keep;
        for (var limit = 1; ; limit = FeedProtocol.MaxNames)
        {
            var old = (await dependencies.ScanAsync(Feeds.Index, Feeds.Changes(top), limit: limit))
                .Rows.Select(row => (row.Key, Number: Feeds.NumberOf(row), Row: FeedRow.Codec.Decode(row.Value)))
                .TakeWhile(one =>
                    one.Number <= Status.Cursor
                    && (one.Row.Time < oldest || Status.Cursor - one.Number >= dependencies.Feed.MaxRows)
                )
                .ToList();
            if (old.Count == 0)
                break;
            var keys = old.ConvertAll(one => one.Key);
            foreach (var (_, _, row) in old.Where(one => TreeRules.HasLeft(one.Row)))
                if (
                    (await dependencies.ScanAsync(Feeds.Index, Feeds.LastLocationKey(top, new(row.Id)))).Rows
                        is [var place]
                    && TreeName.Codec.Decode(place.Value) == (row.From ?? row.At)
                )
                    keys.Add(place.Key);
            await dependencies.WriteAsync(keys.Select(key => TreeDependencies.Delete(Feeds.Index, key)));
        }

        _trimmedAt = dependencies.Now;
        if (_mirror is null && await dependencies.RunAsync(steps => steps.FindAsync(top), cancel) is null)
            await dependencies.ChangeAsync(top, settings.Number, tree => tree with { IsEnding = true }, cancel);
    }
}
