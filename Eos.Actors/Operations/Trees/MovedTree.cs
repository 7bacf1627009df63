using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Checks and updates the contents of a directory tree that is renamed. The walks run as root.</summary>
internal sealed class MovedTree(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>Returns an error if the tree contains a locked S3 version, whose key must not change.</summary>
    public async Task<Refusal?> CheckObjectLockAsync(EosPath path)
    {
        var (top, end) = await GetCachedDirectoryAsync(path);
        if (end is not null)
            return null;
        var visitor = new Visitor(
            file => Facts.AuthorizeWithoutPath(Caller, EntryAction.Discard, top.Record, file),
            _ => false
        );
        var (buckets, unread) = HasObjectLock(top.Bucket) ? new([top], null) : await FindLockedBucketsAsync(top.Path);
        if (unread is Refused refused)
            return refused.Refusal.At(path);
        foreach (var locked in buckets)
            await WalkAsync(locked.Path, locked.Directory, visitor);
        return visitor.Error?.At(path);
    }

    private static bool HasObjectLock(DirectoryRecord? bucket) =>
        bucket?.Attributes.ContainsKey(ObjectAttributes.ObjectLock) == true;

    private async Task<Result<List<KnownPlace>>> FindLockedBucketsAsync(EosPath above)
    {
        var found = await new BucketFinder(Facts, Context).FindBelowAsync(above);
        return found.End is null ? found.Value.FindAll(bucket => HasObjectLock(bucket.Record)) : found;
    }

    /// <summary>Adapts a tree that has moved to its new parent.</summary>
    /// <param name="mover">The uid of the user who has moved the tree.</param>
    public async Task AdaptAsync(EosPath path, DirectoryId top, DirectoryRecord from, DirectoryRecord to, uint mover)
    {
        if (
            to.Attributes.ContainsKey(RecycleBin.Key)
            && !from.Attributes.ContainsKey(RecycleBin.Key)
            && await new BinLocator(Facts, Context).FindBinAsync(path) is not null
        )
            await EnableBinAsync(path, top);
        await DropLruRulesAsync(path, top, from, to);

        // Only homes and teams convert an older tree. Anywhere else, its files go on following their directories.
        if (to.IsPosix() && !from.IsPosix() && await new BinLocator(Facts, Context).FindBinAsync(path) is not null)
            await MakePosixAsync(path, top);
        if (RecycleBin.IsInside(path, RecycleBin.Root(Facts.Settings.Instance)))
            return;

        var (before, now) = (ShareOwnerOf(from), ShareOwnerOf(to));
        if (before is not null && before != now && before != $"{mover}")
            await ReplaceShareOwnerAsync(path, top, before, null);
        if (now is not null && before != now)
            await SetShareOwnerAsync(path, top, mover, now);
    }

    /// <summary>Sets <see cref="AttributeKeys.ShareOwner"/> on a user's directories outside those of teams.</summary>
    /// <param name="shareOwner">The attribute's value, or null for the user's uid.</param>
    public Task<Refusal?> SetShareOwnerAsync(EosPath path, DirectoryId top, uint user, string? shareOwner = null) =>
        SetEverywhereAsync(path, top, AttributeKeys.ShareOwner, shareOwner ?? $"{user}", directory =>
            directory.Owner.Uid == user
            && ShareOwnerOf(directory) != (shareOwner ?? $"{user}")
            && !TeamDirectory.Is(directory)
        );

    /// <param name="now">The new uid, or null to remove the attribute.</param>
    public Task<Refusal?> ReplaceShareOwnerAsync(EosPath path, DirectoryId top, string before, string? now) =>
        SetEverywhereAsync(path, top, AttributeKeys.ShareOwner, now, directory => ShareOwnerOf(directory) == before);

    private static string? ShareOwnerOf(DirectoryRecord directory) =>
        directory.Attributes.GetValueOrDefault(AttributeKeys.ShareOwner);

    /// <summary>Removes inherited LRU rules from a tree that has moved out of their scope.</summary>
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

    /// <summary>Enables POSIX permissions on all directories of a tree, including those created concurrently.</summary>
    /// <returns>An error, or null if all directories were updated.</returns>
    public Task<Refusal?> MakePosixAsync(EosPath path, DirectoryId top) =>
        SetEverywhereAsync(path, top, PosixRules.Key, PosixRules.Posix, directory => !directory.IsPosix());

    /// <summary>Enables the recycle bin in all directories of a tree. Returns an error, or null.</summary>
    public Task<Refusal?> EnableBinAsync(EosPath path, DirectoryId top) =>
        SetEverywhereAsync(path, top, RecycleBin.Key, $"{RecycleBin.Root(Facts.Settings.Instance)}/", directory =>
            !directory.Attributes.ContainsKey(RecycleBin.Key)
        );

    /// <param name="value">The value, or null to remove the attribute.</param>
    private async Task<Refusal?> SetEverywhereAsync(
        EosPath path,
        DirectoryId top,
        string key,
        string? value,
        Predicate<DirectoryRecord> lacks
    )
    {
        while (true)
        {
            var visitor = new Visitor(_ => null, lacks);
            await WalkAsync(path, top, visitor);
            if (visitor.Directories.Count == 0)
                return visitor.Error;
            var set = value is null ? NoOptions : NoOptions.Add(key, value);
            await ChangeEachAsync(visitor.Directories, (seed, call) =>
                new DirectoryProtocol.Begin(seed.Id, call, seed)
            );
            var replies = await ChangeEachAsync(visitor.Directories, (directory, call) =>
                new DirectoryProtocol.SetAttributes(
                    directory.Id,
                    call,
                    "",
                    set,
                    value is null ? [key] : [],
                    OnlyNew: false
                )
            );
            visitor.Directories.ForEach(directory => Facts.Cache.Forget(directory.Id));
            if (
                replies.Select(reply => FailureOf(reply, $"{path}")).FirstOrDefault(why => why is not null) is { } error
            )
                return error;
        }
    }

    private Task WalkAsync(EosPath path, DirectoryId top, Visitor visitor) =>
        new TreeWalk(Context, visitor, () => Caller, Facts).RunAsync([new TreeNode($"{path}", 0, top, null, null)]);

    private sealed class Visitor(Func<FileEntry, Refusal?> check, Predicate<DirectoryRecord> isWanted) : ITreeVisitor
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

        public void File(TreeNode directory, FileEntry file) => Error = check(file);

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) => Error = why;

        public Task PauseAsync() => Task.CompletedTask;
    }
}
