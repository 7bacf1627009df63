using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Implements <c>recycle restore KEY</c>, which moves a file or tree back to its original path.</summary>
/// <param name="force">Whether to rename an entry that now has that path, instead of failing with EEXIST.</param>
/// <param name="parents">Whether to create missing parent directories, instead of failing with ENOENT.</param>
/// <param name="versions">Whether to restore a file's versions too.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RecycleRestoreOperation(
    Administer request,
    RecycleKey key,
    bool force,
    bool parents,
    bool versions,
    VirtualIdentity who,
    OperationFacts facts
) : RecycleOperation(request.Head, who, facts)
{
    /// <summary>The max number of warnings about entries of a tree that remain in the bin.</summary>
    private const int MaxWarnings = 100;

    private static readonly uint TeamReadsMode = Modes.Parse("750");

    private readonly List<string> _lines = [];
    private string? _restored;
    private string _warning = "";

    /// <summary>The bin that stores the requested entry, or empty if an earlier attempt has restored it.</summary>
    private string _bin = "";

    /// <summary>The contents of the requested directory, from the check of the quota until their restore.</summary>
    private FoundItems? _contents;
    private RemovedTreeFinder? _finder;

    private RestoreConflicts Conflicts =>
        field ??= new(request.Head, Conflict, _lines, Who, Facts, Context) { RefusesNewReaders = RefusesNewReaders };

    private bool RefusesNewReaders => request.Options.GetValueOrDefault("new-readers") == "refuse";

    private NameConflict Conflict =>
        request.Options.ContainsKey("replace") ? NameConflict.Replace
        : request.Options.ContainsKey(RestoreItem.KeepBothOption) ? NameConflict.KeepBoth
        : force ? NameConflict.RenameExisting
        : NameConflict.Fail;

    private NewReaders Readers => new(request.Head, Caller, Facts, Context);

    private bool IsPreview => request.Noun == "preview";

    internal override string? RealNameOf(string text) => text.Length > 0 ? _restored : null;

    private sealed record Recycled(
        DirectoryId Folder,
        DirectoryEntry Entry,
        Owner Owner,
        ImmutableSortedDictionary<string, string> Attributes
    )
    {
        public string Trace => Attributes.GetValueOrDefault(RecycleNames.TraceKey, "{}");
    }

    protected override async Task<IFinal> RunAsync()
    {
        var restored = await RestoreAsync(key, versions);
        return restored is Done ? new Report(Op, [], [.. _lines]) { Warning = _warning } : restored;
    }

    /// <param name="isPermitted">Whether these are the versions of a file that the caller may restore.</param>
    private async Task<IFinal> RestoreAsync(RecycleKey wanted, bool withVersions, bool isPermitted = false)
    {
        var place = await FindPathAsync(wanted);
        if (!HasIndexes)
            return Refuse(Errno.NotSupported, "this instance has no indexes, so entries cannot be found by id");
        var isInBin = !WayInBin(place).IsEmpty;
        if (place is not null && !isInBin && wanted == key && !IsPreview && await ResumeAsync(place) is { } resumed)
            return resumed;
        if (!isInBin || await FindRecycledAsync(place!) is not { } recycled)
            return Refuse(Errno.NoEntry, $"{wanted}: there is no such key in the recycle bin");

        var text = recycled.Attributes.GetValueOrDefault(RecycleNames.PathKey)
            ?? RecycleNames.Parse(recycled.Entry.Name)?.Path
            ?? "";
        var bin = place!.Names[Bin.Names.Length];
        if (wanted == key)
            _bin = bin;
        var origin = await LocateAsync(bin, text, recycled);
        if (!isPermitted && !await MayRestoreAsync(bin, origin))
            return Refuse(Errno.NotPermitted, $"{wanted}: not permitted to restore this entry");

        var (path, bad) = await ParseAsync(text);
        if (bad is not null)
            return bad;
        path = Conflicts.Follow(path);
        if (wanted == key && await CheckQuotaAsync(path, recycled) is { } exceeded)
            return exceeded;
        if (IsPreview)
        {
            var (readers, _) = await Readers.FindForRestoreAsync(place, path, recycled.Trace);
            return await Conflicts.PreviewAsync(path, recycled.Folder, recycled.Entry, readers);
        }

        var keepsReaders = wanted == key && RefusesNewReaders;
        if (keepsReaders && await Readers.CheckRestoreAsync(place, path, recycled.Trace) is { } widens)
            return widens;
        var (home, end) = await FindTargetDirectoryAsync(path, recycled, origin);
        if (end is not null)
            return end;
        var original = path;
        (path, end) = await Conflicts.FindFreePathAsync(path, home, recycled.Folder, recycled.Entry, wanted == key);
        if (end is not null)
            return end;
        var link = recycled.Attributes.GetValueOrDefault(RecycleNames.VersionKey, "");
        if (withVersions && RecycleKey.Parse(link) is { } versionsKey)
        {
            var brought = await RestoreAsync(
                versionsKey,
                withVersions: false,
                isPermitted: recycled.Entry is FileEntry
            );
            if (brought is Refused { Why: not Errno.NoEntry }) // An earlier attempt may have restored them.
                return brought;
        }

        var bucket = await GetCachedDirectoryAsync(path.Parent) is ({ } parent, null) ? BucketRulesOf(parent) : null;
        var order = new MoveOrder(path, recycled.Folder, recycled.Entry.Name, home, path.Name, Overwrite: false)
        {
            Displaces = bucket is null ? null : new(null, null) { Bucket = bucket },
        };
        // Use the request's own operation id, so that the target directory recognizes a retry.
        var moved =
            wanted == key
                ? await MoveEntryAsync(order, Call with { Caller = Caller.Root })
                : await AsKeeperAsync(call => MoveEntryAsync(order, call));
        if (moved is not Done)
            return moved;

        var finished = await FinishAsync(path, home, recycled, isAsked: wanted == key);
        if (path.Role.IsFileHistory() && path.Name != original.Name)
            await Conflicts.MergeVersionsAsync(home, path, original);
        return finished;
    }

    /// <summary>Returns the entry at a path in the bin, or null if there is none.</summary>
    private async Task<Recycled?> FindRecycledAsync(EosPath place)
    {
        var (folder, _) = await BinClient.ReadDirectoryAsync(place.Parent);
        if (folder is null)
            return null;
        var reply = await AskAsync(Lookup(folder.Directory, place.Name));
        switch ((reply as DirectoryProtocol.Found)?.Entry)
        {
            case FileEntry file:
                return new Recycled(folder.Directory, file, file.File.Owner, file.File.Attributes);
            case ChildEntry tree:
                Learn(folder.Directory, tree);
                var self = (await AskAsync(Lookup(tree.Id, "")) as DirectoryProtocol.Found)?.Self ?? tree.Seed;
                return new Recycled(folder.Directory, tree, self.Owner, self.Attributes);
            default:
                return null;
        }
    }

    /// <summary>
    /// Completes an earlier attempt that has moved the entry out of the bin. Returns null if there was none.
    /// </summary>
    private async Task<IFinal?> ResumeAsync(EosPath path)
    {
        var ((_, found), end) = await LookUpInParentAsync(path, Op);
        if (end is not null || await FindRecycledAsync(path) is not { } restored)
            return null;

        await AdoptVersionsAsync(path, found.Directory, restored);

        // The restore of a tree's contents may have been interrupted.
        var isUnfinished =
            restored.Attributes.ContainsKey(RecycleNames.EmptiedKey)
            && (
                RecycleBin.IsOwn(Who, restored.Owner)
                || (
                    await GetCachedDirectoryAsync(path) is ({ } directory, null)
                    && Facts.AuthorizeWithoutPath(Caller, EntryAction.Create, directory.Record) is null
                )
            );
        return found.Earlier is DirectoryProtocol.Done || isUnfinished
            ? await FinishAsync(path, found.Directory, restored, isAsked: true)
            : null;
    }

    /// <summary>Gives a file its versions if an interrupted replacement has left them under another name.</summary>
    private async Task AdoptVersionsAsync(EosPath path, DirectoryId home, Recycled file)
    {
        var link = file.Attributes.GetValueOrDefault(RecycleNames.VersionKey, "");
        if (RecycleKey.Parse(link) is not { } versionsKey || await FindPathAsync(versionsKey) is not { } left)
            return;

        var wanted = path.Parent.Child(HiddenNames.VersionsOf(path.Name));
        if (left.Name != wanted.Name && left.Parent.Names.SequenceEqual(path.Parent.Names))
            await Conflicts.MergeVersionsAsync(home, left, wanted);
    }

    /// <summary>Completes a restore by removing the bin's attributes from the entry.</summary>
    /// <param name="isAsked">Whether this is the requested entry, rather than one of its parents or children.</param>
    private async Task<IFinal> FinishAsync(EosPath path, DirectoryId home, Recycled restored, bool isAsked)
    {
        var from = RestoreConflicts.OriginalOf(path, restored.Attributes.GetValueOrDefault(RecycleNames.PathKey));
        if (isAsked && from.Name != path.Name && !path.Role.IsFileHistory())
        {
            (path, var failed) = await Conflicts.CompleteAsync(path, from, restored.Entry);
            if (failed is not null)
                return failed;
        }

        var hasContents = isAsked && restored.Attributes.ContainsKey(RecycleNames.EmptiedKey);
        if (hasContents && await RestoreContentsAsync(from, restored.Trace) is { } stopped)
            return Refuse(stopped.Why, $"{stopped.Text}; {path} is restored in part: restore {key} again for the rest");

        var (directory, name) = restored.Entry is ChildEntry tree ? (tree.Id, "") : (home, path.Name);
        var original = restored.Attributes.GetValueOrDefault(RecycleNames.EmptiedKey);
        if (restored.Entry is ChildEntry && ulong.TryParse(original, out var id))
            await ResumeSharesAsync(path, new(IsFile: false, id), new(IsFile: false, directory.Value));

        string[] marks =
        [
            RecycleNames.PathKey,
            RecycleNames.TraceKey,
            RecycleNames.VersionKey,
            RecycleNames.EmptiedKey,
        ];
        if (marks.Where(restored.Attributes.ContainsKey).ToImmutableArray() is { IsEmpty: false } set)
            await AsKeeperAsync(call =>
                AskAsync(new DirectoryProtocol.SetAttributes(directory, call, name, NoOptions, set, OnlyNew: false))
            );
        if (isAsked || (path.Role.IsFileHistory() && !Conflicts.HasRenamed))
            _lines.Add($"success: restored path={path}");
        if (isAsked)
            (_restored, _warning) = ($"{path}", await Readers.WarnOfRestoreAsync(path, restored.Trace));
        return new Done(Op);
    }

    /// <summary>Passes the shares of a directory that was removed entry by entry to its restored copy.</summary>
    private async Task ResumeSharesAsync(EosPath path, SharedEntry removed, SharedEntry copy)
    {
        if (!SharesIn(Facts.Instance()).Any() || !(await ShareLocations.ReadAsync(Context, removed)).IsEmpty)
            return;

        var change = new InstanceProtocol.Change(Facts.NewOp(), instance =>
            SharesIn(instance)
                .Select(share => share with { Entry = copy })
                .Aggregate(Revision.None, (all, share) => all.And(ShareTable.Section, share.Id, share.Write()))
        );
        if (await Context.AskInstanceAsync(change) is not InstanceProtocol.Changed)
            _lines.Add($"warning: the shares of {path} may not have resumed; check 'eos share ls'");

        IEnumerable<Share> SharesIn(InstanceState instance) => ShareTable.Of(instance).OfEntry(removed);
    }

    private Task<Refused?> CheckQuotaAsync(EosPath path, Recycled entry) =>
        entry.Attributes.ContainsKey(RecycleNames.EmptiedKey)
            ? ReadContentsAsync(path, entry.Trace)
            : new RestoreQuota(request.Head, Who, Facts, Context).CheckAsync(path, [entry.Entry], versions);

    /// <summary>Sets <see cref="_contents"/>. Returns an error if they can't be read or exceed the quota.</summary>
    private async Task<Refused?> ReadContentsAsync(EosPath directory, string trace)
    {
        _finder ??= new RemovedTreeFinder(_bin, directory, trace, Facts, Context);
        var (listing, end) = await _finder.FindContentsAsync();
        if (end is Refused unread)
            return unread with { Op = Op };

        _contents = listing;
        var entries = listing.Items.Select(item => item.Entry);
        return await new RestoreQuota(request.Head, Who, Facts, Context).CheckAsync(directory, entries, true);
    }

    /// <returns>The error that has stopped the restore, or null.</returns>
    private async Task<Refused?> RestoreContentsAsync(EosPath directory, string trace)
    {
        for (var isCut = true; isCut; )
        {
            if (_contents is null && await ReadContentsAsync(directory, trace) is { } stopped)
                return stopped;

            var listing = _contents!;
            _contents = null;
            isCut = false;
            foreach (var item in listing.Items)
            {
                if (await RestoreAsync(item.Key, withVersions: true) is not Refused refused)
                    isCut = listing.IsTruncated;
                else if (_lines.Count < MaxWarnings)
                    _lines.Add($"warning: {item.Key} stays in the recycle bin: {refused.Text}");
            }
        }

        return null;
    }

    /// <summary>
    /// Restores missing parent directories from the bin. Any that are not in the bin are created with access only for
    /// the entry's owner, unless they are <see cref="OpenParents"/>. A team that could list them still can.
    /// </summary>
    private async Task<IFinal?> MakeParentsAsync(EosPath target, Recycled entry, BinEntry origin)
    {
        var parent = target.Parent;
        var mode = origin is { Bin.Kind: BinKind.Team, IsFromAccountDirectory: true } ? TeamReadsMode : RecycleBin.Mode;
        var removed = RecycleBin.TimeOf(entry.Trace) ?? 0;
        var (above, unread) = await new RemovedTreeFinder(_bin, target, entry.Trace, Facts, Context).FindParentsAsync();
        if (unread is Refused cause)
            return cause with { Op = Op };

        foreach (var path in Enumerable.Range(1, parent.Names.Length).Select(parent.Above))
        {
            if ((await ResolveDirectoryIdAsync(path)).End is not Refused { Why: Errno.NoEntry })
                continue;
            if (
                RemovedTree.DirectoryAt(path, removed, above) is { } kept
                && await RestoreAsync(kept.Key, withVersions: false) is Done
            )
                continue;

            var isOpen = parent.Names.Length - path.Names.Length < OpenParents.CountIn(entry.Trace);
            var made = await WithOwnIdAsync(call =>
            {
                var make = new MakeDirectory(HeadOf(call), $"{path}", Parents: true, mode) { IsModeInherited = isOpen };
                return new MakeDirectoryOperation(make, Who, Facts) { WaitsForChild = true }.RunAsync(Context);
            });
            if (made is Refused refused)
                return refused with { Op = Op };
            if (Who.IsRoot && await ResolveDirectoryIdAsync(path) is ({ } place, null))
                await ChangeWithOwnIdAsync(call => new DirectoryProtocol.ChangeOwner(
                    place.Directory,
                    call,
                    "",
                    entry.Owner.Uid,
                    isOpen && origin is { Bin.IsOfTeam: true } ? null : entry.Owner.Gid
                ));
        }

        return null;
    }

    private Task<BinEntry> LocateAsync(string bin, string path, Recycled entry) =>
        Locator.LocateAsync(
            new(
                AccountBin.Parse(bin),
                path,
                entry.Owner,
                entry.Entry is ChildEntry,
                RecycleBin.TimeOf(entry.Trace) ?? Facts.Now.Seconds,
                RecycleBin.RemoverOf(entry.Trace)
            )
        );

    /// <summary>In a project's bin, users may restore their own entries, and its permissions govern the rest.</summary>
    private async Task<bool> MayRestoreAsync(string bin, BinEntry entry)
    {
        if (Who.IsRoot || !bin.StartsWith("rid:", StringComparison.Ordinal))
            return RecycleAccess.MayRestore(Caller, AccountTable.Of(Facts.Instance()), entry)
                || await MayUndoAsRecipientAsync(entry);
        if (Caller.IsAdmin || RecycleBin.IsOwn(Who, entry.Owner))
            return true;
        var (project, _) = await BinClient.ReadDirectoryAsync(Bin.Child(bin));
        return project is not null && Facts.AuthorizeWithoutPath(Caller, EntryAction.List, project.Self) is null;
    }

    /// <summary>Returns the directory into which the entry is restored.</summary>
    private async Task<Result<DirectoryId>> FindTargetDirectoryAsync(EosPath path, Recycled entry, BinEntry origin)
    {
        var (home, end) = await GetCachedDirectoryAsync(path.Parent);
        if (end is Refused { Why: Errno.NoEntry } && parents)
        {
            if (await MakeParentsAsync(path, entry, origin) is { } failed)
                return new(failed);
            (home, end) = await GetCachedDirectoryAsync(path.Parent);
        }
        if (end is not null)
            return new(end);
        var isTree = entry.Entry is ChildEntry && !path.Role.IsFileHistory();
        var action = isTree ? EntryAction.WriteTree : EntryAction.Create;
        if (Authorize(action, home.Path.Child(path.Name), home.Record) is { } denied)
            return Refuse(denied, path);
        return home.Directory;
    }
}
