using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>What the rename of a directory means for all that lies in it. The walks run as root.</summary>
internal sealed class MovedTree(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>
    /// A locked version keeps its key, so no directory of its bucket above it moves. Null: it may move.
    /// </summary>
    public async Task<Refusal?> CheckObjectLockAsync(EosPath path)
    {
        var (top, end) = await KnowAsync(path);
        if (end is not null || top.Bucket?.Attributes.ContainsKey(ObjectAttributes.ObjectLock) != true)
            return null;

        var visitor = new Visitor(file => RetentionRules.Validate(Caller, Intent.RenameOut, file), _ => false);
        await WalkAsync(path, top.Directory, visitor);
        return visitor.Error?.At(path);
    }

    /// <summary>A tree that has left the reach of an LRU rule loses the copies of it that it has inherited.</summary>
    public async Task DropLruRulesAsync(EosPath path, DirectoryId top, DirectoryRecord from, DirectoryRecord to)
    {
        var left = from
            .Attributes.Where(rule => rule.Key.StartsWith(LruRules.Prefix, StringComparison.Ordinal))
            .Except(to.Attributes)
            .ToList();
        if (left.Count == 0)
            return;

        var visitor = new Visitor(_ => null, directory => directory.Attributes.Intersect(left).Any());
        await WalkAsync(path, top, visitor);
        await ChangeEachAsync(visitor.Directories, (directory, call) =>
            new DirectoryProtocol.SetAttributes(
                directory.Id,
                call,
                "",
                NoOptions,
                [.. directory.Attributes.Intersect(left).Select(rule => rule.Key)],
                OnlyNew: false
            )
        );
    }

    private Task WalkAsync(EosPath path, DirectoryId top, Visitor visitor) =>
        new TreeWalk(Context, visitor, () => Caller, Facts).RunAsync([new TreeNode($"{path}", 0, top, null, null)]);

    private sealed class Visitor(Func<FileRecord, Refusal?> check, Predicate<DirectoryRecord> isWanted) : ITreeVisitor
    {
        public Refusal? Error { get; private set; }

        public List<DirectoryRecord> Directories { get; } = [];

        public bool HasEnough => Error is not null;

        public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

        public void Enter(TreeNode directory)
        {
            if (isWanted(directory.Self!))
                Directories.Add(directory.Self!);
        }

        public void File(TreeNode directory, FileEntry file) => Error = check(file.File);

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) => Error = why;

        public Task PauseAsync() => Task.CompletedTask;
    }
}
