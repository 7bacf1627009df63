using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Implements <c>file rename_with_symlink</c> in two steps. A retry performs whichever remain.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RenameWithLinkOperation(RenameWithLink request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path);
        if (refused is not null)
            return refused;
        (var directory, refused) = await ParseAsync(request.Target);
        if (refused is not null)
            return refused;
        var ((real, found), missing) = await LookUpInParentAsync(path, Op);
        if (missing is not null)
            return missing;
        var (target, end) = await ResolveDirectoryIdAsync(directory);
        if (end is not null)
            return end;
        if (found is { Entry: null, Earlier: null })
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        if (found.Entry is ChildEntry)
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        if (found.Directory == target.Directory)
            return Refuse(Errno.Invalid, $"{path}: is already in {directory}");
        var moved = target.Path.Child(path.Name);
        if (Authorize(EntryAction.Create, real) is { } denied)
            return Refuse(denied, path); // The rename checks the rest.

        var source = found.Directory;
        var rename = new Rename(request.Head, $"{real}", $"{moved}", Overwrite: false)
        {
            NewReaders = NewReaderPolicy.Warn,
        };
        var done = await new RenameOperation(rename, Who, Facts).RunAsync(Context);
        if (done is not Done)
            return done;
        var link = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var made = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.MakeLink(
            source,
            call,
            path.Name,
            link,
            moved.ToString(),
            Replace: false
        ));
        var outcome = OutcomeOf(made, path);
        return outcome is Done || made is DirectoryProtocol.Refused { Why: Errno.Exists } ? done : outcome;
    }
}
