using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>What a restore from the recycle bin does if the original name is in use.</summary>
internal enum NameConflict
{
    Fail,

    /// <summary>The existing entry gets the name <c>NAME.ID</c>.</summary>
    RenameExisting,

    Replace,

    /// <summary>The restored entry gets another name.</summary>
    KeepBoth,
}

/// <summary>
/// Prepares the return of an entry from the bin to a name that another one has or had. It limits the entry's
/// permissions, and responds with a free name. A file that is to replace another returns beside it first, so that a
/// crash loses neither; <see cref="ReplaceByRestoredOperation"/> completes that.
/// </summary>
/// <param name="path">The original path, with symbolic links resolved.</param>
/// <param name="folder">The directory of the bin that stores the entry.</param>
internal sealed class NameConflictOperation(
    Head head,
    EosPath path,
    NameConflict choice,
    DirectoryId folder,
    string storedName,
    VirtualIdentity who,
    OperationFacts facts
) : ReplacingOperation(head, who, facts)
{
    private readonly List<string> _lines = [];

    /// <summary>If set, nothing changes, and the response is a preview. This one applies if the name is free.</summary>
    public RestorePreview? Preview { get; init; }

    /// <summary>Whether a file may not replace one that has readers who could not read it.</summary>
    public bool RefusesNewReaders { get; init; }

    private NewReaders Readers => new(HeadOf(Call), Caller, Facts, Context);

    protected override async Task<IFinal> RunStepAsync()
    {
        var target = await ReadTargetAsync(path);
        if (target.Live is not null && choice == NameConflict.Fail)
            return Refuse(Errno.Exists, $"{path}: already exists; use --replace or --keep-both");
        if (await AskAsync(Lookup(folder, storedName)) is not DirectoryProtocol.Found found)
            throw StaleError(path);

        var old = await ReadLiveAsync(path, found) ?? throw StaleError(path);
        if (target.Live is not { } live)
            return await ReturnToFreeNameAsync(old, found.Entry!);

        var replacesFile = choice == NameConflict.Replace && old.IsRegularFile && live.IsRegularFile;
        if (choice != NameConflict.KeepBoth)
            await CheckDisplacingAsync(target, replacesFile);
        if (Preview is null && replacesFile && Recall(target) is { } recalled)
            return recalled;

        var wanted = await ChooseRightsAsync(old, target, replacesFile);
        if (Preview is not null)
            return (await DescribeAsync(target, old, wanted, replacesFile)).ToReport(Op);
        if (replacesFile && RefusesNewReaders && await FindGainsAsync(target, old, wanted) is { } readers)
            return Refuse(NewReaders.CreateError(path, readers));

        await LimitAsync(old, wanted, $"{path} has fewer readers");
        if (!replacesFile && EndsShares(old, wanted))
            _lines.Add($"warning: its shares and links do not return, because {path} has fewer readers");
        if (replacesFile || choice == NameConflict.KeepBoth)
            return ReportName((await FindCopyTargetAsync(path, old.IsDirectory)).Path.Name);
        await DisplaceAsync(target);
        return ReportName(path.Name);
    }

    private async Task<IFinal> ReturnToFreeNameAsync(EntryState old, DirectoryEntry entry)
    {
        var closes =
            entry is FileEntry { File: var file }
            && EarlierStates.Contains(file)
            && old.IsRegularFile
            && !old.IsPrivate;
        if (Preview is not null)
            return (Preview with { Closes = closes }).ToReport(Op);
        if (closes)
            await LimitAsync(old, ReturningRights.Close(old), "the file that replaced it is no longer there");
        return ReportName(path.Name);
    }

    private async Task<RestorePreview> DescribeAsync(
        Target target,
        EntryState old,
        EntryState wanted,
        bool replacesFile
    )
    {
        var closes = wanted.IsPrivate && !old.IsPrivate;
        if (choice == NameConflict.KeepBoth)
            return RestorePreview.Adding((await FindCopyTargetAsync(path, old.IsDirectory)).Path, Preview!.Gains) with
            {
                Closes = closes,
            };

        var where =
            choice == NameConflict.Replace
                ? ChooseKeeping(path, target.Parent, target.Found.Entry!, replacesFile)
                : KeptIn.Directory;
        var preview = RestorePreview.Displacing(path, new(where)) with { Closes = closes };
        if (replacesFile)
        {
            var (_, losses) = await Readers.CompareRestoredAsync(path, null, WithShares(wanted, target), exists: true);
            var gains = await FindGainsAsync(target, old, wanted);
            return preview with { Losses = losses, Gains = gains, ReplacesFile = true };
        }

        var ended = where == KeptIn.Directory ? [] : await FindSharesAsync(target);
        return preview with
        {
            Gains = Preview!.Gains,
            EndedShares = new RestoredShares(HeadOf(Call), Who, Facts, Context).NameRecipients(ended),
        };
    }

    private static EntryState WithShares(EntryState file, Target of) =>
        file with
        {
            File = file.File!.WithShareId(of.Live!.File!.ShareId),
        };

    private Task<string?> FindGainsAsync(Target target, EntryState old, EntryState wanted) =>
        Readers.FindForReplacementAsync(path, old.File!, WithShares(wanted, target).File!);

    private Task<List<Share>> FindSharesAsync(Target target) =>
        Facts.ShareLocations.FindSharesAsync(Context, target.Found.Entry!, Who.Uid, Facts);

    private bool EndsShares(EntryState old, EntryState wanted) =>
        old.File?.ShareId is { } id
        && wanted.File?.ShareId is null
        && ShareTable.Of(Facts.Instance()).OfEntry(new(IsFile: true, id)).Any();

    private Report ReportName(string name) => new(Op, [AdminRecord.Empty.Add("name", name)], [.. _lines]);

    private async Task CheckDisplacingAsync(Target target, bool replacesFile)
    {
        var (parent, entry) = (target.Parent, target.Found.Entry!);
        Demand(replacesFile ? EntryAction.Replace : EntryAction.MoveOutOf(entry), path, parent.Record, entry);
        if (replacesFile && ChooseKeeping(path, parent, entry, isReplaced: true) == KeptIn.Bin)
            Require(await FindBinDestinationAsync(path, parent.Record, target.Live!.File!));
        if (entry is not ChildEntry tree)
            return;
        if (choice == NameConflict.Replace && await CheckContentsAsync($"{path}", path, tree.Id) is { } denied)
            throw new EosException(denied.Why, $"{path}: cannot be replaced: {denied.Text}; keep both instead");
        if (Caller.Shares.IsEmpty)
            return;
        if (await new RecipientChecks(HeadOf(Call), Who, Facts, Context).CheckMoveAsync(path, path) is { } notShared)
            throw notShared.ToException();
    }

    private async Task<EntryState> ChooseRightsAsync(EntryState old, Target target, bool replacesFile)
    {
        var live = target.Live!;
        if (!old.IsRegularFile || !live.IsRegularFile)
        {
            var closes = old.File is not { IsLink: true } && PrivateEntries.IsPrivate(live.Directory, live.File);
            return closes && !old.IsPrivate ? ReturningRights.Close(old) : old;
        }

        var rights = await Planner.ReadRightsAsync(path, target.Parent.Record, live.File!);
        var source = rights.SiteOfRecycled(old.File!);
        var file = replacesFile
            ? rights.ChooseForReplacement(source, rights.WithCurrentPermissions(old.File!)).Unshared()
            : rights.ChooseForCopy(source, old.File!);
        return old with { File = file };
    }

    /// <param name="reason">Why an entry that was open returns private.</param>
    private async Task LimitAsync(EntryState old, EntryState wanted, string reason)
    {
        if ((old.Owner, old.Mode) == (wanted.Owner, wanted.Mode) && !old.ChangedKeys(wanted).Any())
            return;

        var reply = await AsKeeperAsync(call => AskAsync(CommandFor(old, wanted, call)));
        if (reply is not DirectoryProtocol.Done)
            throw RefusalOf(reply, $"{path}").ToException();
        Facts.Cache.Forget(old.Directory.Id);
        if (wanted.IsPrivate && !old.IsPrivate)
            _lines.Add($"warning: it comes back private, because {reason}; 'eos share open' opens it");
    }

    private async Task DisplaceAsync(Target target)
    {
        var isShared = (await FindSharesAsync(target)).Count > 0;
        var kept = choice == NameConflict.Replace ? await RemoveAsync(target) : await RenameAsync(target);
        Facts.Cache.Forget(target.Parent.Directory, path.Name);
        _lines.Add(
            choice == NameConflict.Replace
                ? ReplaceByRestoredOperation.Describe(path, kept)
                : $"warning: renamed restore path={path} to backup-path={kept.Path}"
        );
        if (isShared)
            _lines.Add(
                $"warning: shares and links stay with {(kept.Path is "" ? "the replaced entry" : kept.Path)}; see "
                    + "'eos share ls', end them with 'eos share rm', and share what you restored with 'eos share add'"
            );
    }

    private async Task<KeptEntry> RenameAsync(Target target)
    {
        var id = (target.Found.Entry as FileEntry)?.File.Id.Value ?? target.Live!.Inode;
        var name = RestoredNames.OfRenamed(path.Name, id);
        await ChangeAsync(target, call => new DirectoryProtocol.Rename(
            target.Parent.Directory,
            call,
            path.Name,
            name,
            Overwrite: false
        ));
        await MoveVersionsAsync(target.Parent.Directory, path.Name, path.Parent.Child(name));
        return new(KeptIn.Directory, $"{path.Parent.Child(name)}");
    }
}
