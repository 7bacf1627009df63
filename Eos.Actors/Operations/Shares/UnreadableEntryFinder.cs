using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Searches a moved entry for data of other users that the mover cannot read, including versions and unfinished
/// uploads. The walk runs as root.
/// </summary>
/// <param name="source">The entry's path before the move, which errors show.</param>
/// <param name="current">The entry's path now.</param>
internal sealed class UnreadableEntryFinder(DirectorySession mover, EosPath source, EosPath current)
    : DirectoryClient(new Head(mover.Facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, mover.Facts, mover.Context),
        ITreeVisitor
{
    /// <summary>The hard links that the walk has met, whose files it has yet to look up.</summary>
    private readonly Queue<(TreeNode Directory, FileEntry Link)> _hardLinks = [];

    private Refusal? _error;

    bool ITreeVisitor.HasEnough => _error is not null;

    /// <summary>Returns the error that names the first such entry, or null if there is none.</summary>
    /// <param name="parent">The directory that the entry leaves, whose permissions apply.</param>
    /// <param name="found">A lookup of the entry.</param>
    public async Task<Refusal?> RunAsync(DirectoryRecord parent, DirectoryProtocol.Found found)
    {
        if (found.Entry is ChildEntry tree)
            return await WalkAsync(parent, source.Name, tree);
        if (found.Entry is not FileEntry file)
            return null;

        VisitFile(NodeOf(parent), file with { Name = source.Name });
        await CheckHardLinksAsync();
        return _error ?? await SearchVersionsAsync(parent, found);
    }

    /// <summary>Like <see cref="RunAsync"/>, but searches only the versions of the file that was looked up.</summary>
    public async Task<Refusal?> SearchVersionsAsync(DirectoryRecord parent, DirectoryProtocol.Found found)
    {
        var reply = await AskAsync(Lookup(found.Directory, HiddenNames.VersionsOf(found.Entry!.Name)));
        return reply is DirectoryProtocol.Found { Entry: ChildEntry versions }
            ? await WalkAsync(parent, versions.Name, versions)
            : null;
    }

    TreeStep ITreeVisitor.Plan(TreeNode directory) => TreeStep.Descend;

    void ITreeVisitor.Enter(TreeNode directory)
    {
        var (caller, self) = (directory.CallerIn(mover.Caller), directory.Self!);
        if (!directory.IsVersionDirectory && !Authorization.MayCarryOff(caller, self, null))
            Reject(directory.Path);
    }

    void ITreeVisitor.File(TreeNode directory, FileEntry file) => VisitFile(directory, file);

    void ITreeVisitor.Leave(TreeNode directory) { }

    void ITreeVisitor.Fail(TreeNode directory, Refusal why) => _error ??= why.At(directory.Path);

    Task ITreeVisitor.PauseAsync() => CheckHardLinksAsync();

    private TreeNode NodeOf(DirectoryRecord parent) =>
        new($"{source.Parent}", 0, parent.Id, null, null) { Self = parent };

    private async Task<Refusal?> WalkAsync(DirectoryRecord parent, string name, ChildEntry top)
    {
        var above = NodeOf(parent);
        var walk = new TreeWalk(Context, this, () => Caller, Facts)
        {
            LearnAsync = mover.LearnLinkAsync,
            IncludesUploads = true,
        };
        await walk.RunAsync([new(above.PathOf(name), 1, top.Id, above, top) { Shares = mover.Caller.ShareIn(top.Id) }]);
        return _error;
    }

    private void VisitFile(TreeNode directory, FileEntry entry)
    {
        if (entry.File.IsHardLink)
            _hardLinks.Enqueue((directory, entry));
        else
            RequireReadable(directory, entry);
    }

    /// <summary>Checks the file of each hard link, because the link may be its last name.</summary>
    private async Task CheckHardLinksAsync()
    {
        while (_hardLinks.TryDequeue(out var next))
        {
            var (directory, link) = next;
            var path = EosPath.ParseUnchecked(directory.PathOf(link.Name));
            var now = path.Names[source.Names.Length..].Aggregate(current, (at, name) => at.Child(name));
            var (found, end) = await StatEntryAsync(now, follow: true);
            if (found is FoundFile { Above: { } home } file)
                RequireReadable(directory, new FileEntry(link.Name, PosixRules.Leaving(home, file.Record)));
            else if (end is not Refused { Why: Errno.NoEntry })
                _error ??= new(Errno.Busy, $"{path}: its permissions cannot be read; try again");
        }
    }

    private void RequireReadable(TreeNode directory, FileEntry entry)
    {
        // The file of a version is checked by itself, so only the version's own restrictions remain.
        var caller = directory.CallerIn(mover.Caller);
        if (directory.IsVersionDirectory)
            caller = caller with { Versions = new(directory.Id, MayRead: true, MayRemove: false) };
        if (!Authorization.MayCarryOff(caller, directory.Self!, entry))
            Reject(directory.PathOf(entry.Name));
    }

    private void Reject(string path) => _error ??= Authorization.MoveOutError.At(path);
}
