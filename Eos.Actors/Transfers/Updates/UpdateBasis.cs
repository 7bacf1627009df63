using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The local replica or stripe that an update is based on. If it is missing, outdated or damaged, it is repaired from
/// the other locations and the failed step is retried.
/// </summary>
internal sealed class UpdateBasis(Admission to, TransferSettings settings)
{
    private const int MaxBlocksToLoad = 1024;
    private static readonly TimeSpan MaxRepairTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The repair timeout, which expires before the head considers this location dead.</summary>
    private TimeSpan Timeout =>
        settings.PeerTimeout / 2 < MaxRepairTimeout ? settings.PeerTimeout / 2 : MaxRepairTimeout;

    /// <summary>The holes in the old data. Set by <see cref="PrepareAsync"/>.</summary>
    public BlockHoles Holes { get; private set; } = BlockHoles.None;

    /// <summary>
    /// Ensures that the old data has its final name and has block checksums, which are reused for unchanged blocks.
    /// </summary>
    /// <returns>The new record, except for its size and checksums.</returns>
    public async Task<ReplicaRecord> PrepareAsync(Instant modified, CancellationToken cancel)
    {
        var capability = to.Grant.Capability;
        ReplicaRecord record;
        try
        {
            // The directory has committed the old data, or it would not have allowed the update.
            await to.Lane.Express.RunAsync(() => to.Gate.Disk.Keep(capability.File, capability.Updates!.Value), cancel);
            record = await ExamineAsync(cancel);
        }
        catch (DiskFault fault) when (fault.Why is Errno.NoEntry or Errno.InputOutput)
        {
            // A service may have removed this copy. The mount's retry gets the current locations from a gateway.
            if (capability.IsFollowUp && fault.Why == Errno.NoEntry)
                throw new EosException(Errno.Busy, $"file {capability.File} was changed or moved since it was opened");
            using (
                var newer = await to.Lane.RunAsync(
                    () => to.Gate.Disk.OpenNewer(capability.File, capability.Generation - 1),
                    cancel
                )
            )
                if (newer is not null)
                    throw new EosException(Errno.Busy, $"file {capability.File} was changed since it was opened");
            var kind = fault.Why == Errno.NoEntry ? ReplicaFault.Missing : ReplicaFault.Broken;
            await RepairAsync(kind, cancel);
            if (
                await to.Lane.RunAsync(
                    () => to.Gate.Disk.IsUnsettled(capability.File, capability.Updates!.Value),
                    cancel
                )
            )
                throw new EosException(
                    Errno.TryAgain,
                    $"the repaired copy of file {capability.File} has not been accepted by its directory yet"
                );
            record = await ExamineAsync(cancel);
        }
        Holes = record.Blocks?.Holes ?? BlockHoles.None;
        return record with
        {
            Directory = capability.Directory,
            Open = capability.Open,
            Modified = modified,
            Uid = capability.Grant.Uid,
            Generation = capability.Generation,
            Lineage = capability.Lineage,
            Appends = 0,
            Blocks = null,
            Update = null,
            OfFile = null,
        };
    }

    /// <summary>Runs an idempotent disk call, and retries it after a repair if it finds the old data damaged.</summary>
    public async ValueTask RunAsync(Action step, CancellationToken cancel)
    {
        try
        {
            await to.Lane.RunAsync(step, CancellationToken.None);
        }
        catch (DiskFault fault) when (fault.BasisFault is { } kind)
        {
            await RepairAsync(kind, cancel);
            await to.Lane.RunAsync(step, CancellationToken.None);
        }
    }

    private Task RepairAsync(ReplicaFault fault, CancellationToken cancel) =>
        to.Gate.RepairAsync(to.BasisSigner!.Sign(to.Grant), fault, Timeout, cancel);

    private async Task<ReplicaRecord> ExamineAsync(CancellationToken cancel)
    {
        var capability = to.Grant.Capability;
        var disk = to.Gate.Disk;
        using var stored = await to.Lane.RunAsync(() => disk.Open(capability.File, capability.Updates!.Value), cancel);
        // Loading the table detects damage now. A large replica's is left to the steps that need it.
        var isLarge = stored.Head is { Stripe: null, Blocks.Unread.Count: > MaxBlocksToLoad };
        var record = isLarge ? stored.Head : await to.Lane.Express.RunAsync(() => stored.Record, cancel);
        if ((ulong)stored.Length != record.Size)
            throw new DiskFault(
                Errno.InputOutput,
                $"the length of file {record.File} on disk differs from its stored size"
            );
        if (record.Blocks is not null)
            return record;
        var (sum, blocks) = await BlockSums.ReadAsync(stored, to.Lane, to.Gate.Meter, new Pacer(0, default), cancel);
        if (sum != record.Checksum)
            throw new DiskFault(
                Errno.InputOutput,
                $"the data of file {record.File} on disk does not match its stored checksum"
            );
        await to.Lane.RunAsync(() => disk.Rewrite(record with { Blocks = blocks }), cancel);
        return record;
    }
}
