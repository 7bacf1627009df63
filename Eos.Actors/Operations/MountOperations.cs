using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>A request of a mount about one entry: a symbolic link is itself, a hard link its file.</summary>
internal abstract class MountOperation(IPathRequest request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected sealed override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        if (EntryNumber.IsOne(request.Path) && IsRemoved(path))
            return Refuse(Errno.NoEntry, $"{request.Path}: it was removed or replaced");

        var (found, end) = await FindAsync(path);
        if (found is FoundFile { Record.IsHardLink: true })
        {
            (found, end) = await FindAsync(path, follow: true);
            if (end is Refused { Why: Errno.NoEntry }) // the file has just taken its last name
                (found, end) = await FindAsync(path);
        }

        return end ?? await RunAsync(found);
    }

    protected abstract Task<IFinal> RunAsync(FoundEntry found);

    protected Refusal? LimitOfChange(FoundEntry found) =>
        found is FoundFile ? Limits.ChangeFile(found.Path) : Limits.Open(found.Path);

    private bool IsRemoved(EosPath path) =>
        path.Names.Any(HiddenNames.IsVersions) || RecycleBin.IsInside(path, RecycleBin.Root(Facts.Settings.Instance));
}

/// <summary>`lstat` and `access`.</summary>
internal sealed class LookOperation(Look request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (request.Needs != Rights.None && await JudgeAsync(found) is { } denied)
            return denied;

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

    /// <returns>Null: the caller has the rights.</returns>
    private async Task<IFinal?> JudgeAsync(FoundEntry found)
    {
        var file = (found as FoundFile)?.Entry;
        var directory = (found as FoundDirectory)?.Record;
        if (directory is null)
        {
            var ((_, there), end) = await LookAtAsync(found.Path);
            if (end is not null)
                return end;
            directory = there.Self;
        }

        var isOwnAndEmpty =
            file is { File.Content: { Size: 0, Locations.IsEmpty: true } } && file.File.Owner.Uid == Who.Uid;
        var refusal = Check(Rights.Enter, Intent.Enter)
            ?? Check(Rights.Read, Intent.Read)
            ?? Check(Rights.Write, file is null || isOwnAndEmpty ? Intent.Create : Intent.Update)
            ?? (request.Needs.HasFlag(Rights.Write) ? LimitOfChange(found) : null)
            ?? (
                file is null || request.Needs == Rights.Enter
                    ? null
                    : LockRules.Against(file.File, Who.Uid, Who.App, Facts.Now)
            );
        return refusal is null
            ? null
            : Refuse(
                refusal.Why == Errno.NotPermitted ? refusal with { Why = Errno.AccessDenied } : refusal,
                found.Path
            );

        Refusal? Check(Rights right, Intent intent) =>
            request.Needs.HasFlag(right) ? AccessRules.Check(Caller, directory, intent, file) : null;
    }
}

/// <summary>`utimensat`.</summary>
internal sealed class ChangeTimesOperation(ChangeTimes request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (LimitOfChange(found) is { } limit)
            return Refuse(limit);

        var (directory, name) = found is FoundFile file
            ? (file.Parent, file.Entry.Name)
            : (((FoundDirectory)found).Record.Id, "");
        var command = new PosixProtocol.SetTimes(directory, Call, name, request.Accessed, request.Modified);
        return OutcomeOf(await AskAsync(command), found.Path);
    }
}

/// <summary>`link`.</summary>
internal sealed class MakeHardLinkOperation(MakeHardLink request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path, Errno.NotPermitted);
        if (refused is not null)
            return refused;
        var (directory, missing) = await KnowAsync(path.Parent);
        if (missing is not null)
            return missing;
        var space = SpaceAttributes.SpaceOf(directory.Record.Attributes) is { Length: > 0 } named
            ? named
            : Facts.Settings.Usual.Space;
        if (await AskQuotaAsync(directory, space, 0, request.Name, replaces: true) is ({ } exceeded, _))
            return Refuse(exceeded, path);

        var link = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var first = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        return await ChangeAtAsync(path.Parent, path, parent => new PosixProtocol.AddName(
            parent,
            Call,
            path.Name,
            request.Name,
            link,
            first
        ));
    }
}

/// <summary>`fcntl` and `flock`.</summary>
internal sealed class HoldLocksOperation(HoldLocks request, VirtualIdentity who, OperationFacts facts)
    : MountOperation(request, who, facts)
{
    protected override async Task<IFinal> RunAsync(FoundEntry found)
    {
        if (found is not FoundFile file || file.Record.Inode != request.Inode)
            return Refuse(Errno.Stale, $"{found.Path}: is another file by now");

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
                found is FoundFile file ? [.. RangeLockRules.OfOthers(file.Record, request.Mount, Facts.Now)] : []
            )
        );
}
