using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// `recycle restore KEY`: a file or tree goes back to where it was. What has its name there by now stays, or takes
/// another name.
/// </summary>
/// <param name="force">What is there is renamed; else EEXIST.</param>
/// <param name="parents">Directories that are missing are made; else ENOENT.</param>
/// <param name="versions">The versions of a file come with it.</param>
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
    /// <summary>So many entries of a tree that stay in the bin are named.</summary>
    private const int MaxWarnings = 100;

    private readonly List<string> _lines = [];
    private string? _restored;

    internal override string? RealNameOf(string text) => text.Length > 0 ? _restored : null;

    /// <summary>Something in the bin.</summary>
    private sealed record Recycled(
        DirectoryId Folder,
        DirectoryEntry Entry,
        Owner Owner,
        ImmutableSortedDictionary<string, string> Attributes
    );

    protected override async Task<IFinal> RunAsync()
    {
        var restored = await RestoreAsync(key, versions);
        return restored is Done ? new Report(Op, [], [.. _lines]) : restored;
    }

    private async Task<IFinal> RestoreAsync(RecycleKey wanted, bool withVersions)
    {
        var place = await FindPlaceAsync(wanted);
        if (!HasIndexes)
            return Refuse(Errno.NotSupported, "this instance has no indexes, nothing is found by its number");
        var isInBin =
            place is not null && RecycleBin.IsInside(place, Bin) && place.Names.Length == Bin.Names.Length + 6;
        if (place is not null && !isInBin && wanted == key && await IsRestoredAsync(place))
            return new Done(Op);
        if (!isInBin || await FindRecycledAsync(place!) is not { } recycled)
            return Refuse(Errno.NoEntry, $"{wanted}: there is no such key in the recycle bin");
        if (await CheckRightsAsync(wanted, place!, recycled.Owner) is { } refused)
            return refused;

        var text = recycled.Attributes.GetValueOrDefault(RecycleNames.PathKey)
            ?? RecycleNames.Parse(recycled.Entry.Name)?.Path
            ?? "";
        var (path, bad) = await ParseAsync(text);
        if (bad is not null)
            return bad;
        var (home, end) = await FindHomeAsync(path, recycled);
        if (end is not null)
            return end;
        if (await MakeRoomAsync(path, home, force && (wanted == key || path.Role.IsFileHistory())) is { } taken)
            return taken;
        var link = recycled.Attributes.GetValueOrDefault(RecycleNames.VersionKey, "");
        if (withVersions && RecycleKey.Parse(link) is { } versionsKey)
        {
            var brought = await RestoreAsync(versionsKey, withVersions: false);
            if (brought is Refused { Why: not Errno.NoEntry }) // an earlier try may have brought them back
                return brought;
        }

        var bucket = await KnowAsync(path.Parent) is ({ } parent, null) ? RulesOf(parent) : null;
        var order = new MoveOrder(path, recycled.Folder, recycled.Entry.Name, home, path.Name, Overwrite: false)
        {
            Displaces = bucket is null ? null : new(null, null) { Bucket = bucket },
        };
        // the home directory remembers that the request's own operation was done
        var moved =
            wanted == key
                ? await MoveEntryAsync(order, Call with { Caller = Caller.Root })
                : await AsKeeperAsync(call => MoveEntryAsync(order, call));
        if (moved is Done)
            await FinishAsync(path, home, recycled, isAsked: wanted == key);
        return moved;
    }

    /// <summary>Where the indexes say that the number is.</summary>
    private async Task<EosPath?> FindPlaceAsync(RecycleKey wanted)
    {
        var spot = wanted.IsTree
            ? await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(new DirectoryId(wanted.Id)))
            : await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(new FileId(wanted.Id)));
        return spot is { Name.Length: > 0 } named
            ? await AscendAsync(named.Directory, new Stack<string>([named.Name]))
            : null;
    }

    /// <summary>What is at a place in the bin; null: nothing.</summary>
    private async Task<Recycled?> FindRecycledAsync(EosPath place)
    {
        var (folder, _) = await Keeper.LookAsync(place.Parent);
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
    /// What is not in the bin may have been brought back by this very request, whose answer was lost.
    /// </summary>
    private async Task<bool> IsRestoredAsync(EosPath path)
    {
        var ((_, found), end) = await LookAtAsync(path, Op);
        if (end is not null || await FindRecycledAsync(path) is not { } restored)
            return false;

        // The restore of a tree's contents may have been cut short.
        var isUnfinished =
            restored.Attributes.ContainsKey(RecycleNames.EmptiedKey)
            && (Who.IsRoot || RecycleBin.IsOwn(Who, restored.Owner));
        if (found.Earlier is not DirectoryProtocol.Done && !isUnfinished)
            return false;

        await FinishAsync(path, found.Directory, restored, isAsked: true);
        return true;
    }

    /// <summary>It is there: what the bin has written on it goes.</summary>
    /// <param name="isAsked">The request names it, and not something above or below it.</param>
    private async Task FinishAsync(EosPath path, DirectoryId home, Recycled restored, bool isAsked)
    {
        if (isAsked && restored.Attributes.ContainsKey(RecycleNames.EmptiedKey))
            await RestoreContentsAsync(path, restored.Attributes.GetValueOrDefault(RecycleNames.TraceKey, "{}"));

        var (directory, name) = restored.Entry is ChildEntry tree ? (tree.Id, "") : (home, path.Name);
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
        if (isAsked || path.Role.IsFileHistory())
            _lines.Add($"success: restored path={path}");
        _restored = isAsked ? $"{path}" : _restored;
    }

    private async Task RestoreContentsAsync(EosPath directory, string trace)
    {
        for (var isCut = true; isCut; )
        {
            var listing = await ListAsync(item => item.Path.StartsWith($"{directory}/", StringComparison.Ordinal));
            isCut = false;
            foreach (var item in RemovedTree.ContentsOf(trace, listing.Items))
            {
                if (await RestoreAsync(item.Key, withVersions: true) is not Refused refused)
                    isCut = listing.IsCut;
                else if (_lines.Count < MaxWarnings)
                    _lines.Add($"warning: {item.Key} stays in the recycle bin: {refused.Text}");
            }
        }
    }

    private async Task<RecycleListing> ListAsync(Func<RecycleItem, bool> fits)
    {
        var listing = new RecycleListing(_ => true, [], fits, Facts, Context);
        await listing.RunAsync();
        return listing;
    }

    /// <summary>
    /// Missing directories come back from the bin. One that is not there is made for the owner of the entry alone,
    /// because nothing tells who was allowed in.
    /// </summary>
    private async Task<IFinal?> MakeParentsAsync(EosPath parent, Recycled entry)
    {
        var removed = RecycleBin.TimeOf(entry.Attributes.GetValueOrDefault(RecycleNames.TraceKey, "{}")) ?? 0;
        var above = await ListAsync(item =>
            item.Key.IsTree && $"{parent}/".StartsWith($"{item.Path}/", StringComparison.Ordinal)
        );
        foreach (var path in Enumerable.Range(1, parent.Names.Length).Select(parent.Above))
        {
            if ((await ResolveAsync(path)).End is not Refused { Why: Errno.NoEntry })
                continue;
            if (
                RemovedTree.DirectoryAt(path, removed, above.Items) is { } kept
                && await RestoreAsync(kept.Key, withVersions: false) is Done
            )
                continue;

            var made = await WithOwnIdAsync(call =>
                new MakeDirectoryOperation(
                    new MakeDirectory(HeadOf(call), $"{path}", Parents: true, RecycleBin.Mode),
                    Who,
                    Facts
                )
                {
                    WaitsForChild = true,
                }.RunAsync(Context)
            );
            if (made is Refused refused)
                return refused with { Op = Op };
            if (Who.IsRoot && await ResolveAsync(path) is ({ } place, null))
                await ChangeWithOwnIdAsync(call => new DirectoryProtocol.ChangeOwner(
                    place.Directory,
                    call,
                    "",
                    entry.Owner.Uid,
                    entry.Owner.Gid
                ));
        }

        return null;
    }

    /// <summary>
    /// EPERM: it was somebody else's. In a project's bin everybody has what was his own, and the bin says itself who
    /// may have the rest.
    /// </summary>
    private async Task<Refused?> CheckRightsAsync(RecycleKey wanted, EosPath place, Owner owner)
    {
        var bin = place.Names[Bin.Names.Length];
        if (Who.IsRoot || bin == RecycleNames.UserBin(Who.Uid))
            return null;
        if (bin.StartsWith("rid:", StringComparison.Ordinal))
        {
            if (Caller.IsAdmin || RecycleBin.IsOwn(Who, owner))
                return null;
            var (project, _) = await Keeper.LookAsync(Bin.Child(bin));
            if (project is not null && AccessRules.May(Caller, project.Self, Intent.Read))
                return null;
        }
        return Refuse(Errno.NotPermitted, $"{wanted}: to restore it is not permitted");
    }

    /// <summary>The directory that it goes back to.</summary>
    private async Task<Result<DirectoryId>> FindHomeAsync(EosPath path, Recycled entry)
    {
        var (home, end) = await KnowAsync(path.Parent);
        if (end is Refused { Why: Errno.NoEntry } && parents)
        {
            if (await MakeParentsAsync(path.Parent, entry) is { } failed)
                return new(failed);
            (home, end) = await KnowAsync(path.Parent);
        }
        if (end is not null)
            return new(end);
        if (AccessRules.Check(Caller, home.Record, Intent.Create) is { } denied)
            return Refuse(denied, path);
        return home.Directory;
    }

    /// <summary>What has the name by now takes another one. Null: the name is free.</summary>
    private async Task<Refused?> MakeRoomAsync(EosPath path, DirectoryId home, bool renames)
    {
        var reply = await AskAsync(Lookup(home, path.Name));
        if (reply is not DirectoryProtocol.Found { Entry: { } taken })
            return null;
        if (!renames)
            return Refuse(Errno.Exists, $"{path}: is there; -f renames it");
        var number = taken is ChildEntry child ? child.Id.Value : ((FileEntry)taken).File.Id.Value;
        var aside = $"{path.Name}.{number:x16}";
        var renamed = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Rename(
            home,
            call,
            path.Name,
            aside,
            Overwrite: false
        ));
        Facts.Cache.Forget(home, path.Name);
        if (renamed is not DirectoryProtocol.Done)
            return Refuse(renamed, path);
        _lines.Add($"warning: renamed restore path={path} to backup-path={path.Parent.Child(aside)}");
        return null;
    }
}
