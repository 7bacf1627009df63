using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Pairs the source entry and the local entry of one name.</summary>
/// <param name="Target">The local directory.</param>
/// <param name="Wanted">The source entry, or null if there is none.</param>
/// <param name="Existing">The local entry, or null if there is none.</param>
internal sealed record MirrorJob(TreeName Source, DirectoryId Target, TreeEntry? Wanted, TreeEntry? Existing)
{
    public TreeName At => new(Target, Source.Name);

    /// <summary>Whether the name is missing at one site, refers to something else, or has lost its data.</summary>
    public bool Differs => !HasSameKey || Existing is { IsLost: true };

    /// <summary>The free name under which the source keeps the existing file as an earlier version, or null.</summary>
    public TreeName? Retired { get; init; }

    public bool HasSameKey => Wanted?.Key == Existing?.Key;

    /// <summary>Sets <see cref="Retired"/>, so that a version stays readable while it is replaced.</summary>
    public static List<MirrorJob> WithRetirements(List<MirrorJob> jobs)
    {
        var versions = jobs.Where(job => job is { IsHistory: true, Existing: null, Wanted: not null })
            .ToLookup(job => (job.Target, job.Wanted!.Key, EntryRoles.VisibleName(job.Source.Name)));
        return jobs.ConvertAll(job =>
            job is { IsHistory: false, HasSameKey: false, Existing: { IsDirectory: false, IsLost: false } old }
            && versions[(job.Target, old.Key, EntryRoles.VisibleName(old.Name))].FirstOrDefault() is { } version
                ? job with
                {
                    Retired = version.At,
                }
                : job
        );
    }

    /// <summary>Whether the name is that of an earlier S3 version or a delete marker.</summary>
    public bool IsHistory => EntryRoles.OfName(Source.Name).IsObjectHistory();
}

/// <summary>Creates and updates a mirror's files. Obstructing entries are moved aside, never deleted.</summary>
internal sealed record MirrorFiles(
    TreeDependencies Dependencies,
    MirrorSource Source,
    MirrorProgress Progress,
    MirrorAccounts Accounts,
    MirrorTransfers Transfers,
    KeptEntries Kept
)
{
    /// <summary>Locks that serialize the creation of one file's hard links.</summary>
    private readonly SemaphoreSlim[] _linkLocks = [.. Enumerable.Range(0, 64).Select(_ => new SemaphoreSlim(1))];

    /// <summary>In a failback, what the other site never got. Null if that is unknown, so anything may be.</summary>
    public UnsentChanges? Unsent { get; init; }

    /// <summary>Whether the first walk runs, and one of the sites has taken over from the other.</summary>
    private bool IsFailback => Progress.IsReconciling && Progress.Status.PeerTerm > 0;

    /// <summary>Reads source entries, replacing ids that clash here and narrowing conflicting permissions.</summary>
    public async Task<FeedProtocol.Described> DescribeSourceAsync(
        ImmutableArray<TreeName> names,
        bool isListing,
        CancellationToken cancel
    )
    {
        var described = await Source.DescribeAsync(names, isListing, cancel);
        var ids = Accounts.Ids;
        return described with
        {
            Entries =
            [
                .. described.Entries.Select(one =>
                    one.Entry is { } entry
                        ? new(Kept.Properties.Narrow(ids.Translate(entry.WithExplicitVersion())))
                        : one
                ),
            ],
        };
    }

    /// <summary>Checks whether a file that seems equal to its source has no readable replica.</summary>
    public async Task<bool> IsUnreadableAsync(MirrorJob job, CancellationToken cancel) =>
        job is { Existing: { IsDirectory: false, IsLost: false, Size: > 0 }, HasSameKey: true }
        && !await IsReadableAsync(job.At, cancel);

    /// <summary>Checks, in a failback, whether a directory may have properties that the source never got.</summary>
    public bool MayBeUnsent(DirectoryId directory) => IsFailback && Unsent?.IncludesSelf(directory) != false;

    /// <summary>
    /// Reports a conflict if a failback is about to undo a change such as a <c>chmod</c>. If the unsent changes are
    /// unknown, only permissions that would be widened count.
    /// </summary>
    /// <returns>The properties that the entry is to get.</returns>
    public async Task<TreeEntry> KeepUnsentPropertiesAsync(MirrorJob job, CancellationToken cancel)
    {
        var wanted = Kept.Properties.Narrow(job.Wanted!);
        if (!IsFailback || job is not { HasSameKey: true, IsHistory: false, Existing: { } old })
            return wanted;

        // A directory's time changes with its entries, which are compared separately.
        if (old.IsDirectory)
            old = old with { Properties = old.Properties with { Modified = wanted.Properties.Modified } };
        var isConflict = Unsent is null
            ? !PropertyConflicts.Narrow(wanted, old).HasPropertiesOf(wanted)
            : Unsent.Includes(job.Target, old) && !old.HasPropertiesOf(wanted);
        if (!isConflict)
            return wanted;

        Kept.RecordChange();
        await Kept.Properties.AddAsync(job.At, old, Kept.Conflicts, cancel);
        return Kept.Properties.Narrow(wanted);
    }

    /// <summary>Moves a job's existing entry aside.</summary>
    /// <param name="at">Where the entry is now: at the job's name, or at a staged one.</param>
    public async Task SetAsideAsync(MirrorJob job, TreeName at, bool isWalk, CancellationToken cancel)
    {
        var entry = job.Existing!;
        if (await KeepVersionAsync(job, at, isWalk, cancel))
            return;

        var aside = IsConflict(job, isWalk) ? Kept.Conflicts : Kept.Replaced;
        Kept.RecordChange();
        if (!entry.IsDirectory && job.Wanted is not { IsDirectory: false })
            await Dependencies.RunAsync(steps => steps.Aside.SetVersionsAsideAsync(job.At, entry.Key, aside), cancel);
        await Dependencies.RunAsync(steps => steps.Aside.SetAsideAsync(at, entry, aside, job.HasSameKey), cancel);
    }

    /// <summary>Restores the set-aside entry with the given key. Returns null if there is none.</summary>
    public async Task<TreeEntry?> RestoreSetAsideAsync(string key, TreeName to, CancellationToken cancel)
    {
        var entry = await Dependencies.RunAsync(steps => steps.Aside.RestoreSetAsideAsync(Kept.Both, key, to), cancel);
        if (entry is not null)
            Kept.RecordChange();
        return entry;
    }

    /// <param name="isWalk">Whether a hard link with no local target is deferred until after the walk.</param>
    /// <returns>False if the file waits for its download.</returns>
    public async Task<bool> ApplyAsync(MirrorJob job, bool isWalk, CancellationToken cancel)
    {
        var wanted = job.Wanted!;
        if (!wanted.IsShared)
            return await PlaceAsync(job, isWalk, cancel);

        var turn = _linkLocks[wanted.Key.Sum(letter => letter) % _linkLocks.Length];
        await turn.WaitAsync(cancel);
        try
        {
            if (await TryLinkAsync(job, isWalk, cancel) is { } linked)
                job = job with { Existing = linked };
            if (job.Differs && wanted.IsAway && isWalk && Progress.CanRecordMoreFailures)
                throw new EosException(Errno.TryAgain, "the target of the hard link has not been copied yet");

            if (!await PlaceAsync(job, isWalk, cancel))
                return false;
            if (!wanted.IsAway)
                await Dependencies.RunAsync(steps => steps.MoveHomeAsync(job.At), cancel);
            await Progress.RecordLinkAsync(wanted.Key, job.At);
            return true;
        }
        finally
        {
            turn.Release();
        }
    }

    /// <summary>Asks the disks for a local file's data, which may be gone although no read has noticed it.</summary>
    private async Task<bool> IsReadableAsync(TreeName at, CancellationToken cancel)
    {
        var client = Dependencies.Client.WithoutWorkflows();
        if (
            await client.InfoAsync(MirrorTransfers.PathOf(at), cancel)
            is not FileInformation { File.Content: { NeedsNoPlace: false } content } file
        )
            return true;
        try
        {
            var replicas = await client.CheckReplicasAsync(file, cancel);
            return replicas.Count(one => one.Problem is null && (one.IsStripe || one.Size == content.Size))
                >= content.Layout.Needed;
        }
        catch (EosException unreadable) when (unreadable.Why == Errno.InputOutput)
        {
            return false;
        }
    }

    /// <summary>
    /// Checks whether the existing entry may be the only copy. Outside a failback, that is true of an S3 version from
    /// the time before mirrors copied those.
    /// </summary>
    private bool IsConflict(MirrorJob job, bool isWalk) =>
        !job.HasSameKey
        && (
            Progress.IsReconciling
                ? Unsent?.Includes(job.Target, job.Existing!) != false
                : isWalk && job.IsHistory && job.Existing!.IsOriginal
        );

    /// <summary>Keeps an object as an earlier version, if the source does or does not tell.</summary>
    private async Task<bool> KeepVersionAsync(MirrorJob job, TreeName at, bool isWalk, CancellationToken cancel)
    {
        if (job.Retired is { } version)
            return await Dependencies.RunAsync(steps => steps.MoveAsync(at, version), cancel);
        return !Source.HasHistory
            && !job.HasSameKey
            && job.Existing!.Properties.Attributes.ContainsKey(ObjectAttributes.Versioned)
            && !IsConflict(job, isWalk)
            && await Dependencies.RunAsync(steps => steps.KeepVersionAsync(at), cancel);
    }

    /// <summary>Puts a file in place. An existing file stays until its replacement is complete.</summary>
    /// <returns>False if the file waits for its download.</returns>
    private async Task<bool> PlaceAsync(MirrorJob job, bool isWalk, CancellationToken cancel)
    {
        var wanted = await KeepUnsentPropertiesAsync(job, cancel);
        job = job with { Wanted = wanted };
        if (!job.Differs)
        {
            await CopyPropertiesAsync(job.At, job.Existing, wanted, cancel);
            return true;
        }

        var isStaged = job.Existing is not null || !EntryRoles.OfName(wanted.Name).IsListed();
        var at = isStaged ? Transfers.NewStagedName(job.Target) : job.At;
        if (await RestoreSetAsideAsync(wanted.Key, at, cancel) is { } restored)
        {
            wanted = await KeepUnsentPropertiesAsync(job with { Existing = restored }, cancel);
            await CopyPropertiesAsync(at, restored, wanted, cancel);
            await Dependencies.RunAsync(
                steps => steps.Aside.RestoreVersionsAsync(Kept.Both, wanted.Key, job.At),
                cancel
            );
        }
        else if (wanted.Size == 0)
            await CopyPropertiesAsync(at, null, wanted, cancel);
        else if (RunsInBackground(job, isWalk))
            return await PlaceFromBackgroundAsync(job, isWalk, cancel);
        else
            await Transfers.DownloadAsync(job, at, cancel);

        if (isStaged)
            await PublishAsync(job, at, isWalk, cancel);
        return true;
    }

    /// <summary>A walk downloads a file itself if no slot is free, or if a verification waits for the repair.</summary>
    private bool RunsInBackground(MirrorJob job, bool isWalk) =>
        Transfers.IsLarge(job.Wanted!)
        && (
            Transfers.Has(job.Source)
            || (
                (Progress.CanRecordMoreFailures || Progress.IsWaiting(job.Source))
                && (!isWalk || (Transfers.HasFreeSlot && job.Existing is not { IsLost: true }))
            )
        );

    /// <summary>Publishes a finished download, even of an earlier state, so that a busy file makes progress.</summary>
    private async Task<bool> PlaceFromBackgroundAsync(MirrorJob job, bool isWalk, CancellationToken cancel)
    {
        if (await Transfers.TakeOrStartAsync(job, cancel) is not { } transfer)
            return false;
        var isCurrent = transfer.Entry.Key == job.Wanted!.Key;
        if (isCurrent)
            await CopyPropertiesAsync(transfer.At, transfer.Entry, job.Wanted, cancel);
        await PublishAsync(job, transfer.At, isWalk, cancel);
        if (!isCurrent)
            Progress.RecordEarlierState(job.Source, transfer.StartedAt);
        return isCurrent;
    }

    private async Task CopyPropertiesAsync(TreeName at, TreeEntry? placed, TreeEntry wanted, CancellationToken cancel)
    {
        if (placed?.HasPropertiesOf(wanted) != true)
            await Dependencies.RunAsync(steps => steps.CopyAsync(at.Directory, wanted with { Name = at.Name }), cancel);
    }

    private async Task PublishAsync(MirrorJob job, TreeName staged, bool isWalk, CancellationToken cancel)
    {
        if (job.Existing is not null && await KeepVersionAsync(job, job.At, isWalk, cancel))
            job = job with { Existing = null };
        await Dependencies.RunAsync(
            steps => job.Existing is null ? steps.MoveAsync(staged, job.At) : steps.ExchangeAsync(staged, job.At.Name),
            cancel
        );
        if (job.Existing is not null)
            await SetAsideAsync(job, staged, isWalk, CancellationToken.None);
    }

    /// <summary>
    /// Hard-links the name to a local copy of its file. Even a name with the right contents may need this: a walk that
    /// finds a new link before it sees that the file is shared downloads a second copy.
    /// </summary>
    /// <returns>Null if no other local name of the file is known, or the link already exists.</returns>
    private async Task<TreeEntry?> TryLinkAsync(MirrorJob job, bool isWalk, CancellationToken cancel)
    {
        var key = job.Wanted!.Key;
        if (await Progress.FindLinkAsync(key) is not { } other)
            return null;
        if (!EntryRoles.OfName(job.At.Name).IsListed() || !EntryRoles.OfName(other.Name).IsListed())
            return null;
        var described = await Dependencies.RunAsync(steps => steps.Describer.DescribeAsync(default, [other]), cancel);
        if (described.Entries[0].Entry is not { IsLost: false } file || file.Key != key || file.Id == job.Existing?.Id)
            return null;

        if (job.Existing is not null)
            await SetAsideAsync(job, job.At, isWalk, cancel);

        // A link that root has created would open a file in a closed directory.
        var creator = job.Wanted.LinkedBy is "" ? $"{Claim.Nobody.Uid}:{Claim.Nobody.Gid}" : job.Wanted.LinkedBy;
        await Dependencies.Client.AskAsync<Done>(
            head => new MountProtocol.MakeHardLink(head, MirrorTransfers.PathOf(other), MirrorTransfers.PathOf(job.At))
            {
                Creator = creator,
            },
            cancel
        );
        return file;
    }
}
