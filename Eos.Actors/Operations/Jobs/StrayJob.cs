using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Classifies a copy that has no row in the index. A repair adds the copy to its file if the file lacks one, or deletes
/// it once all registered copies are verified.
/// </summary>
internal sealed class StrayJob(SourceItem item, FsId fs, JobStart start) : JobOperation(item, start)
{
    /// <summary>Whether to repair an unregistered copy. If false, it is only reported.</summary>
    public bool Repairs { get; init; }

    /// <summary>Whether to delete a copy that belongs to no file, as requested by an administrator.</summary>
    public bool DeletesOrphan { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        // A drained filesystem serves no reads, but still lists and deletes its files.
        if (
            !ViewRules
                .Filesystems(Facts.View(), [fs], Facts.Now, Facts.Settings.OfflineAfter)
                .Any(one => one.Active == Activity.Online)
        )
            return Facts.View().Filesystems.ContainsKey(fs)
                ? Ended(new Refusal(Errno.NetworkUnreachable, $"filesystem {fs} is offline"))
                : ResultWithTag("");

        // Copies are created and deleted concurrently, so check the index both before and after listing the disk.
        if (await IsIndexedAsync())
            return ResultWithTag("");

        var order = new ReplicaOrder(fs, Facts.NewOp(), OrderKind.List, new(Item.File.Value - 1), "") { Limit = 1 };
        var list = (await Context.OrderAsync([order]))[0];
        if (!list.IsDone)
            return Ended(FailureOf(list));
        if (list.Listed is not [var record] || record.File != Item.File || await IsIndexedAsync())
            return ResultWithTag("");
        if (await FindAsync() is not { } found)
            return await ConcludeOrphanAsync(record);
        if (found.Record.Content is { Fills.IsEmpty: false } filled && filled.Holders.Contains(fs))
            return ResultWithTag("");
        if (!Repairs || Places.PresenceOf(fs) != Presence.Online || !Facts.DeletionPause.Allows(DeletionKind.Cleanup))
            return ResultWithTag(Finding.UnregisteredTag);

        var failure = await RepairAsync(found, record);
        return ResultWithTag(failure is null ? "" : Finding.UnregisteredTag, failure);
    }

    private JobResult ResultWithTag(string tag, Refusal? failure = null) =>
        Ended(failure) with
        {
            Stray = new Stray(Item.File, fs, tag),
        };

    private async Task<bool> IsIndexedAsync()
    {
        if (await HasRowAsync(NamespaceIndex.Replicas))
            return true;
        return await HasRowAsync(NamespaceIndex.Unlinked);
    }

    private async Task<bool> HasRowAsync(string index) =>
        await Context.ReadRowsAsync(index, NamespaceIndex.Key(fs, Item.File), default, 1) is not { Rows: [] };

    private async Task<JobResult> ConcludeOrphanAsync(ReplicaRecord record)
    {
        if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(Item.File)) is { Name.Length: > 0 })
            return Ended(new Refusal(Errno.TryAgain, "the file is being renamed"));

        if (!DeletesOrphan)
            return ResultWithTag(Finding.OrphanTag);
        if (!Facts.DeletionPause.Allows(DeletionKind.Cleanup))
            return ResultWithTag(Finding.OrphanTag, DeletionPause.Refusal);

        // This order has no reply. The job succeeds when a retry no longer finds the copy.
        Context.Order([new FstProtocol.DropReplicas(fs, record.Directory, [Item.File])]);
        return ResultWithTag(
            Finding.OrphanTag,
            new Refusal(Errno.TryAgain, $"filesystem {fs} is deleting the orphaned copy")
        );
    }

    private async Task<Refusal?> RepairAsync(FoundFile found, ReplicaRecord record)
    {
        var content = found.Record.Content;
        var isSame = record.Open == found.Record.Open;
        if (!isSame && record.Generation > content.Generation)
            return new Refusal(Errno.Exists, $"filesystem {fs} has newer data than the namespace: see 'ns salvage'");

        var health = Places.Evaluate(content);
        if (isSame && content.Locations.Length < content.Layout.Stripes)
        {
            var sources = SourcesOf(health, null).DefaultIfEmpty(fs);
            var condition = new PlaceCondition(content.Locations, RepairWaitForWriter);
            return await RunOrderAsync(OrderFor(fs, OrderKind.Copy, found, sources) with { Condition = condition }, 0);
        }

        return await VerifyRegisteredCopiesAsync(found, health) ?? await DropAsync(found);
    }

    private async Task<Refusal?> VerifyRegisteredCopiesAsync(FoundFile found, FileHealth health)
    {
        var lacking = new Refusal(
            Errno.InputOutput,
            $"the copy on filesystem {fs} is kept: the file lacks good copies"
        );
        if (health.State != FileState.Healthy)
            return lacking;

        var places = found.Record.Content.Locations;
        var results = await Context.OrderAsync([
            .. places.Select(place => OrderFor(place, OrderKind.Verify, found, places)),
        ]);
        return results.All(result => result.IsGood) ? null : lacking;
    }

    private async Task<Refusal?> DropAsync(FoundFile found)
    {
        var file = found.Record;
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.DropReplica(
            found.Parent,
            call,
            found.Entry.Name,
            fs
        )
        {
            Keeping = new(file.Id, file.Open, file.Content.Generation, file.Content.Locations),
            IsUnregistered = true,
        });
        return reply is DirectoryProtocol.Done ? null : RefusalOf(reply, found.Entry.Name);
    }
}
