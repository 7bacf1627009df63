using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>file adjustreplica</c>. Online replicas are checked too, and their filesystems recreate any whose data
/// is missing.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AdjustOperation(AdjustReplicas request, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((path, found), end) = await FindFileAsync(request.Path);
        if (end is not null)
            return end;
        var file = found.Record;
        var content = file.Content;
        if (content.NeedsNoPlace)
            return new Arranged(Op, []);
        var serving = Serving(file);
        var wanted = new AdjustmentRequest(content.Locations, serving, content.Layout, content.Size, Facts.Turn)
        {
            KeepsAll = request.KeepsAll,
        };
        var candidates = ViewRules
            .Candidates(Facts.View(), Facts.Now, Facts.Settings.OfflineAfter)
            .Select(c => c with { Writable = c.Writable && !request.Excluded.Contains(c.Fs) });
        var (plan, refusal) = Adjustment.Plan(wanted, [.. candidates]);
        if (refusal?.Why == Errno.NoSpace)
        {
            var stored = await MeasureStoredSizeAsync(found, serving);
            (plan, refusal) = Adjustment.Plan(wanted with { Size = stored }, [.. candidates]);
        }
        if (refusal is not null)
            return Refuse(refusal, path);

        var text = Capability(path, found.Parent, file, serving);
        if (!plan.Drops.IsEmpty)
            return await DropSurplusAsync(path, found, new DropRequest(file, serving, text));

        Context.Order([.. serving.Select(fs => new FstProtocol.VerifyReplica(fs, text, Whole: false))]);
        var copies = plan.Restorations.Select(
            (r, i) =>
                new ReplicaOrder(r.Target, Op, OrderKind.Copy, file.Id, text)
                {
                    Replaces = r.Replaces,
                    Ordinal = (uint)i,
                }
        );
        var sequel = RepairOf(file);
        var (failure, job) = await AwaitCopiesAsync(found, [.. copies], RunnerProtocol.Repair, sequel);
        if (failure is not null)
            return Refuse(failure, path);

        return new Arranged(
            Op,
            [.. plan.Restorations.Select(r => new ReplicaWork(ReplicaDeed.Make, r.Target, serving[0]) { Job = job })]
        );
    }

    /// <summary>Keeps as many good replicas as the layout requires and drops all others.</summary>
    private async Task<IFinal> DropSurplusAsync(EosPath path, FoundFile found, DropRequest drop)
    {
        var content = drop.File.Content;
        var guard = new DropGuard(Context, Op);
        var verified = (await guard.VerifyAsync(drop))[0];
        if (guard.RefuseOrRepair(drop, verified, content.Layout.Stripes) is { } refusal)
            return Refuse(refusal, path);

        // The stripe index on each filesystem is unknown at this point, so keep all good stripes.
        if (!content.Layout.IsCoded)
            verified = verified with { Good = verified.Good[..content.Layout.Stripes] };
        var surplus = content.Locations.RemoveRange(verified.Good);
        var replies = await ChangeEachAsync(surplus, (fs, call) =>
            new DirectoryProtocol.DropReplica(found.Parent, call, found.Entry.Name, fs) { Keeping = verified }
        );
        var left = replies.Select(reply => FailureOf(reply, path.ToString())).FirstOrDefault(why => why is not null);
        return left is null
            ? new Arranged(Op, [.. surplus.Select(fs => new ReplicaWork(ReplicaDeed.Drop, fs, null))])
            : Refuse(left);
    }
}

/// <summary>Implements <c>file verify</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class VerifyOperation(VerifyReplicas request, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((path, found), end) = await FindFileAsync(request.Path);
        if (end is not null)
            return end;
        var serving = Serving(found.Record);
        var asked = serving.Where(fs => request.Fs is null || fs == request.Fs).ToImmutableArray();
        if (asked.IsEmpty)
            return Refuse(
                Errno.NoEntry,
                request.Fs is { } fs
                    ? $"{path}: no replica on filesystem {fs} is online"
                    : $"{path}: no replica is online"
            );

        if (request.Corrects != 0 && found.Record.Content.Layout.IsCoded)
            return Refuse(
                Errno.NotSupported,
                $"{path}: the size and checksum cannot be corrected from a single stripe"
            );
        if (request.Corrects != 0)
            asked = [asked[0]]; // Several replicas could disagree.
        var text = Capability(path, found.Parent, found.Record, serving);
        if (request is { Corrects: 0, Glance: false, Rate: 0 })
        {
            var job = await RepairAsync(found.Record, asked, text);
            return new Arranged(
                Op,
                [.. asked.Select(fs => new ReplicaWork(ReplicaDeed.Verify, fs, null) { Job = job })]
            );
        }

        return new Arranged(Op, await ExamineAsync(found.Record, asked, text));
    }

    /// <summary>Checks copies. Jobs read at full speed and undo corrections, so only a bad copy gets one.</summary>
    private async Task<ImmutableArray<ReplicaWork>> ExamineAsync(
        FileRecord file,
        ImmutableArray<FsId> places,
        string capability
    )
    {
        var kind = request is { Glance: true, Corrects: 0 } ? OrderKind.Look : OrderKind.Verify;
        var orders = places.Select(fs => new ReplicaOrder(fs, Op, kind, file.Id, capability)
        {
            IsRepair = true,
            Rate = request.Rate,
            Corrects = request.Corrects,
        });
        var results = await Context.OrderAsync([.. orders], Timeout);
        var isBad = results.Any(result => result.Fault != CopyFault.None);
        var job = isBad ? await QueueAsync(RunnerProtocol.Repair, RepairOf(file)) : null;
        return
        [
            .. results.Select(result => new ReplicaWork(ReplicaDeed.Verify, result.Fs, null)
            {
                Job = job,
                Unfinished = WhyUnfinished(result),
            }),
        ];

        string? WhyUnfinished(OrderResult result) =>
            result switch
            {
                { IsPending: true } =>
                    "timed out waiting for the result; the filesystem continues the work it has started",
                { IsDone: false } => result.Text,
                { IsGood: false } when job is null => "the copy is bad; the filesystem is trying to repair it",
                _ => null,
            };
    }

    /// <summary>Repairs copies in place, or else lets the repair service recreate them elsewhere.</summary>
    /// <returns>The name of the job that continues the work, or null if there is none.</returns>
    private async Task<string?> RepairAsync(FileRecord file, ImmutableArray<FsId> places, string capability)
    {
        var orders = places.Select(fs => new ReplicaOrder(fs, Op, OrderKind.Repair, file.Id, capability));
        var sequel = RepairOf(file);
        var (failure, job) = await AwaitOrdersAsync([.. orders], RunnerProtocol.Repair, sequel);
        return failure is null ? job : await QueueAsync(RunnerProtocol.Repair, sequel);
    }
}

/// <summary>Implements <c>file replicate</c> and <c>file move</c>; the target pulls the replica.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CopyReplicaOperation(CopyReplica request, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((path, found), end) = await FindFileAsync(request.Path);
        if (end is not null)
            return end;
        var source = request.Source;
        var target = request.Target;
        if (WhyNot(found.Record, source, target) is { } refusal)
            return Refuse(refusal, path);
        var isStripe = found.Record.Content.Layout.IsCoded;
        if (isStripe && !request.Moves)
            return Refuse(Errno.NotSupported, $"{path}: a stripe can be moved, but not replicated");
        var text = Capability(path, found.Parent, found.Record, SourcesOf(found.Record, source, request.Moves));
        var order = new ReplicaOrder(target, Op, OrderKind.Copy, found.Record.Id, text)
        {
            Replaces = request.Moves ? source : null,
        };
        var sequel = new QueuedCopy(source, target, request.Moves).JobFor(found.Record, Op);
        var (failure, job) = await AwaitCopiesAsync(found, [order], RunnerProtocol.Clone, sequel);
        if (failure is not null)
            return Refuse(failure, path);

        var work = new ReplicaWork(request.Moves ? ReplicaDeed.Move : ReplicaDeed.Make, target, source) { Job = job };
        return new Arranged(Op, [work]);
    }
}

/// <summary>Implements <c>file layout</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LayoutOperation(ChangeLayout request, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((path, found), end) = await FindFileAsync(request.Path);
        if (end is not null)
            return end;
        var (layout, refusal) = Wanted(found.Record.Content.Layout);
        if (refusal is not null)
            return Refuse(refusal, path);
        var reply = await AskAsync(
            new DirectoryProtocol.SetLayout(found.Parent, Call, found.Entry.Name, found.Record.Id, layout)
        );
        return reply is DirectoryProtocol.Done
            ? new Done(Op) { Warning = WarningOf(layout, found.Record.Content.Locations) }
            : Refuse(reply, path);
    }

    /// <summary>Warns if the layout does not fit the file's group, which must hold any new replicas too.</summary>
    private string WarningOf(LayoutId layout, ImmutableArray<FsId> locations)
    {
        var home = locations
            .Select(fs => Facts.View().Filesystems.GetValueOrDefault(fs)?.Report.Identity)
            .FirstOrDefault(known => known is not null);
        var request = PlacementRequest.For(home?.Space ?? Facts.Settings.Usual.Space, layout, 0, 0) with
        {
            Group = home?.Group ?? "",
        };
        return LayoutWarning.Explain(request, Facts.Candidates);
    }

    private (LayoutId Layout, Refusal? Refusal) Wanted(LayoutId now)
    {
        var type = request.Type?.Type ?? now.Type;
        var stripes = request.Stripes ?? request.Type?.Stripes ?? now.Stripes;
        if (now.IsCoded || type is not (LayoutType.Plain or LayoutType.Replica))
            return (
                now,
                new Refusal(
                    Errno.NotSupported,
                    $"cannot change the layout from {now.TypeName} to {(request.Type ?? now).TypeName}: only the number of replicas can be changed"
                )
            );
        if (stripes is < 1 or > LayoutPolicy.MaxStripes)
            return (
                now,
                new Refusal(
                    Errno.Invalid,
                    $"the number of stripes must be 1 to {LayoutPolicy.MaxStripes}, but is {stripes}"
                )
            );
        if (stripes > 1)
            type = LayoutType.Replica; // A plain layout has only one copy.
        return (
            LayoutId.Create(
                type,
                stripes,
                request.Checksum ?? now.Checksum,
                (int)((request.Type ?? now).Value >> 16 & 0xf)
            ),
            null
        );
    }
}

/// <summary>Implements <c>file drop</c>. The file must remain readable from good replicas or stripes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DropReplicaOperation(DropReplica request, VirtualIdentity who, OperationFacts facts)
    : ReplicaOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ((path, found), end) = await FindFileAsync(request.Path);
        if (end is not null)
            return end;
        var file = found.Record;
        var guard = new DropGuard(Context, Op);
        DirectoryProtocol.VerifiedReplicas? verified = null;

        // If there is no such replica, let the directory reply, since it recognizes a retry of a completed drop.
        if (file.Content.Locations.Contains(request.Fs))
        {
            if (ReplicaRules.ValidateRedundancy(file, found.Entry.Name, request.Fs) is { } needed)
                return Refuse(needed, path);
            var drop = DropOf(path, found.Parent, file, request.Fs);
            verified = (await guard.VerifyAsync(drop))[0];
            if (guard.RefuseOrRepair(drop, verified, file.Content.Layout.Needed) is { } refusal)
                return Refuse(refusal, path);
        }
        var command = new DirectoryProtocol.DropReplica(found.Parent, Call, found.Entry.Name, request.Fs);
        return OutcomeOf(await AskAsync(command with { Keeping = verified }), path);
    }
}
