using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Implements <c>find</c>. Entries are filtered on the server.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FindOperation(Find request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (rules, refusal) = FindRules.Of(request.Query);
        if (rules is null)
            return Refuse(refusal!);
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var (found, end) = await FindAsync(path, wakes: false);
        if (end is not null)
            return end;

        var report = new TreeReport(Op, Context, Facts);
        var limits = FindLimits.Find(AccessBook.Parse(Facts.Instance()), Who, Facts.Users(), Facts.Settings);
        var visitor = new Visitor(request.Query, rules, report, Facts, limits)
        {
            Shared = new SharedFiles(DirectorySession.OfRoot(Facts, Context)) { AvoidsLoading = true },
        };
        if (found is FoundDirectory directory)
        {
            var way = await FindResumePointAsync(path, directory.Record.Id, request.After);
            var walk = new TreeWalk(Context, visitor, () => Caller, Facts)
            {
                LearnAsync = LearnLinkAsync,
                Limit = LimitBelow(path, found.Path),
            };
            await walk.RunAsync(way);
        }
        else if (found is FoundFile file && request.After.Length == 0)
            await visitor.AddAsync(path.ToString(), file.Parent, file.Entry);
        await report.SendAsync();
        return visitor.HasEnough
            ? Refuse(
                Errno.TooBig,
                $"{path}: too many results; the limits are {limits.Files} files, {limits.Directories} directories"
            )
            : report.Done;
    }

    private sealed class Visitor(
        FindQuery query,
        FindRules rules,
        TreeReport report,
        OperationFacts facts,
        FindLimits limits
    ) : ITreeVisitor
    {
        private (string Path, DirectoryId Parent, FileEntry Entry)? _hardLink;

        public required SharedFiles Shared { get; init; }

        /// <summary>Whether the results exceed the limits.</summary>
        public bool HasEnough => limits.AreOver(report.Files, report.Directories);

        public TreeStep Plan(TreeNode directory) => rules.Plan(directory.Entry?.Name ?? "", directory.Depth);

        public void Enter(TreeNode directory)
        {
            report.At = directory.Path;
            if (
                HasEnough
                || directory.Self is not { } self
                || !rules.Fits(directory.Entry?.Name ?? EosPath.ParseUnchecked(directory.Path).Name, self)
            )
                return;
            report.Directories++;
            if (query.Detail == FindDetail.Counts)
                return;
            var row = new TreeRow(directory.Path, EntryKind.Directory, "");
            report.Add(
                query.Detail == FindDetail.Paths
                    ? row
                    : row with
                    {
                        Directory = self,
                        Counts = directory.Counts,
                        Tree = directory.Tree,
                    }
            );
        }

        public void File(TreeNode directory, FileEntry file)
        {
            if (query.MaxDepth is { } deepest && directory.Depth >= deepest)
                return;
            if (file.File.IsHardLink)
                _hardLink = (directory.PathOf(file.Name), directory.Id, file);
            else if (!HardLinkRules.IsShared(file))
                Add(directory.PathOf(file.Name), directory.Id, file);
        }

        /// <summary>Adds a file to the results. A hard link is shown as its target file.</summary>
        public async Task AddAsync(string path, DirectoryId parent, FileEntry entry)
        {
            if (await Shared.ResolveAsync(parent, entry) is FileEntry file)
                Add(path, parent, file);
        }

        private void Add(string path, DirectoryId parent, FileEntry file)
        {
            report.At = path;
            if (HasEnough || !rules.Fits(file.Name, file.File, facts.View()))
                return;
            report.Files++;
            if (query.Detail == FindDetail.Counts)
                return;
            var row = new TreeRow(path, file.File.IsLink ? EntryKind.Link : EntryKind.File, file.File.Link);
            report.Add(
                query.Detail == FindDetail.Paths
                    ? row
                    : row with
                    {
                        File = file.File,
                        Parent = parent,
                        Unlinked = file.Unlinked,
                    }
            );
        }

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) =>
            report.Fail(directory.Path, why.Why, "no permissions to read directory " + directory.Path);

        public async Task PauseAsync()
        {
            if (_hardLink is var (path, parent, entry))
                await AddAsync(path, parent, entry);
            _hardLink = null;
            await report.SendIfDueAsync();
        }
    }
}
