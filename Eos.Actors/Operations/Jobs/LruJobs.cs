using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Removes what the LRU service selects, like <c>rm</c> run by root, so the recycle bin policy applies.
/// </summary>
internal abstract class LruJob(JobStart start) : Operation(start.Head, RecycleBin.Keeper, start.Facts)
{
    /// <summary>Checks whether a path is exempt from cleanup: the instance's proc tree and file versions.</summary>
    public static bool IsExempt(EosPath path, string instance) =>
        path.Names is ["eos", var name, "proc", ..] && name == instance || path.Role.IsFileHistory();

    /// <summary>Removes a file unless it changed after it was selected. A skipped file is not an error.</summary>
    /// <returns>The error, such as EBUSY for a file that is being written, or null.</returns>
    protected async Task<Refusal?> RemoveAsync(EosPath path, DirectoryId directory, FileRecord judged)
    {
        if (!Facts.DeletionPause.Allows(DeletionKind.Expiry))
            return DeletionPause.Refusal;
        if (
            await AskAsync(Lookup(directory, path.Name)) is not DirectoryProtocol.Found { Entry: FileEntry entry } found
        )
            return null;

        var file = entry.File;
        if (file.Id != judged.Id || file.Times.Changed != judged.Times.Changed)
            return null;
        if (HardLinkRules.IsShared(entry))
            return null; // Removed with its last hard link.

        if (await Shared.FollowHardLinkAsync(found) is not { Entry: FileEntry stored } contents)
            return null;
        if (contents.IsBeingWritten)
            return BeingWritten(path);
        var target = new FoundFile(path, contents.Directory, stored) { Writer = contents.Writer };
        if (await CheckUncommittedWritesAsync(target) is { } busy)
            return busy;

        var answer = await WithOwnIdAsync(call =>
            new RemoveFileOperation(new RemoveFile(HeadOf(call), path.ToString()) { Only = file.Id }, Who, Facts)
            {
                Unwritten = file.Open,
            }.RunAsync(Context)
        );
        return answer is Refused { Why: Errno.NoEntry or Errno.Stale } ? null : JobResult.Of(answer).Failure;
    }

    /// <summary>Removes an empty directory. A missing or non-empty directory is not an error.</summary>
    protected async Task<Refusal?> RemoveEmptyAsync(EosPath path)
    {
        if (!Facts.DeletionPause.Allows(DeletionKind.Expiry))
            return DeletionPause.Refusal;

        var answer = await WithOwnIdAsync(call =>
            new RemoveDirectoryOperation(new RemoveDirectory(HeadOf(call), path.ToString()), Who, Facts)
            {
                IsStep = true,
            }.RunAsync(Context)
        );
        return answer is Refused { Why: Errno.NoEntry or Errno.NotEmpty } ? null : JobResult.Of(answer).Failure;
    }

    private static Refusal BeingWritten(EosPath path) => new(Errno.Busy, $"{path}: the file is being written");

    /// <summary>
    /// Queries the data servers for uncommitted in-place writes, which the namespace cannot see. The writer's
    /// filesystem is included, because it is not among the locations of a file that has moved.
    /// </summary>
    /// <returns>EBUSY if a server has such writes or does not respond, otherwise null.</returns>
    private async Task<Refusal?> CheckUncommittedWritesAsync(FoundFile file)
    {
        var places = Facts.Places with { Overdue = start.Options.Overdue };
        var servers = file.Record.Content.Locations.Union(file.Writer is { } writer ? [writer] : []);
        foreach (var fs in servers.Where(fs => places.PresenceOf(fs) != Presence.Dead))
        {
            var length = places.PresenceOf(fs) == Presence.Online ? await AskAnsweredLengthAsync(file, fs) : null;
            if (length is null)
                return new Refusal(
                    Errno.Busy,
                    $"{file.Path}: cannot check for active writes, because filesystem {fs} does not respond"
                );
            if (length > 0)
                return BeingWritten(file.Path);
        }

        return null;
    }
}

internal sealed class ExpiryJob(SourceItem item, JobStart start) : LruJob(start)
{
    protected override async Task<IFinal> RunAsync() =>
        new JobResult(
            Op,
            await RemoveAsync(item.Walked!.Path.Child(item.Entry!.Name), item.Directory, item.Entry.File)
        );
}

/// <summary>Removes one hard link if the age and size of the linked file match an expiry rule.</summary>
internal sealed class HardLinkExpiryJob(SourceItem item, LruPolicy policy, JobStart start) : LruJob(start)
{
    protected override async Task<IFinal> RunAsync()
    {
        var link = item.Entry!;
        var isExpired =
            await Shared.ResolveAsync(item.Directory, link) is LinkOutcome.Resolved { Entry: FileEntry file }
            && policy.Expiries.Any(rule => rule.Matches(file, Facts.ExpiryTime));
        var path = item.Walked!.Path.Child(link.Name);
        return new JobResult(Op, isExpired ? await RemoveAsync(path, item.Directory, link.File) : null);
    }
}

/// <summary>Removes a directory that is still empty, unchanged, and at its path.</summary>
internal sealed class EmptyDirectoryJob(WalkedDirectory directory, JobStart start) : LruJob(start)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (found, _) = await StatEntryAsync(directory.Path);
        if (
            found is not FoundDirectory { Record: var now }
            || now.Id != directory.Record.Id
            || now.Times.Changed != directory.Record.Times.Changed
        )
            return new JobResult(Op, null);

        return new JobResult(Op, await RemoveEmptyAsync(directory.Path));
    }
}

/// <summary>A job that always fails, so that an invalid rule appears among the service's failures.</summary>
internal sealed class FaultyRuleJob(EosPath directory, Refusal why, JobStart start) : LruJob(start)
{
    protected override Task<IFinal> RunAsync() => Task.FromResult<IFinal>(Refuse(why, directory));
}

/// <summary>
/// Removes the oldest files of a quota node whose project usage exceeds the high watermark, down to the low watermark.
/// The job counts the files itself, because quota totals lag by a few seconds.
/// </summary>
internal sealed class WatermarkJob(WalkedDirectory node, (double Low, double High) marks, JobStart start)
    : LruJob(start)
{
    protected override async Task<IFinal> RunAsync()
    {
        if (
            await AskAsync(new QuotaProtocol.ReadQuota(node.Record.Id, Facts.NewOp()))
            is not QuotaProtocol.QuotaRead quota
        )
            return new JobResult(Op, null);

        var limit = quota.Book.Limits.GetValueOrDefault(QuotaSubject.Project).Volume;
        if (limit == 0)
            return Refuse(Errno.Invalid, $"{node.Path}: watermarks require a project volume quota (gid 99)");
        if (quota.Book.UsageOf(QuotaSubject.Project, quota.Usage).Physical <= marks.High * limit)
            return new JobResult(Op, null);

        for (var (mark, before) = (marks.High, ulong.MaxValue); ; mark = marks.Low)
        {
            var oldest = new OldestFiles(Facts.Settings.Instance);
            await new TreeWalk(Context, oldest, () => Caller, Facts).RunAsync([
                new TreeNode(node.Path.ToString(), 0, node.Record.Id, null, null),
            ]);
            if (oldest.Bytes <= mark * limit || oldest.Bytes >= before)
                return new JobResult(Op, null);

            before = oldest.Bytes;
            if (await RemoveOldestAsync(oldest, oldest.Bytes - (marks.Low * limit)) is { } failure)
                return new JobResult(Op, failure);
        }
    }

    private async Task<Refusal?> RemoveOldestAsync(OldestFiles oldest, double bytes)
    {
        foreach (var (path, directory, file) in oldest.OldestFirst.TakeWhile(_ => bytes > 0))
        {
            var failure = SharedNames.HasLinks(file)
                ? await RemoveNamesAsync(EosPath.ParseUnchecked(path).Parent, directory, file)
                : await RemoveAsync(EosPath.ParseUnchecked(path), directory, file);
            if (failure is null)
                bytes -= Usage.Measure(file).Physical;
            else if (failure.Why != Errno.Busy)
                return failure;
        }

        return null;
    }

    /// <summary>Removes all hard links to a file. By its turn, the last link has become the file itself.</summary>
    private async Task<Refusal?> RemoveNamesAsync(EosPath parent, DirectoryId directory, FileRecord file)
    {
        foreach (var name in SharedNames.Of(file).Local)
        {
            var reply = await AskAsync(Lookup(directory, name));
            if (reply is not DirectoryProtocol.Found { Entry: FileEntry { File: var named } })
                continue;
            if (named.Open != file.Open && named.Link != HiddenNames.SharedOf(file))
                continue;
            if (await RemoveAsync(parent.Child(name), directory, named) is { } failure)
                return failure;
        }

        return null;
    }

    /// <summary>
    /// Sums the bytes of a quota node and collects its oldest files. Skips what cannot be removed: nested quota nodes,
    /// versions, and the recycle bin, which removals may fill.
    /// </summary>
    private sealed class OldestFiles(string instance) : ITreeVisitor
    {
        private const int MaxKept = 10_000;

        private readonly PriorityQueue<(string Path, DirectoryId Directory, FileRecord File), long> _youngestFirst =
            new();
        private (TreeNode? Directory, bool Counts) _last;

        public ulong Bytes { get; private set; }

        public IEnumerable<(string Path, DirectoryId Directory, FileRecord File)> OldestFirst =>
            _youngestFirst.UnorderedItems.OrderByDescending(kept => kept.Priority).Select(kept => kept.Element);

        public TreeStep Plan(TreeNode directory) =>
            directory.Parent is { Parent: not null, Self.IsQuotaNode: true } ? TreeStep.Skip : TreeStep.Descend;

        public void File(TreeNode directory, FileEntry file)
        {
            if (_last.Directory != directory)
                _last = (directory, Counts(directory));
            var role = EntryRoles.OfFile(EntryRoles.OfName(directory.Entry?.Name ?? ""), file.Name, file.File);
            if (!_last.Counts || role.IsObjectHistory())
                return;

            Bytes += Usage.Measure(file.File).Physical;
            if (
                file.File.Content.Size == 0
                || !(role.IsCurrent() || (HardLinkRules.IsShared(file) && !SharedNames.HasRemoteLinks(file.File)))
            )
                return;

            _youngestFirst.Enqueue(
                (directory.PathOf(file.Name), directory.Id, file.File),
                -file.File.Times.Changed.Nanoseconds
            );
            if (_youngestFirst.Count > MaxKept)
                _youngestFirst.Dequeue();
        }

        private bool Counts(TreeNode directory) =>
            directory is not { Parent: not null, Self.IsQuotaNode: true }
            && EosPath.Parse(directory.Path).Path is { } path
            && !IsExempt(path, instance);

        public void Enter(TreeNode directory) { }

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) { }

        public Task PauseAsync() => Task.CompletedTask;
    }
}
