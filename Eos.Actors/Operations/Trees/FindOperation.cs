using System.ComponentModel;
using Eos.Api;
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
        var (found, end) = await StatEntryAsync(path, wakes: false);
        if (end is not null)
            return end;

        var report = new TreeReport(Op, Context, Facts);
        var limits = FindLimits.Find(AccessBook.Parse(Facts.Instance()), Who, Facts.Users(), Facts.Settings);
        var visitor = new Visitor(request.Query, rules, report, Facts, limits)
        {
            Shared = new SharedFiles(DirectorySession.OfRoot(Facts, Context)) { AvoidsLoading = true },
            Writes = new(Op, Facts, Context),
            IsOnlyShared = node => !Caller.Shares.IsEmpty && node.SharesOf(Caller) is { IsExclusive: true },
            Show = (node, record) => record.ShownTo(node.CallerIn(Caller), node.Self),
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
        {
            var parent = new TreeNode($"{path.Parent}", 0, file.Parent, null, null) { Self = file.Above };
            await visitor.AddAsync(path.ToString(), parent, file.Entry);
        }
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
        /// <summary>A hard link or delegated file, which needs further queries.</summary>
        private (TreeNode Directory, FileEntry Entry)? _deferred;

        public required SharedFiles Shared { get; init; }

        public required BufferedWrites Writes { get; init; }

        /// <summary>Whether the results exceed the limits.</summary>
        public bool HasEnough => limits.AreOver(report.Files, report.Directories);

        /// <summary>Checks whether only a share gives access to a directory, which excludes its versions.</summary>
        public required Predicate<TreeNode> IsOnlyShared { get; init; }

        /// <summary>Returns a file's record as the caller may see it.</summary>
        public required Func<TreeNode, FileRecord, FileRecord> Show { get; init; }

        public TreeStep Plan(TreeNode directory) =>
            directory.IsVersionDirectory && IsOnlyShared(directory)
                ? TreeStep.Skip
                : rules.Plan(directory.Entry?.Name ?? "", directory.Depth);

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
            if (HardLinkRules.IsShared(file))
                return;
            if (file.File is { IsHardLink: true } or { Opened.Delegation: not null })
                _deferred = (directory, file);
            else
                Add(directory.PathOf(file.Name), directory, file);
        }

        /// <summary>Adds a file to the results. A hard link is shown as its target file.</summary>
        /// <remarks>The buffered writes of the rest of the page are flushed at the same time.</remarks>
        public async Task AddAsync(string path, TreeNode directory, FileEntry entry)
        {
            var parent = directory.Id;
            if (await Shared.ResolveAsync(parent, entry) is not LinkOutcome.Present { Entry: FileEntry file })
                return;

            if (Writes.Add(parent, file.Name, file.File))
            {
                foreach (var next in directory.Remaining.OfType<FileEntry>())
                    Writes.Add(parent, next.Name, next.File);
                await Writes.FlushAsync();
                if (await Writes.LookUpAsync(parent, file.Name) is { Entry: FileEntry flushed })
                    file = flushed with { Name = file.Name };
            }

            Add(path, directory, file);
        }

        private void Add(string path, TreeNode directory, FileEntry file)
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
                        File = Show(directory, file.File),
                        Parent = directory.Id,
                        Unlinked = file.Unlinked,
                    }
            );
        }

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) =>
            report.Fail(directory.Path, why.Why, "no permissions to read directory " + directory.Path);

        public async Task PauseAsync()
        {
            if (_deferred is var (directory, entry))
                await AddAsync(directory.PathOf(entry.Name), directory, entry);
            _deferred = null;
            await report.SendIfDueAsync();
        }
    }
}
