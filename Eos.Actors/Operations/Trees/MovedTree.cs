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
    /// A locked version keeps its key, so no directory above it moves. Null: it may move.
    /// </summary>
    public async Task<Refusal?> CheckObjectLockAsync(EosPath path)
    {
        var (top, end) = await KnowAsync(path);
        if (end is not null)
            return null;
        var visitor = new Visitor(file => RetentionRules.Validate(Caller, Intent.RenameOut, file), _ => false);
        foreach (var locked in HasObjectLock(top.Bucket) ? [top] : await FindLockedBucketsAsync(top.Path))
            await WalkAsync(locked.Path, locked.Directory, visitor);
        return visitor.Error?.At(path);
    }

    private static bool HasObjectLock(DirectoryRecord? bucket) =>
        bucket?.Attributes.ContainsKey(ObjectAttributes.ObjectLock) == true;

    private async Task<List<KnownPlace>> FindLockedBucketsAsync(EosPath above) =>
        (await new BucketFinder(Facts, Context).FindBelowAsync(above)).FindAll(bucket => HasObjectLock(bucket.Record));

    /// <summary>Adapts a tree that has moved to its new parent.</summary>
    public async Task AdaptAsync(EosPath path, DirectoryId top, DirectoryRecord from, DirectoryRecord to)
    {
        await DropLruRulesAsync(path, top, from, to);
        if (to.IsPosix() && !from.IsPosix())
            await MakePosixAsync(path, top);
    }

    /// <summary>A tree that has left the reach of an LRU rule loses the copies of it that it has inherited.</summary>
    private async Task DropLruRulesAsync(EosPath path, DirectoryId top, DirectoryRecord from, DirectoryRecord to)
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

    /// <summary>Gives POSIX permissions to all directories of a tree, also to those that are made meanwhile.</summary>
    /// <returns>Why a directory has none. Null: all have.</returns>
    public async Task<Refusal?> MakePosixAsync(EosPath path, DirectoryId top)
    {
        while (true)
        {
            var visitor = new Visitor(_ => null, directory => !directory.IsPosix());
            await WalkAsync(path, top, visitor);
            if (visitor.Directories.Count == 0)
                return visitor.Error;
            var set = NoOptions.Add(PosixRules.Key, PosixRules.Posix);
            await ChangeEachAsync(visitor.Directories, (seed, call) =>
                new DirectoryProtocol.Begin(seed.Id, call, seed)
            );
            var replies = await ChangeEachAsync(visitor.Directories, (directory, call) =>
                new DirectoryProtocol.SetAttributes(directory.Id, call, "", set, [], OnlyNew: false)
            );
            visitor.Directories.ForEach(directory => Facts.Cache.Forget(directory.Id));
            if (replies.Select(reply => WhyLeft(reply, $"{path}")).FirstOrDefault(why => why is not null) is { } error)
                return error;
        }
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
