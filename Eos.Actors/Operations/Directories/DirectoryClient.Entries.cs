using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>What a path names, file or directory.</summary>
public partial class DirectoryClient
{
    /// <param name="Path">Without symbolic links.</param>
    protected abstract record FoundEntry(EosPath Path);

    protected sealed record FoundFile(EosPath Path, DirectoryId Parent, FileEntry Entry) : FoundEntry(Path)
    {
        public FileRecord Record => Entry.File;

        /// <inheritdoc cref="DirectoryProtocol.Found.Writer"/>
        internal FsId? Writer { get; init; }

        /// <summary>What its directory has said of itself in the same answer.</summary>
        internal DirectoryRecord? Above { get; init; }
    }

    /// <param name="Tree">What is in it and below.</param>
    protected sealed record FoundDirectory(
        EosPath Path,
        DirectoryRecord Record,
        DirectoryCounts Counts,
        TreeCounts Tree
    ) : FoundEntry(Path);

    /// <param name="follow">A symbolic link is what it points to; else it is a file.</param>
    /// <param name="wakes">A directory that sleeps is woken, not read in its sleep.</param>
    protected Task<Result<FoundEntry>> FindAsync(EosPath path, bool follow = false, bool wakes = true) =>
        AnchorOf(path) is { } anchor
            ? RequireAsync(anchor, path, FindAnyAsync(path, follow, wakes))
            : FindAnyAsync(path, follow, wakes);

    private async Task<Result<FoundEntry>> RequireAsync(Anchor anchor, EosPath path, Task<Result<FoundEntry>> finding)
    {
        var (found, end) = await finding;
        var isOther = found switch
        {
            FoundFile { Record: var file } => !anchor.IsFile || (file.Inode != anchor.Number && !file.IsHardLink),
            FoundDirectory => false, // the walk to it has compared
            _ => end is Gateway.GatewayProtocol.Refused { Why: Errno.NoEntry or Errno.NotADirectory },
        };
        return isOther ? Moved(path) : await finding;
    }

    private async Task<Result<FoundEntry>> FindAnyAsync(EosPath path, bool follow, bool wakes)
    {
        if (!path.IsRoot)
        {
            var ((real, there), missing) = await LookAtAsync(path, follow: follow || path.MustBeDirectory);
            if (missing is not null)
                return new(missing);
            if (AccessRules.Check(Caller, there.Self, Intent.Enter, there.Entry) is { } denied)
                return Refuse(denied, path);
            if (there.Entry is null)
                return NotThere(path);
            if (there.Entry is ChildEntry child)
                Learn(there.Directory, child);
            else if (there.Entry is FileEntry file && !real.IsRoot)
                return path.MustBeDirectory
                    ? Refuse(Errno.NotADirectory, $"{path}: is not a directory")
                    : new FoundFile(real, there.Directory, file) { Writer = there.Writer, Above = there.Self };
        }

        var ((place, reply), end) = await AskAtAsync(path, AskFor);
        if (end is not null)
            return new(end);
        if (reply is DirectoryProtocol.Found self)
            return new FoundDirectory(place.Path, self.Self, self.Counts, self.Tree);
        if (reply is DirectoryProtocol.Page page)
            return new FoundDirectory(place.Path, page.Self, page.Counts, page.Tree);
        return Refuse(reply, path);

        IForDirectory AskFor(DirectoryId directory) =>
            wakes ? Lookup(directory, "") : new DirectoryProtocol.Peek(directory, facts.NewOp(), "", 1);
    }
}
