using Eos.Api;
using Eos.Client;
using Eos.Instance;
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
        if (_status is null)
            await LoadStatusAsync();
        if (settings.IsEnding)
        {
            await EndAsync(cancel);
            return Interval;
        }
        if (!settings.IsReady)
        {
            await BeginAsync(cancel);
            return Interval;
        }

        if (dependencies.Now - _followedAt >= Interval || dependencies.Now < _followedAt)
            await FollowMovesAsync(cancel);
        if (dependencies.Now - _trimmedAt >= TrimInterval)
        {
            await TrimAsync(cancel);
            await EndIfAbsorbedAsync(cancel);
            await EndIfTopIsRemovedAsync(cancel);
            if (settings.WatchedUntil > 0 && settings.WatchedUntil < dependencies.Now.Seconds)
                await dependencies.ChangeInstanceAsync(now => EndWatch(top, settings, now), cancel);
        }
        return _mirror is null ? Interval : await _mirror.RunRoundAsync(cancel);
    }

    public ValueTask DisposeAsync() => _mirror?.DisposeAsync() ?? default;

    /// <summary>Ends an expired lease of listeners, and with it the tree unless notifications need it.</summary>
    public static Revision EndWatch(DirectoryId top, TreeSettings expired, InstanceState now)
    {
        var key = TreeSettings.KeyOf(top);
        var next = expired with { WatchedUntil = 0, IsEnding = now[NotificationSettings.BucketSection, key] is null };
        return now[TreeSettings.Section, key] == $"{expired}"
            ? Revision.Set(TreeSettings.Section, key, $"{next}")
            : Revision.None;
    }

    /// <summary>Resumes from the stored status, unless an earlier tree at this directory left it.</summary>
    private async Task LoadStatusAsync()
    {
        var stored = await dependencies.ReadAsync<KeeperStatus>(_key);
        if (stored is not null && stored.Number == settings.Number)
        {
            _status = stored;
            return;
        }

        var head = await dependencies.ReadHeadAsync(top);
        await SaveAsync(new(settings.Number, head));
    }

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
        var conflict = await FindConflictAsync(marker, cancel);
        if (conflict is null && !settings.IsOpen && marker.OpenTrees.ToList() is [_, ..] buckets)
        {
            // Buckets give up their own trees last, so that other conflicts leave them as they were.
            if (buckets.Exists(bucket => dependencies.TreeOf(bucket) is { IsReady: false }))
                return;
            foreach (var bucket in buckets)
                await marker.MarkAsync(bucket, cancel);
            conflict = await FindConflictAsync(marker, cancel);
        }

        if (conflict is not null)
        {
            var path = await dependencies.RunAsync(steps => steps.PathOfAsync(new(conflict.Directory, "")), cancel);
            await SaveAsync(Status with { Error = $"{path} {conflict.Reason}" });
            return;
        }

        await dependencies.ChangeAsync(top, settings.Number, tree => tree with { IsReady = true }, cancel);
    }

    private async Task<Conflict?> FindConflictAsync(TreeMarker marker, CancellationToken cancel)
    {
        if (settings.IsOpen)
            return null;
        if (marker.OtherTree != default)
            return new(marker.OtherTree, "is already a tree");
        if (await marker.FindCrossingLinkAsync(cancel) is { } directory)
            return new(directory, "has a hard link to a file outside the tree");
        return null;
    }

    private async Task EndAsync(CancellationToken cancel)
    {
        var outerTree = await dependencies.RunAsync(steps => steps.ExpectedTreeAsync(top), cancel);
        await new TreeMarker(dependencies, outerTree, isArrival: true).MarkAsync(top, cancel);

        await dependencies.DeleteAllAsync(Feeds.Index, Feeds.Key(top));
        char[] kinds = [TreeRows.Directories, TreeRows.Links, TreeRows.Failures, TreeRows.Mirror, TreeRows.Keeper];
        foreach (var kind in kinds)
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
        var wasInterrupted = Status.Marking == directory.Value;
        var hasWrongMark = record is not null && record.Tree != tree && dependencies.TreeOf(directory) is null;
        if (!wasInterrupted && !hasWrongMark)
            return;

        await SaveAsync(Status with { Marking = directory.Value });
        await new TreeMarker(dependencies, tree, isArrival: true).MarkAsync(directory, cancel);
        await SaveAsync(Status with { Marking = 0 });
    }

    private async Task TrimAsync(CancellationToken cancel)
    {
        var oldest = dependencies.Pause.ExpiryTime(dependencies.Now) - dependencies.Feed.Keep;
        var isUnread = await IsUnreadAsync(cancel);
        for (var limit = 1; ; limit = FeedProtocol.MaxNames)
        {
            var page = await dependencies.ScanAsync(Feeds.Index, Feeds.Changes(top), limit: limit);
            var old = page
                .Rows.Select(row => (row.Key, Number: Feeds.NumberOf(row), Row: FeedRow.Codec.Decode(row.Value)))
                .TakeWhile(one =>
                    one.Number <= Status.Cursor
                    && (isUnread || one.Row.Time < oldest || Status.Cursor - one.Number >= dependencies.Feed.MaxRows)
                )
                .ToList();
            if (old.Count == 0)
                break;

            var keys = old.ConvertAll(one => one.Key);
            foreach (var row in old.Select(one => one.Row).Where(TreeRules.HasLeft))
            {
                var last = await dependencies.ScanAsync(Feeds.Index, Feeds.LastLocationKey(top, new(row.Id)));
                if (last.Rows is [var location] && TreeName.Codec.Decode(location.Value) == (row.From ?? row.At))
                    keys.Add(location.Key);
            }
            await dependencies.WriteAsync(keys.Select(key => TreeDependencies.Delete(Feeds.Index, key)));
        }

        _trimmedAt = dependencies.Now;
    }

    /// <summary>
    /// Reads the stored configuration. A first reader changes it before it gets a cursor, so that cursor is not older
    /// than the maintainer's.
    /// </summary>
    private async Task<bool> IsUnreadAsync(CancellationToken cancel)
    {
        if (
            !settings.IsUnread || (await dependencies.ScanAsync(Feeds.Index, Feeds.Changes(top), limit: 1)).Rows.IsEmpty
        )
            return false;

        var stored = await dependencies.ChangeInstanceAsync(_ => Revision.None, cancel);
        return stored[TreeSettings.Section, TreeSettings.KeyOf(top)] == $"{settings}";
    }

    /// <summary>Ends a bucket's tree that another has absorbed, once its webhooks read the feed of that tree.</summary>
    private async Task EndIfAbsorbedAsync(CancellationToken cancel)
    {
        if (!settings.IsOpen)
            return;
        var record = await dependencies.RunAsync(steps => steps.FindAsync(top), cancel);
        if (record is null || record.Tree == top || dependencies.TreeOf(record.Tree) is { IsReady: false })
            return;
        if (dependencies.TreeOf(record.Tree) is { IsEnding: false } && await HasWebhookOnOwnFeedAsync(cancel))
            return;

        await dependencies.ChangeAsync(top, settings.Number, tree => tree with { IsEnding = true }, cancel);
    }

    private async Task<bool> HasWebhookOnOwnFeedAsync(CancellationToken cancel)
    {
        if (await dependencies.ReadAsync<NotifierStatus>(TreeRows.Key(top, TreeRows.Notifier)) is not { } status)
            return false;

        var head = (await dependencies.Client.ReadChangesAsync($"cid:{top.Value}", "", cancel)).Cursor;
        var cursors = status.Webhooks?.Values ?? [status.Cursor];
        return cursors.Any(cursor => cursor.Split('-')[0] != head.Split('-')[0]);
    }

    private async Task EndIfTopIsRemovedAsync(CancellationToken cancel)
    {
        if (_mirror is not null)
            return;
        var record = await dependencies.RunAsync(steps => steps.FindAsync(top), cancel);
        if (record is null)
            await dependencies.ChangeAsync(top, settings.Number, tree => tree with { IsEnding = true }, cancel);
    }

    /// <summary>A directory that prevents a closed tree from being set up.</summary>
    private sealed record Conflict(DirectoryId Directory, string Reason);
}
