using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The base of mount requests for one entry. Hard links are resolved; symbolic links are not.</summary>
internal abstract class MountOperation(IPathRequest request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected sealed override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseCurrentAsync(request.Path);
        if (refused is Refused { Why: Errno.NoEntry } && await FindRewrittenAsync() is { } rewritten)
            (path, refused) = await ParseCurrentAsync($"fid:{rewritten.Value}");
        if (refused is not null)
            return refused;

        var (found, end) = await StatEntryAsync(path);
        if (found is FoundFile { Record.IsHardLink: true } link)
            (found, end) = await FindFileOfAsync(path, link);
        return end ?? await RunAsync(found);
    }

    protected virtual Task<Result<FoundEntry>> FindFileOfAsync(EosPath path, FoundFile link) =>
        StatEntryAsync(path, follow: true);

    protected abstract Task<IFinal> RunAsync(FoundEntry found);

    /// <returns>An error, or null if the caller has the required rights.</returns>
    protected Refused? CheckRights(FoundEntry found, Rights needs)
    {
        var file = (found as FoundFile)?.Entry;
        var directory = (found as FoundFile)?.Above ?? ((FoundDirectory)found).Record;
        var isOwnAndEmpty =
            file is { File.Content: { Size: 0, Locations.IsEmpty: true } }
            && file.File.Owner.Uid == Who.Uid
            && !PosixRules.ModeApplies(directory, file.File);
        var write =
            file is null ? EntryAction.ChangeDirectory
            : isOwnAndEmpty ? EntryAction.Create
            : EntryAction.Write;
        var refusal = Check(Rights.Enter, EntryAction.Enter)
            ?? Check(Rights.Read, file is null ? EntryAction.OpenDirectory : EntryAction.Read)
            ?? Check(Rights.Write, write);
        return refusal is null
            ? null
            : Refuse(
                refusal.Why == Errno.NotPermitted ? refusal with { Why = Errno.AccessDenied } : refusal,
                found.Path
            );

        Refusal? Check(Rights right, EntryAction action) =>
            needs.HasFlag(right) ? Authorize(action, found.Path, directory, file) : null;
    }

    private async Task<Result<EosPath>> ParseCurrentAsync(string text)
    {
        var parsed = await ParseAsync(text);
        return parsed.End is null && EntryNumber.IsOne(text) && IsRemovedForHolders(parsed.Value)
            ? Refuse(Errno.NoEntry, $"{text}: the entry was removed or replaced")
            : parsed;
    }

    /// <summary>Returns the id of the file whose inode is the requested id, or null if there is none.</summary>
    private async Task<FileId?> FindRewrittenAsync() =>
        EntryNumber.IsOne(request.Path)
        && EntryNumber.Parse(request.Path).Number.File is { } inode
        && await Context.ReadRowsAsync(NamespaceIndex.Inodes, NamespaceIndex.Key(inode), default, 1)
            is { Rows: [var row] }
            ? new FileId(System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(row.Value.Span))
            : null;
}

/// <summary>Implements <c>lstat</c> and <c>access</c>.</summary>
internal sealed class MountStatOperation(Look request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (request.Needs != Rights.None && (CheckRights(found, request.Needs) ?? Recall(found)) is { } refused)
            return request.Needs == Rights.Enter && await LeadsToShareAsync(found) ? Describe(found) : refused;

        var status = Describe(found);
        return
            request.Needs.HasFlag(Rights.Read)
            && found is FoundFile { Above: { } directory } file
            && await FindLastingRightsAsync(request.Head, file.Path, directory, file.Entry, Rights.Read) == Rights.None
            ? status with
            {
                Entry = status.Entry with { NeedsOpen = true },
            }
            : status;
    }

    /// <summary>
    /// Checks for a directory above one of the caller's shares. He may change into it, as <c>mkdir -p</c> does, but
    /// gets no access to its other entries.
    /// </summary>
    private async Task<bool> LeadsToShareAsync(FoundEntry found)
    {
        if (found is not FoundDirectory directory)
            return false;
        var (place, _) = await ResolveDirectoryIdAsync(found.Path);
        return place?.Shares is { } walk && await walk.LeadsToShareAsync(found.Path, directory.Record);
    }

    private IFinal? Recall(FoundEntry found) =>
        found is FoundFile file ? FileHolder.Recall(Op, file.Parent, file.Entry, Facts, Context) : null;

    private Status Describe(FoundEntry found)
    {
        var entry = found switch
        {
            FoundDirectory directory => EntryListing.ToEntry(
                found.Path.Name,
                directory.Record,
                directory.Tree.Bytes
            ) with
            {
                OtherLinks = directory.Counts.Directories,
            },
            _ => EntryListing.ToEntry(found.Path.Name, ((FoundFile)found).ShownTo(Caller)),
        };
        if (found is FoundFile file)
            entry = entry.WithHome(file.Parent, request.Needs == Rights.None ? [] : Walked);
        else if (request.Needs == Rights.Enter && !Caller.Shares.IsEmpty)
            entry = entry.WithAccessPath(new(entry.Id), Walked);
        return new Status(Op, found.Path.ToString(), entry);
    }

    /// <summary>Resolves a hard link. Its attributes are visible without access to the target's directory.</summary>
    protected override async Task<Result<FoundEntry>> FindFileOfAsync(EosPath path, FoundFile link) =>
        request.Needs == Rights.None
        && await Shared.ResolveAsync(link.Parent, link.Entry) is LinkOutcome.Present(FileEntry file, var home)
            ? link with
            {
                Entry = file,
                Parent = home,
            }
            : await base.FindFileOfAsync(path, link);
}

/// <summary>Implements <c>utimensat</c>.</summary>
internal sealed class ChangeTimesOperation(ChangeTimes request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (Authorize(found is FoundFile ? EntryAction.Touch : EntryAction.ChangeDirectory, found.Path) is { } denied)
            return Refuse(denied, found.Path);

        var (directory, name) = found is FoundFile file
            ? (file.Parent, file.Entry.Name)
            : (((FoundDirectory)found).Record.Id, "");
        var command = new PosixProtocol.SetTimes(directory, Call, name, request.Accessed, request.Modified);
        return OutcomeOf(await AskAsync(command), found.Path);
    }
}

/// <summary>Implements <c>link</c>.</summary>
internal sealed class MakeHardLinkOperation(MakeHardLink request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        var (to, refused) = await ParseFileAsync(request.To, Errno.Exists);
        if (refused is not null)
            return refused;
        if (found is not FoundFile file)
            return Refuse(Errno.NotPermitted, $"{found.Path}: is a directory");

        var answer = await LinkAsync(file, to);
        return answer is Refused && await WasMadeAsync(to) ? new Done(Op) : answer;
    }

    private async Task<IFinal> LinkAsync(FoundFile file, EosPath to)
    {
        var (directory, missing) = await GetCachedDirectoryAsync(to.Parent);
        if (missing is not null)
            return missing;
        var link = directory.Path.Child(to.Name);
        var limit = Authorize(EntryAction.Link, file.Path)?.At(request.Path)
            ?? Authorize(EntryAction.Create, link)?.At(to)
            ?? ReservedNames.CheckTarget(link)
            ?? CheckTreeBoundary(file.Path, file.Above ?? directory.Record, directory.Record);
        if (limit is not null)
            return Refuse(limit);
        if (
            file.Above is { } above
            && Authorization.IsRecipient(Caller, above)
            && !Caller.ShareIn(above.Id)!.Overlaps(Caller.ShareIn(directory.Directory))
        )
            return Refuse(Errno.NotPermitted, $"{request.Path}: cannot be linked out of a share; copy it instead");
        if (!file.Path.Role.IsListed() && file.Path.Role != EntryRole.HardLinkTarget)
            return Refuse(Errno.NotPermitted, $"{to}: versions and unfinished uploads cannot have hard links");
        var bucket = BucketRulesOf(directory);
        if (bucket is null && await GetCachedDirectoryAsync(file.Path.Parent) is ({ } source, null))
            bucket = BucketRulesOf(source);
        if (bucket is not null)
            return Refuse(Errno.NotPermitted, $"{to}: a file in a versioned bucket cannot have hard links");

        var space = SpaceAttributes.SpaceOf(directory.Record.Attributes) is { Length: > 0 } named
            ? named
            : Facts.Settings.Usual.Space;
        if (await AskQuotaAsync(directory, space, 0, to.Name, replaces: true) is ({ } exceeded, _))
            return Refuse(exceeded, to);

        var (home, target, name) = (file.Parent, directory.Directory, file.Entry.Name);
        if (home != target && await Shared.ValidateSpreadingAsync() is { } error)
            return Refuse(error, to);

        var numbers = new HardLinkProtocol.NewLinks(await NextAsync(), await NextAsync());
        var reply =
            home == target
                ? await AskAsync(
                    new HardLinkProtocol.AddName(home, Call, name, to.Name, numbers) { Creator = request.Creator }
                )
                : await MoveAcrossAsync(
                    new DirectoryProtocol.PrepareMove(target, Call, to.Name, home, IsDirectory: false, Overwrite: false)
                    {
                        IsLink = true,
                    },
                    new HardLinkProtocol.CommitLink(home, Call, name, target, to.Name, numbers)
                    {
                        Creator = request.Creator,
                    }
                );
        if (reply is DirectoryProtocol.Gone)
            InvalidateCachedPath(directory.Path, directory.Path.Names.Length);
        return reply is DirectoryProtocol.Gone or DirectoryProtocol.LinkWanted
            ? Refuse(Errno.Stale, $"{to}: a directory was changed concurrently")
            : OutcomeOf(reply, to);

        async Task<FileId> NextAsync() => new(await Context.NextNumberAsync(IdProtocol.Counter.File));
    }

    /// <summary>Checks whether an earlier attempt of this request created the link.</summary>
    private async Task<bool> WasMadeAsync(EosPath to) =>
        await LookUpInParentAsync(to, Op) is ((_, { Entry: FileEntry { File: var link } }), null) && link.Open.Op == Op;
}
