using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Api.FeedProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// Replicates a tree from the other site: takes a feed cursor, walks the tree once, and then applies the feed. For a
/// writable tree, only monitors the other site's term.
/// </summary>
internal sealed class Mirror(TreeDependencies dependencies, DirectoryId top, TreeSettings tree, MirrorSettings settings)
    : ITreeWorker
{
    private const uint RootOnly = 0x1c0;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250),
        IdleInterval = TimeSpan.FromSeconds(1),
        MaxRetryInterval = TimeSpan.FromMinutes(1),
        WalkSlice = TimeSpan.FromSeconds(5),
        ExpiryInterval = TimeSpan.FromHours(1),
        KeepReplaced = TimeSpan.FromDays(7),
        VerifyInterval = TimeSpan.FromDays(7);

    private MirrorProgress? _progress;
    private MirrorSource? _source;
    private MirrorFiles? _files;
    private TimeSpan _retryInterval = IdleInterval;
    private Instant _retriedAt;
    private Instant _lastExpiryAt;

    private MirrorProgress Progress => _progress!;

    private MirrorStatus Status => Progress.Status;

    private MirrorSource Source =>
        _source ??= new MirrorSource(
            settings,
            dependencies.Instance[MirrorSettings.TokenSection, TreeSettings.KeyOf(top)] ?? ""
        );

    private string Directory => MirrorSettings.DirectoryOf(dependencies.InstanceName, top);

    public async Task<TimeSpan> RunRoundAsync(CancellationToken cancel)
    {
        _progress ??= await MirrorProgress.OpenAsync(dependencies, top, settings.Number);
        try
        {
            var pause =
                settings.IsPaused ? IdleInterval
                : tree.State == TreeState.Following ? await FollowAsync(cancel)
                : await WatchAsync(cancel);
            await Progress.SaveAsync();
            await ExpireAsync(cancel);
            return pause;
        }
        catch (EosException failure)
        {
            var notice = _source is { ConnectionError.Length: > 0 } ? _source.ConnectionError : failure.Message;
            await DisposeAsync();
            Progress.Change(status => status with { IsInSync = false, IsDrained = false });
            await Progress.SaveAsync(notice);
            return IdleInterval;
        }
    }

    public async ValueTask DisposeAsync()
    {
        (var source, _source, _files) = (_source, null, null);
        await (source?.DisposeAsync() ?? default);
    }

    /// <summary>Demotes this tree if the other site was promoted by force, so that it accepts no more writes.</summary>
    private async Task<TimeSpan> WatchAsync(CancellationToken cancel)
    {
        var term = tree.State == TreeState.Writable ? (await Source.ReadChangesAsync("", cancel)).Term : 0;
        Progress.Change(status => status with { PeerTerm = Math.Max(status.PeerTerm, term) });
        await Progress.SaveAsync();
        if (term > tree.Term)
            await dependencies.ChangeAsync(
                top,
                tree.Number,
                now =>
                    term > now.Term && now.State == TreeState.Writable ? now with { State = TreeState.Demoted } : now,
                cancel
            );
        return IdleInterval;
    }

    private async Task<TimeSpan> FollowAsync(CancellationToken cancel)
    {
        var askedAt = dependencies.Now.Seconds;
        var changes = await ReadChangesAsync(cancel);
        _files ??= new MirrorFiles(
            dependencies,
            Source,
            Progress,
            await OpenAsync("replaced", cancel),
            await OpenAsync("conflicts", cancel)
        );
        if (Status.NeedsWalk)
        {
            await WalkAsync(changes.Tree, deadline: null, cancel);
            return TimeSpan.Zero;
        }

        using (var pass = new MirrorPass(_files, top, isWalk: false, cancel))
            await pass.SyncNamesAsync(changes.Rows.SelectMany(NamesOf).Concat(TakeRetries()));
        var isInSync = !changes.Page.HasMore && Progress.Failures.Count == 0;
        Progress.Change(status =>
            status with
            {
                Cursor = changes.Page.Cursor,
                IsInSync = isInSync,
                IsDrained = isInSync && changes.IsDemoted,
                SyncedAt = isInSync ? askedAt : status.SyncedAt,
            }
        );
        if (changes.Page.HasMore)
            return TimeSpan.Zero;

        if (
            Status.Walk == Status.CompleteWalk
            && (
                Status.Verifications < settings.Verifications || askedAt - Status.WalkedAt > VerifyInterval.TotalSeconds
            )
        )
            Progress.Change(BeginWalk);
        if (Status.Walk > Status.CompleteWalk)
            await WalkAsync(changes.Tree, dependencies.Now + WalkSlice, cancel);
        return changes.Rows.IsEmpty && Status.Walk == Status.CompleteWalk ? PollInterval : TimeSpan.Zero;
    }

    private MirrorStatus BeginWalk(MirrorStatus status) =>
        status with
        {
            Walk = status.Walk + 1,
            Differences = 0,
            Verifications = settings.Verifications,
        };

    /// <summary>Returns the names that a change affects, also for change kinds from later releases.</summary>
    private static IEnumerable<TreeName> NamesOf(FeedRow row) =>
        row switch
        {
            { Kind: ChangeKind.Arrived } => [row.At with { Name = MirrorProgress.Listing }],
            { From: { Name.Length: > 0 } from } => [from, row.At],
            _ => [row.At],
        };

    private List<TreeName> TakeRetries()
    {
        if (Progress.Failures.Count == 0)
            (_retriedAt, _retryInterval) = (dependencies.Now, IdleInterval);
        if (dependencies.Now - _retriedAt < _retryInterval)
            return [];
        (_retriedAt, _retryInterval) = (
            dependencies.Now,
            _retryInterval < MaxRetryInterval ? _retryInterval * 1.5 : _retryInterval
        );
        return [.. Progress.Failures];
    }

    /// <summary>Reads the feed. If the cursor is missing or stale, takes a new one and schedules a walk.</summary>
    private async Task<Changes> ReadChangesAsync(CancellationToken cancel)
    {
        Changes changes;
        var isStale = false;
        try
        {
            changes = await Source.ReadChangesAsync(Status.Cursor, cancel);
        }
        catch (EosException stale) when (stale.Why == Errno.Stale)
        {
            (changes, isStale) = (await Source.ReadChangesAsync("", cancel), true);
        }

        if (changes.Term < tree.Term)
            throw new EosException(
                Errno.Stale,
                "the other site has not taken over from this one, so this copy may be newer; run 'eos mirror promote --force' at one of the sites"
            );
        var source = $"{changes.Store} {changes.Tree}";
        if (Status.Source.Length > 0 && Status.Source != source)
            throw new EosException(
                Errno.Stale,
                "the source was restored or replaced, so this copy may have better data; run 'eos mirror promote --force' or 'eos mirror follow'"
            );
        Progress.Change(status =>
            status with
            {
                Source = source,
                ContactAt = dependencies.Now.Seconds,
                PeerTerm = Math.Max(status.PeerTerm, changes.Term),
            }
        );
        if (isStale || Status.Cursor.Length == 0)
            Progress.Change(status =>
                (isStale ? BeginWalk(status) : status) with
                {
                    Cursor = changes.Page.Cursor,
                    NeedsWalk = true,
                    IsInSync = false,
                    IsDrained = false,
                }
            );
        return changes;
    }

    /// <param name="deadline">When a verification walk must yield to the feed. Null for a required full walk.</param>
    private async Task WalkAsync(DirectoryId source, Instant? deadline, CancellationToken cancel)
    {
        // This call makes the source check that the path is a tree root, before anything is set aside.
        await Source.DescribeAsync([new(source, "")], isListing: false, cancel);
        await Progress.SaveAsync();
        using var pass = new MirrorPass(_files!, top, isWalk: true, cancel) { Deadline = deadline };
        var walk = pass.WalkAsync(source, top, isKnown: deadline is not null);
        try
        {
            using var progress = new PeriodicTimer(IdleInterval);
            while (await Task.WhenAny(walk, progress.WaitForNextTickAsync(CancellationToken.None).AsTask()) != walk)
                await Progress.SaveAsync();
        }
        finally
        {
            await walk;
        }

        if (pass.IsCutOff)
            return;
        Progress.Change(status =>
            status with
            {
                CompleteWalk = status.Walk,
                NeedsWalk = false,
                WalkedAt = dependencies.Now.Seconds,
            }
        );
        await Progress.SweepAsync();
    }

    private async Task<DirectoryId> OpenAsync(string name, CancellationToken cancel)
    {
        await dependencies.Client.MakeDirectoryAsync(Directory, parents: true, RootOnly, cancel);
        await dependencies.Client.MakeDirectoryAsync($"{Directory}/{name}", parents: true, RootOnly, cancel);
        return new((await dependencies.Client.StatAsync($"{Directory}/{name}", cancel)).Id);
    }

    /// <summary>Removes expired replaced entries, skipping those that can't be removed, such as locked ones.</summary>
    private async Task ExpireAsync(CancellationToken cancel)
    {
        if (dependencies.Now - _lastExpiryAt < ExpiryInterval)
            return;
        _lastExpiryAt = dependencies.Now;
        var oldest = (dependencies.Pause.ExpiryTime(dependencies.Now) - KeepReplaced).Seconds;
        var root = dependencies.Client.As(dependencies.Client.Claim with { App = TreeService.Name }).WithoutWorkflows();
        await OpenAsync("replaced", cancel);
        await foreach (var entry in root.ListAsync($"{Directory}/replaced", cancel: cancel))
        {
            if (
                entry.Name.Split('.') is not [_, var time, _, ..]
                || !long.TryParse(time, CultureInfo.InvariantCulture, out var seconds)
                || seconds >= oldest
            )
                continue;
            var path = $"{Directory}/replaced/{entry.Name}";
            await (
                entry.Kind == EntryKind.Directory
                    ? root.RemoveTreeAsync(path, _ => { }, forced: true, cancel: cancel)
                    : root.RemoveAsync(path, forced: true, cancel)
            ).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
