using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Api.FeedProtocol;

namespace Eos.Services;

/// <summary>
/// Replicates a tree from the other site: takes a feed cursor, walks the tree once, and then applies the feed. For a
/// writable tree, only monitors the other site's term.
/// </summary>
internal sealed class Mirror(TreeDependencies dependencies, DirectoryId top, TreeSettings tree, MirrorSettings settings)
    : ITreeWorker
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250),
        IdleInterval = TimeSpan.FromSeconds(1),
        MaxRetryInterval = TimeSpan.FromMinutes(1),
        WalkSlice = TimeSpan.FromSeconds(5),
        VerifyInterval = TimeSpan.FromDays(7);

    private MirrorProgress? _progress;
    private MirrorSource? _source;
    private MirrorAccounts? _accounts;
    private MirrorFiles? _files;
    private KeptEntries? _kept;
    private MirrorRepair? _repair;
    private TreeEntry? _appliedTop;
    private TimeSpan _retryInterval = IdleInterval;
    private Instant _retriedAt;

    private MirrorProgress Progress => _progress!;

    private MirrorStatus Status => Progress.Status;

    private MirrorSource Source =>
        _source ??= new MirrorSource(
            settings,
            dependencies.Instance[MirrorSettings.TokenSection, TreeSettings.KeyOf(top)] ?? ""
        );

    private MirrorAccounts Accounts => _accounts ??= new(dependencies, top, settings, Source, Progress);

    private KeptEntries Kept => _kept ??= new(dependencies, top, Progress, settings.MaxReplaced);

    public async Task<TimeSpan> RunRoundAsync(CancellationToken cancel)
    {
        _progress ??= await MirrorProgress.OpenAsync(dependencies, top, settings.Number);
        try
        {
            await Kept.MeasureAsync(cancel);
            await Kept.SweepAsync(cancel);
            var pause =
                settings.IsPaused ? IdleInterval
                : tree.State != TreeState.Following ? await WatchAsync(cancel)
                : Progress.Details.IsFull ? WaitForSpace()
                : await FollowAsync(cancel);
            await Kept.MeasureAsync(cancel);
            await Progress.SaveAsync();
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
        (var source, var files, _source, _files, _accounts) = (_source, _files, null, null, null);
        await (files?.Transfers.DisposeAsync() ?? default);
        await (source?.DisposeAsync() ?? default);
    }

    private TimeSpan WaitForSpace()
    {
        Progress.Change(status => status with { IsInSync = false, IsDrained = false });
        return IdleInterval;
    }

    /// <summary>Demotes this tree if the other site was promoted by force, so that it accepts no more writes.</summary>
    private async Task<TimeSpan> WatchAsync(CancellationToken cancel)
    {
        var changes = tree.State == TreeState.Writable ? await Source.ReadChangesAsync("", cancel) : null;
        var term = changes?.Term ?? 0;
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
        if (changes is not null)
            await Accounts.RefreshAsync(changes.Tree, isFollowing: false, cancel);
        return IdleInterval;
    }

    private async Task<TimeSpan> FollowAsync(CancellationToken cancel)
    {
        var askedAt = dependencies.Now.Seconds;
        var changes = await ReadChangesAsync(cancel);
        await Accounts.RefreshAsync(changes.Tree, isFollowing: true, cancel, isUrgent: changes.IsDemoted);
        _files ??= await OpenFilesAsync(changes.Tree, cancel);
        _files.Transfers.IsUrgent = changes.IsDemoted;
        WalkIfRulesChanged();
        if (Status.NeedsWalk)
        {
            await WalkAsync(changes.Tree, deadline: null, cancel);
            return TimeSpan.Zero;
        }

        var lost = await (_repair ??= new(dependencies, top, Progress)).FindAsync(cancel);
        var names = changes
            .Rows.SelectMany(NamesOf)
            .Concat(TakeRetries())
            .Concat(_files.Transfers.ReadyAmong(Progress.Waiting))
            .Concat(lost);

        // The top has the restrictions of the directories above it, whose changes are not in the feed.
        var sourceTop = Source.Top;
        if (sourceTop is not null && _appliedTop?.HasPropertiesOf(sourceTop) != true)
            names = names.Append(new(changes.Tree, ""));
        using (var pass = new MirrorPass(_files, top, isWalk: false, cancel))
            await pass.SyncNamesAsync(names, changes.Page.HasMore);
        _appliedTop = sourceTop;
        await _files.Transfers.CleanUpAsync();
        RecordPosition(changes, askedAt);
        if (changes.Page.HasMore)
            return TimeSpan.Zero;

        if (
            Status.Verifications < settings.Verifications
            || (Status.Walk == Status.CompleteWalk && askedAt - Status.WalkedAt > VerifyInterval.TotalSeconds)
        )
            Progress.Change(BeginWalk);
        if (Status.Walk > Status.CompleteWalk)
            await WalkAsync(changes.Tree, dependencies.Now + WalkSlice, cancel);
        return changes.Rows.IsEmpty && Status.Walk == Status.CompleteWalk ? PollInterval : TimeSpan.Zero;
    }

    private async Task<MirrorFiles> OpenFilesAsync(DirectoryId source, CancellationToken cancel) =>
        new(dependencies, Source, Progress, Accounts, new(dependencies, Source, Progress, settings.MaxRate), Kept)
        {
            Unsent = Progress.IsReconciling
                ? await UnsentChanges.ReadAsync(
                    dependencies,
                    top,
                    await Source.ReadAppliedAsync(source, cancel),
                    cancel
                )
                : null,
        };

    /// <summary>Starts a walk if the entries that were already copied would now be copied differently.</summary>
    private void WalkIfRulesChanged()
    {
        var ids = Accounts.Ids;
        var text =
            $"{ids.Signature}{(Source.HasHistory ? " history" : "")}{(settings.FollowsAccounts ? " accounts" : "")}{Kept.Properties.Signature}";
        var rules = text.Length > 0 ? MirrorKeys.Digest(text) : "";
        if (rules != Progress.Details.Rules)
            Progress.Change(BeginWalk);
        Progress.ChangeDetails(details => details with { Rules = rules, IdConflicts = $"{ids}" });
    }

    private void RecordPosition(Changes changes, long askedAt)
    {
        var isCaughtUp = !changes.Page.HasMore && Progress.Failures.Count == 0;
        var waitingSince = Progress.WaitingSince;
        var isInSync = isCaughtUp && waitingSince is null;
        Progress.Change(status =>
            status with
            {
                Cursor = changes.Page.Cursor,
                IsInSync = isInSync,
                IsDrained = isInSync && changes.IsDemoted,
                SyncedAt = isCaughtUp ? Math.Min(askedAt, waitingSince ?? askedAt) : status.SyncedAt,
            }
        );
    }

    private MirrorStatus BeginWalk(MirrorStatus status) =>
        status with
        {
            Walk = status.Walk + 1,
            Differences = 0,
            Verifications = settings.Verifications,
            Details = Progress.Details with
            {
                ChecksReplicas = Progress.Details.ChecksReplicas || status.Verifications < settings.Verifications,
            },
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
        return Progress.Failures;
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
        await Source.ReadSiteAsync(source, cancel);
        var hasHistory = Source.HasHistory;
        await Progress.SaveAsync();
        using var pass = new MirrorPass(_files!, top, isWalk: true, cancel) { Deadline = deadline };
        var walk = pass.WalkAsync(source, top, isKnown: deadline is not null);
        try
        {
            using var progress = new PeriodicTimer(IdleInterval);
            while (await Task.WhenAny(walk, progress.WaitForNextTickAsync(CancellationToken.None).AsTask()) != walk)
            {
                // If a site does not respond, the walk fails too and reports it.
                await Accounts
                    .RefreshAsync(source, isFollowing: true, cancel)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Progress.SaveAsync();
            }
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
        Progress.ChangeDetails(details => details with { ChecksReplicas = false, HasHistory = hasHistory });
        await Progress.SweepAsync();
    }
}
