using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Operations;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Pairs the source entry and the local entry of one name.</summary>
/// <param name="Target">The local directory.</param>
/// <param name="Wanted">The source entry, or null if there is none.</param>
/// <param name="Existing">The local entry, or null if there is none.</param>
internal sealed record MirrorJob(TreeName Source, DirectoryId Target, TreeEntry? Wanted, TreeEntry? Existing)
{
    public TreeName At => new(Target, Source.Name);

    /// <summary>Whether the name is missing at one site or refers to different contents or directories.</summary>
    public bool Differs => Wanted?.Key != Existing?.Key;
}

/// <summary>Creates and updates a mirror's files. Obstructing entries are moved aside, never deleted.</summary>
/// <param name="Replaced">The directory for entries that are kept for some days.</param>
/// <param name="Conflicts">The directory for entries kept until an administrator removes them.</param>
internal sealed record MirrorFiles(
    TreeDependencies Dependencies,
    MirrorSource Source,
    MirrorProgress Progress,
    DirectoryId Replaced,
    DirectoryId Conflicts
)
{
    private readonly OpSource _ops = OpSource.Fresh();

    /// <summary>Locks that serialize the creation of one file's hard links.</summary>
    private readonly SemaphoreSlim[] _linkLocks = [.. Enumerable.Range(0, 64).Select(_ => new SemaphoreSlim(1))];

    public async Task SetAsideAsync(TreeName at, TreeEntry entry, CancellationToken cancel, bool isDuplicate = false)
    {
        if (await KeepVersionAsync(at, entry, cancel))
            return;

        var isConflict = Progress.IsReconciling && !isDuplicate;
        await Dependencies.RunAsync(
            async steps =>
                await steps.SetAsideAsync(
                    at,
                    entry,
                    isConflict ? Conflicts : Replaced,
                    await steps.PathOfAsync(at with { Name = entry.Name })
                ),
            cancel
        );
        Progress.Change(status => status with { Conflicts = status.Conflicts + (isConflict ? 1ul : 0) });
    }

    /// <summary>Restores the set-aside entry with the given key. Returns null if there is none.</summary>
    public Task<TreeEntry?> RestoreSetAsideAsync(string key, TreeName to, CancellationToken cancel) =>
        Dependencies.RunAsync(
            steps => steps.RestoreSetAsideAsync(Progress.IsReconciling ? [Replaced, Conflicts] : [Replaced], key, to),
            cancel
        );

    /// <param name="mayWait">Whether a hard link with no local target is deferred until after the walk.</param>
    public async Task ApplyAsync(MirrorJob job, bool mayWait, CancellationToken cancel)
    {
        var wanted = job.Wanted!;
        if (!wanted.IsShared)
        {
            await PlaceAsync(job, cancel);
            return;
        }

        var turn = _linkLocks[wanted.Key.Sum(letter => letter) % _linkLocks.Length];
        await turn.WaitAsync(cancel);
        try
        {
            if (await TryLinkAsync(job, cancel) is { } linked)
                job = job with { Existing = linked };
            if (job.Differs && wanted.IsAway && mayWait && Progress.CanRecordMoreFailures)
                throw new EosException(Errno.TryAgain, "the target of the hard link has not been copied yet");

            await PlaceAsync(job, cancel);
            if (!wanted.IsAway)
                await Dependencies.RunAsync(steps => steps.MoveHomeAsync(job.At), cancel);
            await Progress.RecordLinkAsync(wanted.Key, job.At);
        }
        finally
        {
            turn.Release();
        }
    }

    private static string PathOf(TreeName name) => $"cid:{name.Directory.Value}/{name.Name}";

    /// <summary>Keeps a versioned object as an old version, except in a failback, where it is a conflict.</summary>
    private async Task<bool> KeepVersionAsync(TreeName at, TreeEntry entry, CancellationToken cancel) =>
        entry.Properties.Attributes.ContainsKey(ObjectAttributes.Versioned)
        && !Progress.IsReconciling
        && await Dependencies.RunAsync(steps => steps.KeepVersionAsync(at), cancel);

    /// <summary>Puts a file in place. An existing file stays until its replacement is complete.</summary>
    private async Task PlaceAsync(MirrorJob job, CancellationToken cancel)
    {
        var (wanted, placed) = (job.Wanted!, job.Existing);
        var isStaged = job.Differs && (placed is not null || !EntryRoles.OfName(wanted.Name).IsListed());
        var at = isStaged
            ? job.At with
            {
                Name = HiddenNames.PartsOf("mirror", MirrorKeys.Digest($"{_ops.Next()}")),
            }
            : job.At;
        if (job.Differs)
            placed = await RestoreSetAsideAsync(wanted.Key, at, cancel)
                ?? (wanted.Size > 0 ? await DownloadAsync(job, at, cancel) : null);
        if (placed?.HasPropertiesOf(wanted) != true)
            await Dependencies.RunAsync(steps => steps.CopyAsync(job.Target, wanted with { Name = at.Name }), cancel);
        if (!isStaged)
            return;

        if (job.Existing is not null && await KeepVersionAsync(job.At, job.Existing, cancel))
            job = job with { Existing = null };
        await Dependencies.RunAsync(
            steps => job.Existing is null ? steps.MoveAsync(at, job.At) : steps.ExchangeAsync(at, wanted.Name),
            cancel
        );
        if (job.Existing is { } old)
            await SetAsideAsync(at, old, CancellationToken.None);
    }

    private async Task<TreeEntry> DownloadAsync(MirrorJob job, TreeName to, CancellationToken cancel)
    {
        var wanted = job.Wanted!;
        await using var bytes = await Source.OpenAsync(job.Source.Directory, wanted, cancel);
        var options = new PutOptions(wanted.Size, Overwrite: false)
        {
            Import = wanted.Properties with { Directory = to.Directory },
            Query = NoOptions.Add("eos.workflow", WorkflowNames.None),
        };
        await Dependencies.Client.PutAsync(PathOf(to), bytes, options, cancel: cancel);
        Progress.Change(status => status with { Files = status.Files + 1, Bytes = status.Bytes + wanted.Size });
        return wanted;
    }

    /// <summary>
    /// Hard-links the name to a local copy of its file. Even a name with the right contents may need this: a walk that
    /// finds a new link before it sees that the file is shared downloads a second copy.
    /// </summary>
    /// <returns>Null if no other local name of the file is known, or the link already exists.</returns>
    private async Task<TreeEntry?> TryLinkAsync(MirrorJob job, CancellationToken cancel)
    {
        var key = job.Wanted!.Key;
        if (
            await Progress.FindLinkAsync(key) is not { } other
            || !EntryRoles.OfName(job.At.Name).IsListed()
            || !EntryRoles.OfName(other.Name).IsListed()
            || (await Dependencies.RunAsync(steps => steps.Describer.DescribeAsync(default, [other]), cancel))
                .Entries[0]
                .Entry
                is not { } file
            || file.Key != key
            || file.Id == job.Existing?.Id
        )
            return null;
        if (job.Existing is { } old)
            await SetAsideAsync(job.At, old, cancel, isDuplicate: !job.Differs);
        await Dependencies.Client.AskAsync<Done>(
            head => new MountProtocol.MakeHardLink(head, PathOf(other), PathOf(job.At)),
            cancel
        );
        return file;
    }
}
