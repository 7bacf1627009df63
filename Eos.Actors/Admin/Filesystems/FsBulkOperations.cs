using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>fs clone</c>, which queues copies of the files that the source has and the target lacks. Safe to
/// repeat; <c>fs compare</c> shows what is left.
/// </summary>
internal sealed class FsCloneOperation(
    Administer request,
    FsId source,
    FsId target,
    VirtualIdentity who,
    OperationFacts facts
) : FsRowsOperation(request, source, who, facts)
{
    protected override async Task HandleAsync(IReadOnlyList<FsFile> files, bool isLast)
    {
        var jobs = new List<(FsFile File, StoredJob Job)>();
        foreach (var file in files)
        {
            if (file.Record is not { } record || record.Content.Locations.Contains(target))
                continue;
            if (WhyNot(record, Fs, target) is { } refusal)
                Lines.Add($"error: {file.Path}: {refusal.Text}");
            else
                jobs.Add((file, new QueuedCopy(Fs, target, Moves: false).JobFor(record, Op)));
        }

        var change = new RunnerProtocol.ChangeJobs(RunnerProtocol.Clone, [.. jobs.Select(queued => queued.Job)], []);
        var isQueued = jobs.Count == 0 || await RunnerProtocol.SendAsync(Context, change, Facts.Settings.NodePatience);
        Lines.AddRange(
            from queued in jobs
            select isQueued
                ? $"success: scheduled replication from source fs={Fs} => target fs={target} path={PlainText.Name(queued.File.Path)}"
                : $"error: {queued.File.Path}: the master did not respond"
        );
        if (isLast && isQueued && (jobs.Count > 0 || Request.From != 0))
            Lines.Add("info: 'eos service queue clone' lists the unfinished jobs");
    }
}

/// <summary>
/// Implements <c>fs dropfiles</c>, which drops each replica on a filesystem as <c>file drop</c> does. Replicas that a
/// file needs are kept and reported. If forced, even last replicas are removed from the namespace at once, and the data
/// stays on disk. Files left short of copies are queued for repair.
/// </summary>
internal sealed class FsDropFilesOperation(
    Administer request,
    FsId fs,
    bool isForced,
    VirtualIdentity who,
    OperationFacts facts
) : FsRowsOperation(request, fs, who, facts)
{
    protected override async Task HandleAsync(IReadOnlyList<FsFile> files, bool isLast)
    {
        var there = files.Where(f => f.Record is not null).ToList();
        var verified = isForced ? [] : await VerifyAsync(there);
        var dropping = there.Where(file => isForced || verified.ContainsKey(file.Id)).ToList();
        var replies = await ChangeEachAsync(dropping, (file, call) =>
            isForced
                ? new DirectoryProtocol.TagPlace(file.Parent, call, file.Name, Fs, PlaceTag.Remove)
                : new DirectoryProtocol.DropReplica(file.Parent, call, file.Name, Fs) { Keeping = verified[file.Id] }
        );
        Lines.AddRange(
            dropping.Zip(replies, (file, reply) =>
                reply is DirectoryProtocol.Done
                    ? $"success: dropped stripe on fs={Fs} path={PlainText.Name(file.Path)}"
                    : $"error: {RefusalOf(reply, file.Path).Text}"
            )
        );
        await QueueRepairsAsync(
            dropping.Where((_, i) => replies[i] is DirectoryProtocol.Done).Select(file => file.Record!)
        );
    }

    /// <param name="dropped">The files as they were before the drop.</param>
    private async Task QueueRepairsAsync(IEnumerable<FileRecord> dropped)
    {
        ImmutableArray<StoredJob> jobs =
        [
            .. from file in dropped
            let left = file.Content.Locations.Length - 1
            where left >= file.Content.Layout.Needed && left < file.Content.Layout.Stripes
            select RepairOf(file) with
            {
                IsSmall = StoredJob.IsOfSmall(file),
            },
        ];
        var change = new RunnerProtocol.ChangeJobs(RunnerProtocol.Repair, jobs, []);
        if (!jobs.IsEmpty && !await RunnerProtocol.SendAsync(Context, change, Facts.Settings.NodePatience))
            Lines.Add($"error: the master did not respond; {jobs.Length} files lack a copy until the next repair pass");
    }

    /// <summary>Returns the files that stay readable without this filesystem, and reports the others.</summary>
    private async Task<Dictionary<FileId, DirectoryProtocol.VerifiedReplicas>> VerifyAsync(List<FsFile> files)
    {
        var guard = new DropGuard(Context, Op);
        var drops = files.ConvertAll(file =>
            DropOf(EosPath.Parse(file.Path).Path ?? EosPath.Root.Child(file.Name), file.Parent, file.Record!, Fs)
        );
        var readable = new Dictionary<FileId, DirectoryProtocol.VerifiedReplicas>();
        foreach (var (file, drop, verified) in files.Zip(drops, await guard.VerifyAsync(drops)))
        {
            var refusal = ReplicaRules.ValidateRedundancy(drop.File, file.Name, Fs)
                ?? guard.RefuseOrRepair(drop, verified, drop.File.Content.Layout.Needed);
            if (refusal is not null)
                Lines.Add($"error: {file.Path}: {refusal.Text}");
            else
                readable[file.Id] = verified;
        }
        return readable;
    }
}

/// <summary>
/// Implements <c>fs dropghosts</c>, which removes index rows that have no file. The directory that owns a row checks it
/// and removes it.
/// </summary>
/// <param name="only">The files to consider, or empty for all.</param>
internal sealed class FsDropGhostsOperation(
    Administer request,
    FsId fs,
    ImmutableHashSet<FileId> only,
    VirtualIdentity who,
    OperationFacts facts
) : FsRowsOperation(request, fs, who, facts)
{
    protected override async Task HandleAsync(IReadOnlyList<FsFile> files, bool isLast)
    {
        var ghosts = files
            .Where(f => f.Record is null && (only.IsEmpty || only.Contains(f.Id)))
            .GroupBy(f => f.Parent, f => f.Id)
            .Select(g => (Directory: g.Key, Files: g.ToImmutableArray()))
            .ToList();
        var replies = await ChangeEachAsync(ghosts, (some, call) =>
            new DirectoryProtocol.DropGhosts(some.Directory, call, Fs, some.Files)
        );
        foreach (var (ghost, reply) in ghosts.Zip(replies))
        foreach (var file in ghost.Files)
            Lines.Add(await DescribeAsync(file, reply));
    }

    private async Task<string> DescribeAsync(FileId file, DirectoryProtocol.IReply? reply)
    {
        if (reply is not DirectoryProtocol.Done)
            return $"error: {RefusalOf(reply, $"fxid={file}").Text}";

        // The directory keeps the row of a file that is being moved to another directory.
        return await ReadRowAsync(file) is null
            ? $"success: dropped ghost entry fxid={file} from fs={Fs}"
            : $"info: kept fxid={file} on fs={Fs}: the file is being moved to another directory";
    }
}

/// <summary>
/// Implements <c>fs boot --syncmgm</c>: the filesystem checks that it has every replica that the namespace lists.
/// Missing ones are rebuilt from other copies.
/// </summary>
internal sealed class FsResyncOperation(
    Administer request,
    FstProtocol.FsIdentity fs,
    VirtualIdentity who,
    OperationFacts facts
) : FsRowsOperation(request, fs.Id, who, facts)
{
    protected override async Task HandleAsync(IReadOnlyList<FsFile> files, bool isLast)
    {
        var looks = new List<(FileRecord File, ReplicaOrder Order)>();
        foreach (var file in files)
        {
            if (file.Record is not { } record || EosPath.Parse(file.Path).Path is not { } path)
                continue;
            if (!record.Content.Locations.Contains(Fs))
                continue; // The data that a fill uses is not expected to match the file.
            var capability = Capability(path, file.Parent, record, [Fs, .. Serving(record).Remove(Fs)]);
            looks.Add((record, new ReplicaOrder(Fs, Op, OrderKind.Look, record.Id, capability) { IsRepair = true }));
        }

        // Read the view before requesting the boot, because a booting filesystem is briefly unavailable.
        var serves = looks.Count > 0 && Serving(looks[0].File).Contains(Fs);
        if (Request.From == 0)
        {
            Context.Order([new FstProtocol.OrderBoot(Fs)]);
            Lines.Add(FsBootOperation.Line(fs));
        }

        var results = await Context.OrderAsync([.. looks.Select(look => look.Order)], serves ? Timeout : TimeSpan.Zero);
        var bad = looks.Where((_, i) => results[i].Fault != CopyFault.None).Select(look => look.File).ToList();
        if (bad.Count > 0)
            Lines.Add($"info: missing or wrong on fs={Fs}: {bad.Count}; {await QueueRepairsAsync(bad)}");
        if (results.Count(result => !result.IsDone) is > 0 and var unknown)
            Lines.Add($"info: fs={Fs} returned no result for {unknown} file(s); run the command again");
    }

    /// <summary>Queues repair jobs, and returns a message that says how the files will be repaired.</summary>
    private async Task<string> QueueRepairsAsync(List<FileRecord> files)
    {
        var change = new RunnerProtocol.ChangeJobs(RunnerProtocol.Repair, [.. files.Select(RepairOf)], []);
        return await RunnerProtocol.SendAsync(Context, change, Facts.Settings.NodePatience)
            ? "'eos service queue repair' lists the unfinished jobs"
            : "the filesystem tries to repair them";
    }
}
