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

        var (found, end) = await FindAsync(path);
        if (found is FoundFile { Record.IsHardLink: true } link)
            (found, end) = await FindFileOfAsync(path, link);
        return end ?? await RunAsync(found);
    }

    protected virtual Task<Result<FoundEntry>> FindFileOfAsync(EosPath path, FoundFile link) =>
        FindAsync(path, follow: true);

    protected abstract Task<IFinal> RunAsync(FoundEntry found);

    protected Refusal? CheckChangeLimits(FoundEntry found) =>
        found is FoundFile ? Limits.ChangeFile(found.Path) : Limits.Open(found.Path);

    /// <returns>An error, or null if the caller has the required rights.</returns>
    protected Refused? CheckRights(FoundEntry found, Rights needs)
    {
        var file = (found as FoundFile)?.Entry;
        var directory = (found as FoundFile)?.Above ?? ((FoundDirectory)found).Record;
        var isOwnAndEmpty =
            file is { File.Content: { Size: 0, Locations.IsEmpty: true } }
            && file.File.Owner.Uid == Who.Uid
            && !PosixRules.ModeApplies(directory, file.File);
        var refusal = Check(Rights.Enter, Intent.Enter)
            ?? Check(Rights.Read, Intent.Read)
            ?? (file is not null && needs.HasFlag(Rights.Read) ? Limits.Denials.Object(found.Path, "GetObject") : null)
            ?? Check(Rights.Write, file is null || isOwnAndEmpty ? Intent.Create : Intent.Update)
            ?? (needs.HasFlag(Rights.Write) ? CheckChangeLimits(found) : null)
            ?? (
                file is null || needs == Rights.Enter ? null : LockRules.Against(file.File, Who.Uid, Who.App, Facts.Now)
            );
        return refusal is null
            ? null
            : Refuse(
                refusal.Why == Errno.NotPermitted ? refusal with { Why = Errno.AccessDenied } : refusal,
                found.Path
            );

        Refusal? Check(Rights right, Intent intent) =>
            needs.HasFlag(right) ? AccessRules.Check(Caller, directory, intent, file) : null;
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
        if (request.Needs != Rights.None && (CheckRights(found, RequiredRights(found)) ?? Recall(found)) is { } refused)
            return refused;

        var status = Describe(found);
        return
            request.Needs.HasFlag(Rights.Read)
            && found is FoundFile { Above: { } directory } file
            && await FindLastingRightsAsync(request.Head, file.Path, directory, file.Record, Rights.Read) == Rights.None
            ? status with
            {
                Entry = status.Entry with { NeedsOpen = true },
            }
            : status;
    }

    /// <summary>POSIX allows opening a directory with <c>r</c> but no <c>x</c>. Listing is checked later.</summary>
    private Rights RequiredRights(FoundEntry found) =>
        found is FoundDirectory { Record: var directory }
        && directory.IsPosix()
        && Caller.Token is null
        && (PosixRules.BitsOf(Caller, directory) & (Need.Read | Need.Enter)) == Need.Read
            ? request.Needs & ~Rights.Read
            : request.Needs;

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
            _ => EntryListing.ToEntry(found.Path.Name, ((FoundFile)found).Record),
        };
        return new Status(Op, found.Path.ToString(), entry);
    }

    /// <summary>Resolves a hard link. Its attributes are visible without access to the target's directory.</summary>
    protected override async Task<Result<FoundEntry>> FindFileOfAsync(EosPath path, FoundFile link) =>
        request.Needs == Rights.None && await Shared.ResolveAsync(link.Parent, link.Entry) is FileEntry file
            ? link with
            {
                Entry = file,
            }
            : await base.FindFileOfAsync(path, link);
}

/// <summary>Implements <c>utimensat</c>.</summary>
internal sealed class ChangeTimesOperation(ChangeTimes request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (CheckChangeLimits(found) is { } limit)
            return Refuse(limit);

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
        var (directory, missing) = await KnowAsync(to.Parent);
        if (missing is not null)
            return missing;
        var link = directory.Path.Child(to.Name);
        if (
            (
                Limits.ChangeFile(file.Path)
                ?? Limits.TakeFile(file.Path)
                ?? Limits.ChangeFile(link)
                ?? ReservedNames.CheckTarget(link)
                ?? CheckTreeBoundary(file.Path, file.Above ?? directory.Record, directory.Record)
            ) is
            { } limit
        )
            return Refuse(limit);
        if (!file.Path.Role.IsListed() && file.Path.Role != EntryRole.HardLinkTarget)
            return Refuse(Errno.NotPermitted, $"{to}: versions and unfinished uploads cannot have hard links");
        if (
            (
                BucketRulesOf(directory)
                ?? (await KnowAsync(file.Path.Parent) is ({ } source, null) ? BucketRulesOf(source) : null)
            )
            is not null
        )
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
                ? await AskAsync(new HardLinkProtocol.AddName(home, Call, name, to.Name, numbers))
                : await MoveAcrossAsync(
                    new DirectoryProtocol.PrepareMove(target, Call, to.Name, home, IsDirectory: false, Overwrite: false)
                    {
                        IsLink = true,
                    },
                    new HardLinkProtocol.CommitLink(home, Call, name, target, to.Name, numbers)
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
        await LookAtAsync(to, Op) is ((_, { Entry: FileEntry { File: var link } }), null) && link.Open.Op == Op;
}

/// <summary>Implements <c>fcntl</c> and <c>flock</c> locks.</summary>
internal sealed class HoldLocksOperation(HoldLocks request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (found is not FoundFile file || file.Record.Inode != request.Inode)
            return Refuse(Errno.Stale, $"{found.Path}: the path now refers to a different file");

        var command = new PosixProtocol.SetLocks(file.Parent, Call, file.Entry.Name, file.Record.Id, request.Claim);
        return OutcomeOf(await AskAsync(command), found.Path);
    }
}

internal sealed class ReadLocksOperation(ReadLocks request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override Task<IFinal> RunAsync(FoundEntry found) =>
        Task.FromResult<IFinal>(
            new Locks(
                Op,
                found is FoundFile file
                    ? [.. RangeLockRules.LocksOfOtherMounts(file.Entry, request.Mount, Facts.Now)]
                    : []
            )
        );
}
