using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>Finds the file or directory that a path names.</summary>
internal sealed class EntryFinder(DirectorySession session, PathWalker walker)
{
    /// <param name="follow">Whether to follow a final symbolic link instead of returning it as a file.</param>
    /// <param name="wakes">Whether to load an unloaded directory instead of reading it from the store.</param>
    public Task<Result<FoundEntry>> StatEntryAsync(EosPath path, bool follow = false, bool wakes = true) =>
        walker.AnchorOf(path) is { } anchor
            ? RequireAsync(anchor, path, FindAnyAsync(path, follow, wakes))
            : FindAnyAsync(path, follow, wakes);

    private async Task<Result<FoundEntry>> RequireAsync(Anchor anchor, EosPath path, Task<Result<FoundEntry>> finding)
    {
        var (found, end) = await finding;
        var isOther = found switch
        {
            FoundFile { Record: var file } => !anchor.IsFile || (file.Inode != anchor.Number && !file.IsHardLink),
            FoundDirectory => false, // The walk has already compared the directory's id.
            _ => end is Refused { Why: Errno.NoEntry or Errno.NotADirectory },
        };
        return isOther ? walker.MovedError(path) : await finding;
    }

    private async Task<Result<FoundEntry>> FindAnyAsync(EosPath path, bool follow, bool wakes)
    {
        var inParent = default(DirectoryProtocol.Found);
        if (!path.IsRoot)
        {
            var ((real, there), missing) = await walker.LookUpInParentAsync(
                path,
                follow: follow || path.MustBeDirectory
            );
            if (missing is not null)
                return new(missing);
            if (session.Authorize(EntryAction.Enter, real, there.Self, there.Entry) is { } denied)
                return session.Refuse(denied, path);
            if (there.Entry is null)
                return walker.NotFoundError(path);
            inParent = there;
            if (there.Entry is ChildEntry child)
                session.Learn(there.Directory, child);
            else if (there.Entry is FileEntry file && !real.IsRoot)
                return path.MustBeDirectory
                    ? session.Refuse(Errno.NotADirectory, $"{path}: is not a directory")
                    : new FoundFile(real, there.Directory, file)
                    {
                        Writer = there.Writer,
                        IsBeingWritten = there.IsBeingWritten,
                        Above = there.Self,
                    };
        }

        var ((place, reply), end) = await walker.AskAtAsync(path, AskFor);
        if (end is not null)
            return new(end);
        if (reply is DirectoryProtocol.Found self)
            return new FoundDirectory(place.Path, self.Self, self.Counts, self.Tree)
            {
                Changes = self.Changes,
                InParent = inParent,
            };
        if (reply is DirectoryProtocol.Page page)
            return new FoundDirectory(place.Path, page.Self, page.Counts, page.Tree);
        return session.Refuse(reply, path);

        IForDirectory AskFor(DirectoryId directory) =>
            wakes ? session.Lookup(directory, "") : new DirectoryProtocol.Peek(directory, session.Facts.NewOp(), "", 1);
    }
}
