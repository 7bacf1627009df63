using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>The source and target entries that have the same name.</summary>
/// <param name="Entry">The source entry, or null if the name exists only in the target.</param>
/// <param name="Target">The target directory, or null if a dry run did not create it.</param>
/// <param name="Name">The name in the target.</param>
internal sealed record SyncPair(
    SyncOptions Options,
    ISyncSource Source,
    SyncEntry? Entry,
    ISyncDirectory? Target,
    SyncEntry? Existing,
    string Name
)
{
    private const uint PublicBits = Modes.GroupAndOthersRead | Modes.GroupExecute | Modes.OthersExecute;

    /// <summary>The path below the top of the tree, with a leading slash. Empty for the top itself.</summary>
    public string Relative { get; init; } = "";

    /// <summary>Makes the target directory writable. Must be awaited before changing its entries.</summary>
    public Lazy<Task> Unlock { get; init; } = new(Task.CompletedTask);

    public bool IsTop => Relative.Length == 0;

    /// <summary>Whether the existing entry has to go, because the source has no entry of its kind.</summary>
    public bool IsRemoval => Existing is not null && Existing.IsDirectory != Entry?.IsDirectory;

    public string Path => Target?.PathOf(Name) ?? $"{ParentPath}/{Name}";

    public string SourcePath => Source.PathOf(Entry!.Name);

    /// <summary>The source entry, with the ids that its users have in the target.</summary>
    public SyncEntry Original
    {
        get
        {
            var entry = FindMapped(Existing);
            return Target?.Creator is { } creator
                ? entry with
                {
                    Owner = entry.Owner with { Uid = creator.Uid },
                }
                : entry;
        }
    }

    /// <summary>Whether the target directory is in a bucket, or would be if a dry run had created it.</summary>
    private bool IsInBucket { get; init; }

    /// <summary>Whether the target directory has reserved names, or would if a dry run had created it.</summary>
    private bool HasReservedNames
    {
        get => Target?.HasReservedNames ?? field;
        init;
    }

    private string ParentPath { get; init; } = "";

    private SyncEntry? SourceParent { get; init; }

    /// <summary>Rejects a new entry whose name the target does not allow, also in a dry run.</summary>
    public void RequireValidName()
    {
        if (Existing is not null)
            return;
        if (HasReservedNames && !EntryRoles.OfName(Name).IsListed())
            throw new EosException(Errno.Invalid, $"{Path}: skipped because its name is reserved");
        if (Target is { HasKeysBelow: true, HoldsKeys: false } && Entry!.IsDirectory && !BucketNames.IsValid(Name))
            throw new EosException(Errno.Invalid, $"{Path}: skipped because {BucketNames.Rule}");
    }

    /// <summary>Pairs the entries of two open directories, except for those that are excluded.</summary>
    public List<SyncPair> PairEntries(
        ISyncSource source,
        List<SyncEntry> entries,
        ISyncDirectory? target,
        List<SyncEntry> existing,
        Lazy<Task> unlock
    )
    {
        var holdsKeys = Target?.HasKeysBelow ?? IsInBucket;
        if (holdsKeys && entries.Count == 0)
            entries = [Entry!.ToFolderMarker()];
        var pairs =
            from match in SyncNames.Match(entries, existing, holdsKeys, allowsMarker: holdsKeys && !IsTop)
            let any = match.Entry ?? match.Existing!
            let relative = $"{Relative}/{any.Name}"
            where
                (match.Entry is not null || Options.Deletes) && !Options.Excludes.Matches(relative, any.MayBeDirectory)
            let entry = match.Problem is null
                ? match.Entry
                : any with
                {
                    Failure = new(
                        Errno.Invalid,
                        $"{source.PathOf("").TrimEnd('/')}/{any.Name}: skipped because {match.Problem}"
                    ),
                }
            select new SyncPair(Options, source, entry, target, match.Existing, any.Name)
            {
                Relative = relative,
                ParentPath = Path,
                SourceParent = Entry,
                IsInBucket = holdsKeys,
                HasReservedNames = HasReservedNames && !holdsKeys,
                Unlock = unlock,
            };
        return [.. pairs];
    }

    /// <summary>Returns the properties that the target entry should have.</summary>
    /// <param name="current">The entry that will get them, or null if it is yet to be created.</param>
    /// <param name="mayOpen">Whether an existing directory or private file may become accessible to more users.</param>
    public SyncEntry FindWanted(SyncEntry? current, bool mayOpen = false)
    {
        var entry = FindMapped(current) with { Name = Name };
        var old = Existing is { IsUnfinished: false } && Existing.Kind == entry.Kind ? Existing : null;
        if (entry.HasDefaultOwnership && old is not null)
            entry = (
                entry with
                {
                    Owner = Options.SetsOwner ? entry.Owner : old.Owner,
                    Attributes = old.Attributes,
                }
            ).WithMode(old.Mode | (entry.Mode & PublicBits));
        if (entry is { HasDefaultOwnership: true, IsDirectory: true } && current is not null)
            entry = entry with { Modified = current.Modified };
        if (Target?.Creator is { } creator)
            entry = SyncRule.ForOwner(
                entry,
                current?.Owner ?? creator with { Gid = Target.Team ?? creator.Gid },
                Options.Widens
            );
        if (old is { IsDirectory: true } or { IsPrivate: true } && !Options.Widens && !mayOpen)
            entry = SyncAccess.Limit(entry, old, Options.SetsOwner);
        return Target?.Adapt(entry, old ?? current) ?? entry;
    }

    /// <summary>Checks whether the existing entry gets less access than its source has, for lack of consent.</summary>
    public bool IsHeldBack() => !FindWanted(Existing).HasAccessOf(FindWanted(Existing, mayOpen: true));

    /// <summary>Returns the source entry with the target's ids. Only root's sync is exact in a team.</summary>
    private SyncEntry FindMapped(SyncEntry? current)
    {
        var entry = Options.Owners.Apply(Entry!);
        var team = current is { IsOfTeam: true } ? current.Owner.Gid : Target?.Team;
        return Target?.Creator is not null && team is { } gid
            ? SyncRule.ForTeam(SyncRule.BackToTeam(entry, SourceParent, Existing, gid), gid)
            : entry;
    }

    /// <summary>
    /// Changes properties in an order that never opens the entry to a user who should have no access.
    /// </summary>
    public async Task SetAsync(SyncEntry wanted, SyncEntry current, CancellationToken cancel)
    {
        var narrowed = current.WithMode(current.Mode & (wanted.Mode | ~Modes.GroupAndOthers));
        if (
            current.Kind != LocalKind.Link
            && narrowed.Mode != current.Mode
            && !wanted.HasAccessOf(current.WithMode(wanted.Mode))
        )
        {
            await Target!.SetAsync(narrowed, current, cancel);
            current = narrowed;
        }

        await Target!.SetAsync(wanted, current, cancel);
    }

    /// <summary>Sets the properties of a new entry, or of a directory whose entries have changed.</summary>
    public async Task FinishAsync(CancellationToken cancel)
    {
        var current = await DescribeAsync(cancel);
        await SetAsync(FindWanted(current), current, cancel);
    }

    public async Task<SyncEntry> DescribeAsync(CancellationToken cancel) =>
        await Target!.DescribeAsync(Name, cancel)
        ?? throw new EosException(Errno.NoEntry, $"{Path}: was removed during the sync");
}
