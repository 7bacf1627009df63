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
internal sealed class TreeKeeper(TreeParts parts, DirectoryId top, TreeSettings settings) : ITreeWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        TrimInterval = TimeSpan.FromSeconds(10);

    private readonly byte[] _key = TreeRows.Key(top, TreeRows.Keeper);
    private readonly Mirror? _mirror = MirrorSettings.Of(parts.Instance, top) is { } peer
        ? new Mirror(parts, top, settings, peer)
        : null;
    private KeeperStatus? _status;
    private Instant _followedAt;
    private Instant _trimmedAt;

    private KeeperStatus Status => _status!;

    public async Task<TimeSpan> RunRoundAsync(CancellationToken cancel)
    {
        _status ??=
            await parts.ReadAsync<KeeperStatus>(_key) is { } stored && stored.Number == settings.Number ? stored : null;
        if (_status is null)
            await SaveAsync(new(settings.Number, await parts.ReadHeadAsync(top)));
        if (settings.IsEnding || !settings.IsReady)
        {
            await (settings.IsEnding ? EndAsync(cancel) : BeginAsync(cancel));
            return Interval;
        }

        if (parts.Now - _followedAt >= Interval || parts.Now < _followedAt)
            await FollowMovesAsync(cancel);
        if (parts.Now - _trimmedAt >= TrimInterval)
            await TrimAsync(cancel);
        return _mirror is null ? Interval : await _mirror.RunRoundAsync(cancel);
    }

    public ValueTask DisposeAsync() => _mirror?.DisposeAsync() ?? default;

    private async Task SaveAsync(KeeperStatus status)
    {
        await parts.WriteAsync(TreeParts.Set(_key, status));
        _status = status;
    }

    private async Task BeginAsync(CancellationToken cancel)
    {
        if (Status.Error.Length > 0)
            return;
        var marker = new TreeMarker(parts, top, isArrival: false);
        await marker.MarkAsync(top, cancel);
        var (wrong, why) =
            settings.IsOpen ? default
            : marker.OtherTree != default ? (marker.OtherTree, "is already a tree or a bucket with notifications")
            : (await marker.FindCrossingLinkAsync(cancel), "has a hard link to a file outside the tree");
        if (wrong is { } directory)
            await SaveAsync(
                Status with
                {
                    Error = $"{await parts.RunAsync(steps => steps.PathOfAsync(new(directory, "")), cancel)} {why}",
                }
            );
        else
            await parts.ChangeAsync(top, settings.Number, tree => tree with { IsReady = true }, cancel);
    }

    private async Task EndAsync(CancellationToken cancel)
    {
        await new TreeMarker(
            parts,
            await parts.RunAsync(steps => steps.TreeByPlaceAsync(top), cancel),
            isArrival: true
        ).MarkAsync(top, cancel);
        await parts.DeleteAllAsync(Feeds.Index, Feeds.Key(top));
        foreach (
            var kind in (char[])
                [TreeRows.Directories, TreeRows.Links, TreeRows.Failures, TreeRows.Mirror, TreeRows.Keeper]
        )
            await parts.DeleteAllAsync(TreeRows.Index, TreeRows.Key(top, kind));
        await parts.ChangeAsync(top, settings.Number, _ => null, cancel);
    }

    /// <summary>Re-marks directories moved into or out of the recycle bin or an open tree.</summary>
    private async Task FollowMovesAsync(CancellationToken cancel)
    {
        if (Status.Marking > 0)
            await MarkByPlaceAsync(new(Status.Marking), cancel);
        for (var hasMore = true; hasMore; )
        {
            var page = await parts.ScanAsync(Feeds.Index, Feeds.Changes(top), Feeds.Change(top, Status.Cursor));
            var moved = page
                .Rows.Select(row => FeedRow.Codec.Decode(row.Value))
                .Where(row => row is { IsDirectory: true, From: { } from } && from.Directory != row.At.Directory);
            foreach (var directory in moved.Select(row => new DirectoryId(row.Id)).Distinct())
                await MarkByPlaceAsync(directory, cancel);
            if (page.Rows is [.., var last])
                await SaveAsync(Status with { Cursor = Feeds.NumberOf(last) });
            hasMore = page.More;
        }

        _followedAt = parts.Now;
    }

    private async Task MarkByPlaceAsync(DirectoryId directory, CancellationToken cancel)
    {
        var (record, tree) = await parts.RunAsync(
            async steps => (await steps.FindAsync(directory), await steps.TreeByPlaceAsync(directory)),
            cancel
        );
        if (
            Status.Marking != directory.Value
            && (record is null || record.Tree == tree || parts.TreeOf(directory) is not null)
        )
            return;
        await SaveAsync(Status with { Marking = directory.Value });
        await new TreeMarker(parts, tree, isArrival: true).MarkAsync(directory, cancel);
        await SaveAsync(Status with { Marking = 0 });
    }

    private async Task TrimAsync(CancellationToken cancel)
    {
        var oldest = parts.Pause.ExpiryTime(parts.Now) - parts.Feed.Keep;
        for (var limit = 1; ; limit = FeedProtocol.MaxNames)
        {
            var old = (await parts.ScanAsync(Feeds.Index, Feeds.Changes(top), limit: limit))
                .Rows.Select(row => (row.Key, Number: Feeds.NumberOf(row), Row: FeedRow.Codec.Decode(row.Value)))
                .TakeWhile(one =>
                    one.Number <= Status.Cursor
                    && (one.Row.Time < oldest || Status.Cursor - one.Number >= parts.Feed.MaxRows)
                )
                .ToList();
            if (old.Count == 0)
                break;
            var keys = old.ConvertAll(one => one.Key);
            foreach (var (_, _, row) in old.Where(one => TreeRules.HasLeft(one.Row)))
                if (
                    (await parts.ScanAsync(Feeds.Index, Feeds.Place(top, new(row.Id)))).Rows is [var place]
                    && TreeName.Codec.Decode(place.Value) == (row.From ?? row.At)
                )
                    keys.Add(place.Key);
            await parts.WriteAsync(keys.Select(key => TreeParts.Delete(Feeds.Index, key)));
        }

        _trimmedAt = parts.Now;
        if (_mirror is null && await parts.RunAsync(steps => steps.FindAsync(top), cancel) is null)
            await parts.ChangeAsync(top, settings.Number, tree => tree with { IsEnding = true }, cancel);
    }
}
