using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Implements <c>mkdir [-p]</c>. The directory exists once its parent has the entry.</summary>
/// <remarks>The response does not wait for the child, which stores its seed with its first change.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MakeDirectoryOperation(MakeDirectory request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    /// <summary>Whether to wait for initialization, as messages from other directories do not trigger it.</summary>
    internal bool WaitsForChild { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        if (path.IsRoot)
            return request.Parents ? new Done(Op) : Refuse(Errno.Exists, "/: file exists");
        if (!request.Parents)
            return await MakeOneAsync(path);

        for (var depth = 1; depth < path.Names.Length; depth++)
            if (await MakeMissingAsync(path.Above(depth), isLast: false) is Refused missing)
                return missing;
        return await MakeMissingAsync(path, isLast: true);
    }

    /// <summary>Clients that create each parent themselves need EEXIST for a share and the way to it.</summary>
    private async Task<IFinal> MakeOneAsync(EosPath path)
    {
        var made = await MakeAsync(path, isLast: true);
        if (made is not Refused { Why: Errno.NotPermitted })
            return made;
        var (place, _) = await ResolveDirectoryIdAsync(path);
        return place is { Shares.Scope.IsEmpty: false } ? Refuse(Errno.Exists, $"{path}: file exists") : made;
    }

    /// <summary>Creates a directory for <c>-p</c>, where an existing directory counts as success.</summary>
    private async Task<IFinal> MakeMissingAsync(EosPath path, bool isLast)
    {
        var (_, end) = await ResolveDirectoryIdAsync(path);
        if (end is null)
            return new Done(Op);
        if (end is not Refused { Why: Errno.NoEntry })
            return end;
        var made = await MakeAsync(path, isLast);
        return made is Refused { Why: Errno.Exists } ? new Done(Op) : made; // Another client created it first.
    }

    private async Task<IFinal> MakeAsync(EosPath path, bool isLast)
    {
        var (above, missing) = await ResolveDirectoryIdAsync(path.Parent);
        if (missing is not null)
            return missing;
        if (ReservedNames.CheckMakeDirectory(above.Path.Child(path.Name)) is { } reserved)
            return Refuse(reserved);
        if (await Saves.PrepareFolderAsync(above.Directory, path) is { } failed)
            return failed;
        var child = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var ((_, reply), end) = await AskAtAsync(path.Parent, parent => new DirectoryProtocol.MakeChild(
            parent,
            Call,
            path.Name,
            child,
            isLast || request.IsModeForParents ? request.Mode : null
        )
        {
            IsPosix = isLast && request.IsPosix,
            IsModeInherited = isLast && request.IsModeInherited,
        });
        if (end is not null)
            return end;
        if (reply is not DirectoryProtocol.ChildMade made)
            return Refuse(reply, path);
        Learn(made.Directory, new ChildEntry(path.Name, made.Seed));
        if (WaitsForChild)
            await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Begin(made.Seed.Id, call, made.Seed));
        else
            Context.TellDirectory(
                new DirectoryProtocol.Begin(made.Seed.Id, new(Facts.NewOp(), 0, Caller), made.Seed) { MayDefer = true }
            );
        if (await Saves.FinishFolderAsync(made.Directory, new(path.Name, made.Seed), path) is { } unfinished)
            return unfinished;
        var isClosed = !request.IsPosix && PrivateEntries.IsPrivate(made.Seed) && TeamDirectory.Is(made.Seed);
        var isListable =
            made.Report is not null
            && Authorize(EntryAction.List, above.Path.Child(path.Name), made.Seed) is null
            && Authorize(EntryAction.Enter, above.Path.Child(path.Name), made.Seed) is null;
        return new Done(Op) { Warning = isClosed ? PrivateEntries.TeamWarning : "", IsListable = isListable };
    }
}
