using System.Collections.Concurrent;
using Eos.Api;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Updates local entries to match the source's current state. The feed only identifies the names to compare, so
/// duplicates and reordering are harmless. A failed entry is recorded and doesn't stop the others.
/// </summary>
/// <param name="isWalk">Whether to also compare directories that earlier walks completed.</param>
internal sealed class MirrorPass(MirrorFiles files, DirectoryId top, bool isWalk, CancellationToken cancel)
    : IDisposable
{
    private const int MaxTransfers = 64,
        MaxWalks = 8;

    private readonly SemaphoreSlim _transfers = new(MaxTransfers);
    private readonly SemaphoreSlim _walks = new(MaxWalks);

    /// <summary>The copies of the source directories that are being walked.</summary>
    private readonly ConcurrentDictionary<DirectoryId, DirectoryId> _walked = [];
    private readonly ConcurrentDictionary<DirectoryId, DirectoryId> _parents = [];

    /// <summary>The time at which a walk stops. The next one resumes by skipping completed directories.</summary>
    public Instant? Deadline { get; init; }

    /// <summary>Whether the walk stopped at the deadline.</summary>
    public bool IsCutOff { get; private set; }

    private TreeDependencies Dependencies => files.Dependencies;

    private MirrorProgress Progress => files.Progress;

    public void Dispose()
    {
        _transfers.Dispose();
        _walks.Dispose();
    }

    /// <summary>Synchronizes source names. Those in an uncopied directory are copied with it later.</summary>
    /// <param name="hasMore">Whether changes follow, which must be applied before a directory is opened.</param>
    public async Task SyncNamesAsync(IEnumerable<TreeName> names, bool hasMore)
    {
        var known = new Dictionary<DirectoryId, DirectoryId>();
        var all = names.Distinct().ToList();
        foreach (var directory in all.Select(name => name.Directory).Distinct())
            if (await Progress.FindAsync(directory) is { } copy)
                known[directory] = copy.Id;
        foreach (var name in all.Where(name => !known.ContainsKey(name.Directory)))
            await Progress.RecordResultAsync(name, null);

        var wanted = all.FindAll(name =>
            known.ContainsKey(name.Directory) && name.Name is not ("" or MirrorProgress.Listing)
        );
        await ApplyAsync(await FindJobsAsync(wanted, known), isInKnown: true);
        foreach (
            var name in all.Where(name => name.Name == MirrorProgress.Listing && known.ContainsKey(name.Directory))
        )
            await WalkAsync(name.Directory, known[name.Directory], isKnown: true);

        var directories = new List<MirrorJob>();
        foreach (var job in await FindJobsAsync([.. known.Keys.Select(id => new TreeName(id, ""))], known))
        {
            var isSettled = !hasMore && !await HasMovedAsync(job);
            if (isSettled || !await NarrowAsync(job))
                directories.Add(job);
        }
        await ApplyAsync(directories, isInKnown: true);
    }

    /// <summary>Compares a whole directory, and its subdirectories where needed.</summary>
    /// <param name="isKnown">Whether it and its ancestors are up to date, so the walk may be deferred.</param>
    public async Task WalkAsync(DirectoryId source, DirectoryId target, bool isKnown)
    {
        _walked[source] = target;
        if (
            files.MayBeUnsent(target)
            && await FindJobsAsync([new(source, "")], new() { [source] = target }) is [var self]
        )
            await files.KeepUnsentPropertiesAsync(self, cancel);
        await TryAsync(new(source, MirrorProgress.Listing), target, async () =>
        {
            var theirs = await DescriptionPages.ListAsync(source, after =>
                files.DescribeSourceAsync([after], isListing: true, cancel)
            );
            var ours = await DescriptionPages.ListAsync(target, after =>
                Dependencies.RunAsync(
                    steps => steps.DescriberOf(files.Source.HasHistory).ListAsync(default, after),
                    cancel
                )
            );
            if (theirs is null || ours is null)
                return;
            var jobs = theirs
                .Keys.Union(ours.Keys)
                .Select(name => new MirrorJob(
                    new(source, name),
                    target,
                    theirs.GetValueOrDefault(name),
                    ours.GetValueOrDefault(name)
                ));
            await ApplyAsync(await CheckReplicasAsync([.. jobs]), isKnown);
        });
        _walked.TryRemove(source, out _);
        _parents.TryRemove(source, out _);
        if (IsCutOff && isKnown)
            return;
        await ApplyAsync(await FindJobsAsync([new(source, "")], new() { [source] = target }), isKnown);
        await Progress.RecordCopyAsync(source, target);
    }

    /// <summary>Looks up the names at both sites. An error or missing directory is not treated as a removal.</summary>
    private async Task<List<MirrorJob>> FindJobsAsync(
        List<TreeName> names,
        Dictionary<DirectoryId, DirectoryId> targets
    )
    {
        var theirs = await DescriptionPages.DescribeAsync(names, some =>
            files.DescribeSourceAsync(some, isListing: false, cancel)
        );
        var ours = await DescriptionPages.DescribeAsync(
            names.ConvertAll(name => name with { Directory = targets[name.Directory] }),
            some =>
                Dependencies.RunAsync(
                    steps => steps.DescriberOf(files.Source.HasHistory).DescribeAsync(default, some),
                    cancel
                )
        );
        var jobs = new List<MirrorJob>();
        foreach (var (name, wanted, existing) in names.Zip(theirs, ours))
        {
            if ((wanted.Why != Errno.None ? wanted : existing) is { Why: not Errno.None } failed)
                await Progress.RecordResultAsync(name, failed.Why == Errno.NoEntry ? null : failed.Text);
            else
                jobs.Add(new(name, targets[name.Directory], wanted.Entry, existing.Entry));
        }

        return jobs;
    }

    /// <summary>In a failback or a requested verification, marks unreadable files to be copied again.</summary>
    private async Task<List<MirrorJob>> CheckReplicasAsync(List<MirrorJob> jobs)
    {
        if (!isWalk || !(Progress.IsReconciling || Progress.Details.ChecksReplicas))
            return jobs;
        var result = jobs.ToArray();
        await EachAsync(jobs.Index(), _transfers, async one =>
        {
            if (await files.IsUnreadableAsync(one.Item, cancel))
                result[one.Index] = one.Item with { Existing = one.Item.Existing! with { IsLost = true } };
        });
        return [.. result];
    }

    /// <summary>Narrows the permissions of source directories and their ancestors before entries arrive.</summary>
    private async Task NarrowPathsAsync(IEnumerable<DirectoryId> directories)
    {
        var seen = new HashSet<DirectoryId>();
        for (var next = directories.ToList(); next.Count > 0; )
        {
            var targets = new Dictionary<DirectoryId, DirectoryId>();
            foreach (var start in next)
                for (var at = start; at != default && seen.Add(at); at = _parents.GetValueOrDefault(at))
                    if (await FindCopyAsync(at) is { } target)
                        targets[at] = target;

            next = [];
            foreach (
                var job in await FindJobsAsync([.. targets.Keys.Select(source => new TreeName(source, ""))], targets)
            )
            {
                await NarrowAsync(job);
                if (job.Target != top)
                    next.Add(_parents[job.Source.Directory] = job.Wanted!.Parent);
            }
        }
    }

    private async Task<DirectoryId?> FindCopyAsync(DirectoryId source) =>
        _walked.TryGetValue(source, out var walked) ? walked : (await Progress.FindAsync(source))?.Id;

    /// <summary>Checks whether the source has moved a directory, and its copy is still at the old place.</summary>
    private async Task<bool> HasMovedAsync(MirrorJob directory) =>
        directory is { Wanted.Parent: { Value: > 0 } parent, Existing: { } copy }
        && directory.Target != top
        && await FindCopyAsync(parent) != copy.Parent;

    /// <returns>True if the permissions differ. The directory then waits for its final ones.</returns>
    private async Task<bool> NarrowAsync(MirrorJob directory)
    {
        if (
            MirrorNarrowing.Between(directory.Existing!, directory.Wanted!, await HasMovedAsync(directory))
            is not { } narrowed
        )
            return false;
        if (Progress.CanRecordMoreFailures || Progress.IsWaiting(directory.Source))
            await Progress.RecordResultAsync(directory.Source, MirrorProgress.Waits);
        else
            narrowed = directory.Wanted!;
        if (!directory.Existing!.HasPropertiesOf(narrowed))
            await Dependencies.RunAsync(steps => steps.CopyAsync(directory.Target, narrowed), cancel);
        return true;
    }

    /// <summary>Moves obstructing entries aside first, so that renames and swaps need no download.</summary>
    private async Task ApplyAsync(List<MirrorJob> jobs, bool isInKnown)
    {
        jobs = MirrorJob.WithRetirements(jobs);
        var missing = jobs.Where(job => job is { HasSameKey: false, IsHistory: false })
            .Select(job => job.Wanted?.Key)
            .ToHashSet();
        var differences = isWalk ? jobs.Count(job => job.Source.Name.Length > 0 && !IsEqual(job)) : 0;
        Progress.Change(status => status with { Differences = status.Differences + (ulong)differences });

        var cleared = new MirrorJob?[jobs.Count];
        await EachAsync(jobs.Index(), _transfers, async one =>
        {
            var (index, job) = one;
            if (
                job is not { HasSameKey: false, Source.Name.Length: > 0, Existing: { } old }
                || (
                    job.Wanted is { IsDirectory: false }
                    && !old.IsDirectory
                    && !Progress.IsReconciling
                    && !missing.Contains(old.Key)
                )
            )
                cleared[index] = job;
            else if (
                await TryAsync(
                    job.Source,
                    job.Target,
                    () => files.SetAsideAsync(job, job.At, isWalk, cancel),
                    isLastStep: false
                )
            )
                cleared[index] = job with { Existing = null };
        });

        await NarrowPathsAsync(
            jobs.Where(job => job is { Differs: true, Wanted: not null, Source.Name.Length: > 0 })
                .Select(job => job.Source.Directory)
        );

        // For hard links, handle existing names before new ones, and links to files in other directories last.
        // Earlier versions come last too, as they are mostly the files that have just been replaced.
        var kinds = cleared
            .OfType<MirrorJob>()
            .ToLookup(job =>
                job.Wanted is { IsDirectory: true } && job.Source.Name.Length > 0 ? 2
                : job is { Differs: true } and ({ Wanted.IsAway: true } or { IsHistory: true }) ? 3
                : job.Differs ? 1
                : 0
            );
        await ApplyToFilesAsync(kinds[0]);
        await ApplyToFilesAsync(kinds[1]);
        await EachAsync(kinds[2], _walks, job =>
            TryAsync(job.Source, job.Target, () => ApplyToDirectoryAsync(job, isInKnown))
        );
        var retired = jobs.Select(job => job.Retired).ToHashSet();
        var last = kinds[3].ToLookup(job => retired.Contains(job.At));
        var targets = last[true]
            .DistinctBy(job => job.Source.Directory)
            .ToDictionary(job => job.Source.Directory, job => job.Target);
        await ApplyToFilesAsync([
            .. last[false],
            .. await FindJobsAsync([.. last[true].Select(job => job.Source)], targets),
        ]);
    }

    private Task ApplyToFilesAsync(IEnumerable<MirrorJob> jobs) =>
        EachAsync(jobs, _transfers, job =>
            TryAsync(
                job.Source,
                job.Target,
                async () =>
                    await Progress.RecordResultAsync(
                        job.Source,
                        await ApplyToFileOrSelfAsync(job) ? null : MirrorProgress.Waits
                    ),
                isLastStep: false
            )
        );

    private static bool IsEqual(MirrorJob job) => !job.Differs && job.Existing?.HasPropertiesOf(job.Wanted!) != false;

    /// <returns>False if a file waits for its download.</returns>
    private async Task<bool> ApplyToFileOrSelfAsync(MirrorJob job)
    {
        if (job.Wanted is not { } wanted)
            return true;
        if (!wanted.IsDirectory)
            return (IsEqual(job) && !wanted.IsShared) || await files.ApplyAsync(job, isWalk, cancel);

        if (!IsEqual(job))
            await Dependencies.RunAsync(steps => steps.CopyAsync(job.Target, wanted), cancel);
        if (files.Accounts.FollowsSettings && wanted.Settings.Length > 0 && wanted.Settings != job.Existing?.Settings)
            await Dependencies.RunAsync(
                steps => steps.Settings.ApplyAsync(job.Target, QuotaAndBin.Parse(wanted.Settings)),
                cancel
            );
        return true;
    }

    private async Task ApplyToDirectoryAsync(MirrorJob job, bool isInKnown)
    {
        var (wanted, source) = (job.Wanted!, new DirectoryId(job.Wanted!.Id));
        var copy = await Progress.FindAsync(source);
        var target = job.Existing is { } there ? new(there.Id) : await AttachAsync(job, copy?.Id);
        var isKnown = copy?.Id == target;
        if (isKnown && !(isWalk && copy!.Walk < Progress.Status.Walk))
        {
            // A directory that waits has been narrowed, and gets its final permissions later.
            if (job.Existing?.HasPropertiesOf(wanted) != true && !Progress.IsWaiting(new(source, "")))
                await Dependencies.RunAsync(steps => steps.CopyAsync(target, wanted with { Name = "" }), cancel);
        }
        else if (isKnown && isInKnown && Dependencies.Now > Deadline)
        {
            IsCutOff = true;
        }
        else
        {
            await WalkAsync(source, target, isKnown && isInKnown);
        }
    }

    /// <summary>Moves an existing copy of a directory into place, or creates the directory.</summary>
    private async Task<DirectoryId> AttachAsync(MirrorJob job, DirectoryId? known)
    {
        var wanted = job.Wanted!;
        if (
            known is not { } target
            || !await Dependencies.RunAsync(steps => steps.MoveDirectoryAsync(target, wanted.Key, job.At), cancel)
        )
        {
            if (await files.RestoreSetAsideAsync(wanted.Key, job.At, cancel) is not { } fetched)
                return await Dependencies.RunAsync(steps => steps.MakeDirectoryAsync(job.Target, wanted), cancel);
            target = new(fetched.Id);
        }

        if ((await Dependencies.RunAsync(steps => steps.FindAsync(target), cancel))?.Tree != top)
            await new TreeMarker(Dependencies, top, isArrival: true).MarkAsync(target, cancel);
        return target;
    }

    /// <summary>Runs the items concurrently. A walk that gets no slot uses its parent's, to avoid deadlock.</summary>
    private async Task EachAsync<T>(IEnumerable<T> items, SemaphoreSlim slots, Func<T, Task> run)
    {
        var running = new List<Task>();
        try
        {
            foreach (var item in items.TakeWhile(_ => !running.Exists(task => task.IsFaulted)))
            {
                if (await slots.WaitAsync(slots == _walks ? 0 : Timeout.Infinite, cancel))
                    running.Add(RunAsync(item));
                else
                    await run(item);
                running.RemoveAll(task => task.IsCompletedSuccessfully);
            }
        }
        finally
        {
            await Task.WhenAll(running);
        }

        async Task RunAsync(T item)
        {
            try
            {
                await run(item);
            }
            finally
            {
                slots.Release();
            }
        }
    }

    /// <summary>Runs one step and records its failure. An unresponsive site aborts the whole pass.</summary>
    private async Task<bool> TryAsync(TreeName name, DirectoryId target, Func<Task> work, bool isLastStep = true)
    {
        try
        {
            await work();
        }
        catch (Exception failure) when (failure is EosException { Why: not Errno.NoNetwork } or IOException)
        {
            var path = await Dependencies.RunAsync(steps => steps.PathOfAsync(new(target, name.Name)), cancel);
            await Progress.RecordResultAsync(name, $"{path}: {ErrorText.Of(failure)}");
            return false;
        }

        if (isLastStep)
            await Progress.RecordResultAsync(name, null);
        return true;
    }
}
