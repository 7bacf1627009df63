using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Api.FeedProtocol;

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
    public async Task SyncNamesAsync(IEnumerable<TreeName> names)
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
        await ApplyAsync(
            await FindJobsAsync([.. known.Keys.Select(directory => new TreeName(directory, ""))], known),
            isInKnown: true
        );
    }

    /// <summary>Compares a whole directory, and its subdirectories where needed.</summary>
    /// <param name="isKnown">Whether it and its ancestors are up to date, so the walk may be deferred.</param>
    public async Task WalkAsync(DirectoryId source, DirectoryId target, bool isKnown)
    {
        await TryAsync(new(source, MirrorProgress.Listing), target, async () =>
        {
            var theirs = await ListAsync(source, after => files.Source.DescribeAsync([after], isListing: true, cancel));
            var ours = await ListAsync(target, after =>
                Dependencies.RunAsync(steps => steps.Describer.ListAsync(default, after), cancel)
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
            await ApplyAsync([.. jobs], isKnown);
        });
        if (IsCutOff && isKnown)
            return;
        await ApplyAsync(await FindJobsAsync([new(source, "")], new() { [source] = target }), isKnown);
        await Progress.RecordCopyAsync(source, target);
    }

    /// <returns>Null if the directory was removed; its parent's feed row covers that.</returns>
    private static async Task<Dictionary<string, TreeEntry>?> ListAsync(
        DirectoryId directory,
        Func<TreeName, Task<Described>> read
    )
    {
        var entries = new Dictionary<string, TreeEntry>();
        var after = "";
        do
        {
            var page = await read(new(directory, after));
            if (page.Entries.FirstOrDefault(one => one.Entry is null) is { } failed)
                return failed.Why == Errno.NoEntry ? null : throw new EosException(failed.Why, failed.Text);
            foreach (var (entry, _, _) in page.Entries)
                entries[entry!.Name] = entry;
            after = page.Next;
        } while (after.Length > 0);
        return entries;
    }

    private static async Task<List<Description>> DescribeAsync(
        List<TreeName> names,
        Func<ImmutableArray<TreeName>, Task<Described>> describe
    )
    {
        var all = new List<Description>();
        while (all.Count < names.Count)
            all.AddRange((await describe([.. names.Skip(all.Count).Take(MaxNames)])).Entries);
        return all;
    }

    /// <summary>Looks up the names at both sites. An error or missing directory is not treated as a removal.</summary>
    private async Task<List<MirrorJob>> FindJobsAsync(
        List<TreeName> names,
        Dictionary<DirectoryId, DirectoryId> targets
    )
    {
        var theirs = await DescribeAsync(names, some => files.Source.DescribeAsync(some, isListing: false, cancel));
        var ours = await DescribeAsync(
            names.ConvertAll(name => name with { Directory = targets[name.Directory] }),
            some => Dependencies.RunAsync(steps => steps.Describer.DescribeAsync(default, some), cancel)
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

    /// <summary>Moves obstructing entries aside first, so that renames and swaps need no download.</summary>
    private async Task ApplyAsync(List<MirrorJob> jobs, bool isInKnown)
    {
        var missing = jobs.Where(job => job.Differs).Select(job => job.Wanted?.Key).ToHashSet();
        var differences = isWalk ? jobs.Count(job => job.Source.Name.Length > 0 && !IsEqual(job)) : 0;
        Progress.Change(status => status with { Differences = status.Differences + (ulong)differences });

        var cleared = new MirrorJob?[jobs.Count];
        await EachAsync(jobs.Index(), _transfers, async one =>
        {
            var (index, job) = one;
            if (
                job is not { Differs: true, Source.Name.Length: > 0, Existing: { } old }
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
                    () => files.SetAsideAsync(job.At, old, cancel),
                    isLastStep: false
                )
            )
                cleared[index] = job with { Existing = null };
        });

        // For hard links, handle existing names before new ones, and links to files in other directories last.
        var kinds = cleared
            .OfType<MirrorJob>()
            .ToLookup(job =>
                job.Wanted is { IsDirectory: true } && job.Source.Name.Length > 0 ? 2
                : job is { Differs: true, Wanted.IsAway: true } ? 3
                : job.Differs ? 1
                : 0
            );
        await ApplyToFilesAsync(kinds[0]);
        await ApplyToFilesAsync(kinds[1]);
        await EachAsync(kinds[2], _walks, job =>
            TryAsync(job.Source, job.Target, () => ApplyToDirectoryAsync(job, isInKnown))
        );
        await ApplyToFilesAsync(kinds[3]);
    }

    private Task ApplyToFilesAsync(IEnumerable<MirrorJob> jobs) =>
        EachAsync(jobs, _transfers, job => TryAsync(job.Source, job.Target, () => ApplyToFileOrSelfAsync(job)));

    private static bool IsEqual(MirrorJob job) => !job.Differs && job.Existing?.HasPropertiesOf(job.Wanted!) != false;

    private Task ApplyToFileOrSelfAsync(MirrorJob job) =>
        job.Wanted is not { } wanted || (IsEqual(job) && !wanted.IsShared) ? Task.CompletedTask
        : wanted.IsDirectory ? Dependencies.RunAsync(steps => steps.CopyAsync(job.Target, wanted), cancel)
        : files.ApplyAsync(job, mayWait: isWalk, cancel);

    private async Task ApplyToDirectoryAsync(MirrorJob job, bool isInKnown)
    {
        var (wanted, source) = (job.Wanted!, new DirectoryId(job.Wanted!.Id));
        var copy = await Progress.FindAsync(source);
        var target = job.Existing is { } there ? new(there.Id) : await AttachAsync(job, copy?.Id);
        var isKnown = copy?.Id == target;
        if (isKnown && !(isWalk && copy!.Walk < Progress.Status.Walk))
        {
            if (job.Existing?.HasPropertiesOf(wanted) != true)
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
            await Progress.RecordResultAsync(name, $"{path}: {failure.Message}");
            return false;
        }

        if (isLastStep)
            await Progress.RecordResultAsync(name, null);
        return true;
    }
}
