using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>snapshot compare TARGET SOURCE</c>, which returns the <see cref="RestoreItem"/>s of one entry and
/// changes nothing. With <c>--after NAME</c> it compares a page of two directories, of which one path may be empty, and
/// a line has the name to continue after. For a newer directory, <c>--above</c> is the nearest one above it in the
/// snapshot. The plan is exact, unless <c>--default original|copy [--force]</c> selects the other policy. An empty
/// target stands for one whose directory is missing.
/// </summary>
internal sealed class RestoreComparisonOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : ReplacingOperation(request.Head, who, facts)
{
    private const int PageLength = 200,
        MaxPageCharacters = 40_000;

    private RestoredShares Shares => field ??= new(HeadOf(Call), Who, Facts, Context);

    private NewReaders Readers => new(request.Head, Caller, Facts, Context);

    /// <summary>The policy of a default restore, or null for an exact one.</summary>
    private DefaultRestorePolicy? DefaultPolicy =>
        request.Options.GetValueOrDefault("default") is { } place
            ? new(Caller, Properties, place == "copy", request.Options.ContainsKey("force"))
            : null;

    protected override async Task<IFinal> RunStepAsync()
    {
        if (request.Arguments is not [var targetText, var sourceText])
            return Refuse(Errno.Invalid, "snapshot compare: needs a target and a source");

        ReadWaiver(request);
        var after = request.Options.GetValueOrDefault("after");
        var target = targetText.Length == 0 ? null : Require(await ParseAsync(targetText));
        var source = after is not null && sourceText.Length == 0 ? null : Require(await ParseAsync(sourceText));
        if (DefaultPolicy is null || Who.Link is not null)
            RequireLogin();
        if (after is not null)
            return await ComparePageAsync(target, source, after);

        var items = await CompareAsync((target ?? source!).Name, target, source);
        if (target is not null && DefaultPolicy is null && await Planner.HasWiderPathAsync(sourceText, target))
            items[^1] = await AddReadersOfPathAsync(items[^1] with { Widens = true }, target, source!);
        if (target is not null && request.Options.ContainsKey("space") && !Caller.IsRoot)
            items[^1] = items[^1] with { SpaceLeft = await MeasureSpaceAsync(target, items[^1]) };
        return new Report(Op, [.. items.Select(item => item.ToRecord())], []);
    }

    private async Task<ulong?> MeasureSpaceAsync(EosPath target, RestoreItem item) =>
        await GetEffectiveDirectoryAsync(item.IsDirectory ? target : target.Parent) is ({ } place, null)
            ? (await Quota.MeasureAsync(place, null)).Writable
            : null;

    /// <summary>Names who gains access because the directories above the target have been opened.</summary>
    private async Task<RestoreItem> AddReadersOfPathAsync(RestoreItem item, EosPath target, EosPath source)
    {
        if (item.Gains.Length > 0)
            return item;
        var past = await ReadPastAsync(source);
        var record = past with { Directory = past.Directory with { InSnapshot = null } };
        if (past.File is { } file)
            record = record with { File = file with { InSnapshot = null } };
        return item with { Gains = (await Readers.CompareRestoredAsync(target, source, record, exists: false)).Gains };
    }

    private async Task<Report> ComparePageAsync(EosPath? target, EosPath? source, string after)
    {
        var live = await ReadPageAsync(target, after);
        var past = await ReadPageAsync(source, after);
        var reader = past is null ? await OpenAboveAsync() : Planner.OpenSnapshot(source!, past.Self).Reader;
        var last = new[] { live, past }
            .Where(page => page is { More: true })
            .Select(page => page!.Entries[^1].Name)
            .Min(NameOrder.Instance);
        var today = (live?.Entries ?? []).ToDictionary(entry => entry.Name);
        var then = (past?.Entries ?? []).ToDictionary(entry => entry.Name);

        var records = ImmutableArray.CreateBuilder<AdminRecord>();
        var characters = 0;
        foreach (var name in today.Keys.Union(then.Keys).Order(NameOrder.Instance))
        {
            foreach (var record in (await CompareNameAsync(name)).Select(item => item.ToRecord()))
            {
                records.Add(record);
                characters += record.Pairs.Sum(pair => pair.Key.Length + pair.Value.Length);
            }
            if (name == last || characters > MaxPageCharacters)
                return new(Op, records.ToImmutable(), [name]);
        }
        return new(Op, records.ToImmutable(), []);

        async Task<RestoreItem[]> CompareNameAsync(string name)
        {
            var entry = today.GetValueOrDefault(name);
            if (DefaultPolicy is not null && !then.ContainsKey(name))
                return [];
            if (entry is not null && !TreeRules.IsMember(live!.Self, name))
                return CompareHidden(entry, isInNewer: past is null);
            if (
                then.GetValueOrDefault(name) is FileEntry old
                && entry is FileEntry file
                && IsUnchanged(live!.Self, old.File, file.File)
            )
                return DefaultPolicy is null ? [] : [new(name, RestoreAction.None)];

            Context.NoteProgress();
            if (reader is not null && !then.ContainsKey(name) && await IsPurgedAsync(reader, past?.Self, entry!))
                return [new(name, RestoreAction.Keep) { Note = "was taken out of the snapshot, and stays as it is" }];
            return await CompareAsync(name, target?.Child(name), then.ContainsKey(name) ? source!.Child(name) : null);
        }
    }

    private async Task<TreeSnapshotReader?> OpenAboveAsync()
    {
        if (request.Options.GetValueOrDefault("above") is not { Length: > 0 } text)
            return null;
        var path = Require(await ParseAsync(text));
        return Planner.OpenSnapshot(path, (await ReadPastAsync(path)).Directory).Reader;
    }

    private static async Task<bool> IsPurgedAsync(TreeSnapshotReader reader, DirectoryRecord? past, DirectoryEntry live)
    {
        if (past is not null && await reader.IsPurgedAsync(TreeSnapshotIds.Real(past.Id), live.Name))
            return true;
        return await reader.IsPurgedAsync(live);
    }

    private static RestoreItem[] CompareHidden(DirectoryEntry entry, bool isInNewer)
    {
        if (entry is FileEntry staged && entry.Name.StartsWith(RestoreItem.StagedPrefix, StringComparison.Ordinal))
            return [new(entry.Name, RestoreAction.Discard) { Live = staged.File.Inode }];
        return isInNewer && EntryRoles.OfName(entry.Name).IsObjectHistory()
            ? [new(entry.Name, RestoreAction.KeepVersion)]
            : [];
    }

    /// <summary>Recognizes the common case from the listings alone.</summary>
    private bool IsUnchanged(DirectoryRecord directory, FileRecord past, FileRecord live) =>
        live is { IsHardLink: false, ShareId: null }
        && past.InSnapshot is { Links: <= 1 }
        && Properties.HasSameContents(past, live)
        && Properties.Describe(new(directory, live), new(directory, past)).Length == 0;

    private async Task<DirectoryProtocol.Page?> ReadPageAsync(EosPath? path, string after)
    {
        if (path is null)
            return null;
        var (place, reply) = Require(
            await AskAtAsync(path, directory => new DirectoryProtocol.ReadPage(
                directory,
                Facts.NewOp(),
                after,
                PageLength
            ))
        );
        RequireNoLinks(path, place.Path);
        var page = reply as DirectoryProtocol.Page ?? throw StaleError(path);
        Demand(EntryAction.List, path, page.Self);
        return page;
    }

    /// <param name="target">Null if the directory is missing today.</param>
    /// <param name="source">Null if the snapshot has no such name.</param>
    private async Task<RestoreItem[]> CompareAsync(string name, EosPath? target, EosPath? source)
    {
        var (parent, found) = target is null ? default : await LookUpAsync(target);
        var live = target is null ? null : await ReadLiveAsync(target, found);
        var past = source is null ? null : await ReadPastAsync(source);
        var isOtherKind = live is not null && live.IsDirectory != past?.IsDirectory;
        var item = new RestoreItem(name, RestoreAction.None)
        {
            Past = past?.Inode ?? 0,
            Live = isOtherKind ? 0 : live?.Inode ?? 0,
            IsDirectory = past is { IsDirectory: true },
            KeptSize = live?.File?.Content.Size ?? 0,
        };
        if (DefaultPolicy is { Overwrites: true } forced && DefaultRestorePolicy.IsOtherKind(past!, live))
            return await PlanOtherKindAsync(
                forced.Plan(item with { Live = 0 }, past!, null),
                new(target!, parent!, found, live),
                past!
            );
        if (DefaultPolicy is { } policy)
        {
            item = policy.Plan(item, past!, live);
            if (live is not null && item.Action is RestoreAction.Copy or RestoreAction.Create)
                item = await PlanReturnAsync(item, new(target!, parent!, found, live), source!, past!);
            return [policy.IsCopy ? item : await AddSharesAsync(item, source!, past!, live)];
        }

        var directory = live is { IsDirectory: true } ? live.Directory : parent?.Record;
        if (past is { Directory.Exclusion.IsActive: true } || directory is { Exclusion.IsActive: true })
            return [new(name, RestoreAction.Keep) { Note = "is left out of snapshots, and stays as it is" }];
        if (past is null)
            return live is null ? [] : [PlanRemoval(target!, parent!, found.Entry!, live)];

        var isClosed =
            !MayRead(source!, past) || (live is { IsDirectory: true } && !isOtherKind && !MayRead(target!, live));
        if (isClosed)
            return live is not null && IsLocked(past, live)
                ? [item with { Action = RestoreAction.Unlock }]
                : [item with { Action = RestoreAction.Skip, Warning = "is skipped, because you cannot read it" }];

        var same = isOtherKind ? null : live;
        (item, var wanted) = PlanRestore(item, past, same, parent?.Record ?? past.Directory with { InSnapshot = null });
        item = await AddLinkAsync(item, source!, past);
        item = await AddSharesAsync(item, source!, past, same);
        var isCopied = item.Action is RestoreAction.Copy or RestoreAction.Create;
        if (isCopied && same is not null)
            item = item with { KeptIn = ChooseKeeping(target!, parent!, found.Entry!, isReplaced: true) };
        if (target is not null && (item.Widens || (same is not null && Properties.IsWider(same, wanted))))
            item = await AddReadersAsync(item, target, isCopied ? source : null, wanted, exists: same is not null);
        return isOtherKind ? [PlanRemoval(target!, parent!, found.Entry!, live!), item] : [item];
    }

    /// <summary>Frees the name for a default restore, or chooses another one.</summary>
    private async Task<RestoreItem[]> PlanOtherKindAsync(RestoreItem item, Target target, EntryState past)
    {
        if (item.Action == RestoreAction.Skip)
            return [item];
        if (request.Options.ContainsKey(RestoreItem.KeepBothOption))
            return [item with { CopyName = (await FindCopyTargetAsync(target.Path, past.IsDirectory)).Path.Name }];

        var removal = PlanRemoval(target.Path, target.Parent, target.Found.Entry!, target.Live!);
        const string stays = "exists as another kind of entry, which you cannot replace; use --keep-both";
        return removal.Action == RestoreAction.Remove
            ? [removal, item]
            : [item with { Action = RestoreAction.Skip, Why = Errno.Exists, Warning = stays }];
    }

    /// <summary>Completes the step of a default restore onto an existing file, or skips one that would fail.</summary>
    private async Task<RestoreItem> PlanReturnAsync(RestoreItem item, Target target, EosPath source, EntryState past)
    {
        var (path, parent, found, live) = target;
        var keepsBoth = request.Options.ContainsKey(RestoreItem.KeepBothOption);
        try
        {
            var wanted = await Planner.PlanReturnAsync($"{source}", path, parent.Record, live!, keepsBoth);
            item = DefaultPolicy!.AddDifferences(item, past, wanted);
            if (keepsBoth)
                return item;
            item = item with { KeptIn = ChooseKeeping(path, parent, found.Entry!, isReplaced: true) };
            return await AddReadersAsync(item, path, source, wanted, exists: true);
        }
        catch (EosException error) when (error.Why is Errno.NotPermitted or Errno.AccessDenied)
        {
            return item with { Action = RestoreAction.Skip, Why = error.Why, Warning = error.Message };
        }
    }

    /// <inheritdoc cref="NewReaders.CompareRestoredAsync"/>
    private async Task<RestoreItem> AddReadersAsync(
        RestoreItem item,
        EosPath target,
        EosPath? source,
        EntryState wanted,
        bool exists
    )
    {
        var (gains, losses) = await Readers.CompareRestoredAsync(target, source, wanted, exists);
        return item with { Gains = gains, Losses = losses };
    }

    /// <summary>Checks whether the caller could read an own entry then, and has closed it since.</summary>
    private bool IsLocked(EntryState past, EntryState live)
    {
        var needed = past.IsDirectory ? Modes.OwnerReadExecute : Modes.OwnerRead;
        return past.IsDirectory == live.IsDirectory
            && (past.Owner.Uid, live.Owner.Uid) == (Caller.Uid, Caller.Uid)
            && (past.Mode & needed) == needed
            && (live.Mode & needed) != needed;
    }

    private RestoreItem PlanRemoval(EosPath target, KnownPlace parent, DirectoryEntry entry, EntryState live)
    {
        var name = target.Name;
        if (live is { IsDirectory: true, Directory.IsQuotaNode: true })
            return new(name, RestoreAction.Keep) { Note = "is newer, but stays because it has its own quota" };
        if (name.StartsWith(RestoreItem.AsidePrefix, StringComparison.Ordinal) && !UsesBin(target, parent.Record))
            return new(name, RestoreAction.Keep) { Note = "is set aside; delete it when you no longer need it" };
        if (!Caller.IsRoot && live.Owner.Uid == Caller.Uid && Unlock(live).Mode != live.Mode)
            return new(name, RestoreAction.Unlock) { Live = live.Inode, IsDirectory = live.IsDirectory };

        // An unreadable entry may be a renamed one, which the caller could not bring back.
        if (!MayRead(target, live))
            return new(name, RestoreAction.Skip) { Warning = "is newer, but stays because you cannot read it" };

        var keptIn = ChooseKeeping(target, parent, entry, isReplaced: false);
        return new(name, RestoreAction.Remove)
        {
            Live = live.Inode,
            IsDirectory = live.IsDirectory,
            IsVersioned = parent.Bucket is not null,
            KeptSize = live.File?.Content.Size ?? 0,
            KeptIn = keptIn,
            Losses = keptIn == KeptIn.Directory ? "" : Shares.NameRecipients(live),
        };
    }

    private (RestoreItem Item, EntryState Wanted) PlanRestore(
        RestoreItem item,
        EntryState past,
        EntryState? live,
        DirectoryRecord parent
    )
    {
        var stays = live is not null && (past.File is null || Properties.HasSameContents(past.File, live.File!));
        var wanted = stays
            ? Properties.ForExisting(past, live!)
            : Properties.ForReplacement(past, live, parent, item.Name);
        var changes = live is null ? "" : Properties.Describe(live, wanted);
        var action = (stays, past.File) switch
        {
            (true, _) when changes.Length == 0 && live!.Modified == wanted.Modified => RestoreAction.None,
            (true, _) => RestoreAction.Update,
            (_, { IsLink: false, Special.Type: 0 }) => RestoreAction.Copy,
            _ => RestoreAction.Create,
        };

        var missing = Properties.Describe(wanted, Caller.IsRoot ? past : past with { Quota = wanted.Quota });
        item = item with
        {
            Action = action,
            IsLinked = past.File?.InSnapshot!.Links > 1,
            IsReadOnly =
                !Caller.IsRoot
                && live?.Owner.Uid == Caller.Uid
                && (live.Mode & wanted.Mode & Modes.OwnerBits) != Modes.OwnerBits,
            Widens =
                (live is not null && Properties.IsWider(wanted, live))
                || (!stays && Properties.IsWiderThanOriginal(wanted, past))
                || (past.IsDirectory && BucketSite.HasOtherRules(wanted.Directory, past.Directory)),
            Size = past.File?.Content.Size ?? 0,
            Holes = past.File?.Holes ?? "",
            Changes = changes,
            Warning = missing.Length > 0 ? $"not restored: {missing}" : "",
        };
        return (item, wanted);
    }

    /// <summary>Describes a hard link. Only root can make a protected one again, in its creator's name.</summary>
    private async Task<RestoreItem> AddLinkAsync(RestoreItem item, EosPath source, EntryState past)
    {
        if (past.File is not { InSnapshot.Link: { } link } file)
            return item;

        var isProtected = await new ProtectedLinks(Facts, Context).ContainsAsync(source, file);
        return item with
        {
            IsLinked = item.IsLinked && (Caller.IsRoot || !isProtected),
            LinkedBy = link.Creator is { } creator ? $"{creator.Uid}:{creator.Gid}" : "",
            IsAtHome = link.HomeWay is [var home, ..] && home.Id == TreeSnapshotIds.Real(past.Directory.Id),
            IsProtectedLink = isProtected,
        };
    }

    private async Task<RestoreItem> AddSharesAsync(RestoreItem item, EosPath source, EntryState past, EntryState? live)
    {
        var isExact = DefaultPolicy is null;
        if (!Shares.MayApply(isExact) || item.Action == RestoreAction.Skip)
            return item;

        var id = past.IsDirectory
            ? TreeSnapshotIds.Real(past.Directory.Id).Value
            : await Planner.ReadShareIdAsync(source, past.Directory);
        var then = RestoredShares.EntryOf(past, id);
        var today = RestoredShares.EntryOf(past, past.IsDirectory ? live?.Inode : live?.File?.ShareId);
        item = item with { FormerShares = then == today ? [] : await Shares.FindFormerAsync(then) };
        return isExact
            ? Shares.Describe(item, then, today, Planner.OpenSnapshot(source, past.Directory).Snapshot)
            : item;
    }
}
