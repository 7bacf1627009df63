using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The base class of requests that read a whole subtree, regardless of permissions inside it.</summary>
internal abstract class FeedOperation(IPathRequest request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected string Store => Facts.Roster()?.Store ?? "";

    protected sealed override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseAsync(request.Path);
        (var found, end) = end is null ? await StatEntryAsync(path, follow: true) : new(end);
        if (end is not null)
            return end;
        if (found is not FoundDirectory { Record: var directory })
            return Refuse(Errno.NotADirectory, $"{path}: is not a directory");
        if (
            !Caller.IsRoot
            && (
                Caller.Token is not { Tree: true, Issuer: null, DirectoryOwner: null }
                || Authorize(EntryAction.List, found.Path, directory) is not null
            )
        )
            return Refuse(Errno.AccessDenied, $"{path}: needs root, or a token from 'eos token --tree --owner root'");

        // A bucket's own feed serves until the tree that absorbs it is ready.
        var trees = Facts.View().Configuration.Trees;
        if (trees.GetValueOrDefault(directory.Tree) is { IsReady: false } && FindAbsorbedTree(directory) is not null)
            directory = directory with { Tree = directory.Id };
        return trees.GetValueOrDefault(directory.Tree) switch
        {
            null or { IsEnding: true } => Refuse(Errno.NotSupported, $"{path}: is not in a tree; see 'eos tree add'"),
            { IsReady: false } => Refuse(Errno.TryAgain, $"{path}: its tree is not ready yet"),
            var tree => await RunAsync(directory, tree),
        };
    }

    /// <summary>Returns the tree of a bucket that has become part of another tree, or null.</summary>
    protected TreeSettings? FindAbsorbedTree(DirectoryRecord directory) =>
        directory.Tree != directory.Id
        && Facts.View().Configuration.Trees.GetValueOrDefault(directory.Id) is { IsOpen: true, IsEnding: false } own
            ? own
            : null;

    protected abstract Task<IFinal> RunAsync(DirectoryRecord directory, TreeSettings tree);
}
