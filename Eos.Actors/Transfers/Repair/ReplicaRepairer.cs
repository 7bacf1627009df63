using System.Buffers;
using System.Runtime.CompilerServices;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Verifies a filesystem's replicas and rebuilds them from other filesystems. Expected failures throw
/// <see cref="EosException"/>.
/// </summary>
internal sealed class ReplicaRepairer(IFilesystemGate gate, IPeers peers)
{
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);
    private readonly StripeMaker _stripes = new(gate, peers);

    /// <summary>Returns the local replica's fault, or null if it is good.</summary>
    public async Task<ReplicaFault?> ExamineAsync(Capability capability, bool whole, ulong rate = 0) =>
        (await CheckAsync(capability, whole, rate, CancellationToken.None)).Kind;

    /// <summary>Checks the local replica and returns a detailed result.</summary>
    public async Task<CopyCheckResult> CheckAsync(
        Capability capability,
        bool whole,
        ulong rate,
        CancellationToken cancel
    )
    {
        var result = await CheckVersionAsync(capability, whole, rate, cancel);
        return result.Fault is CopyFault.None or CopyFault.Missing
            ? result
            : await new UpdatedCopyCheck(gate, capability).RunAsync(whole, new Pacer(rate, Burst), cancel) ?? result;
    }

    private async Task<CopyCheckResult> CheckVersionAsync(
        Capability capability,
        bool whole,
        ulong rate,
        CancellationToken cancel
    )
    {
        var lane = LaneOf(capability);
        int? stripe = null;
        IStoredBytes? stored = null;
        try
        {
            var result = await lane.RunAsync(
                () =>
                {
                    stored = gate.Disk.Open(capability.File, capability.Open);
                    stripe = stored.Head.Stripe?.Index;
                    return Verdict(FaultOfRecord(stored, capability.Content)) with
                    {
                        Length = (ulong)stored.Length,
                        HoleBytes = stored.Head.Blocks?.Holes.BytesSavedIn((ulong)stored.Length) ?? 0,
                    };
                },
                cancel
            );
            if (result.Fault != CopyFault.None || !whole)
                return result;

            var sums = await BlockSums.ReadAsync(stored!, lane, gate.Meter, new Pacer(rate, Burst), cancel);
            var record = await lane.RunAsync(() => stored!.Record, cancel);
            return result with { Fault = Verdict(FaultOfSums(record, sums)).Fault };
        }
        catch (DiskFault fault) when (fault.Why == Errno.TryAgain)
        {
            throw new EosException(fault.Why, fault.Message);
        }
        catch (DiskFault fault) when (fault.Why == Errno.NoEntry)
        {
            // After a metadata restore, a missing replica may be dropped, but not one newer than the metadata.
            var isNewer = await lane.RunAsync(() => OverwriteGuard.Forbids(gate.Disk, capability), cancel);
            return Verdict(isNewer ? CopyFault.NamespaceChecksum : CopyFault.Missing);
        }
        catch (DiskFault)
        {
            return Verdict(CopyFault.DiskChecksum);
        }
        finally
        {
            stored?.Dispose();
        }

        CopyCheckResult Verdict(CopyFault fault) =>
            new(capability.Content.Layout.IsCoded && fault > CopyFault.Missing ? CopyFault.Stripe : fault, stripe);
    }

    /// <summary>Checks whether a pack item matches its own record.</summary>
    public bool IsIntact(IStoredBytes item)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent((int)item.Length);
        using var summer = new BlockSummer(item.Head.Checksum.Type);
        var read = item.ReadUnchecked(buffer.Memory.Span, 0);
        summer.Append(buffer.Memory.Span[..read]);
        gate.Meter.Read(read);
        return (ulong)read == item.Head.Size && FaultOfSums(item.Record, summer.Finish()) == CopyFault.None;
    }

    /// <summary>Rewrites the record from the actual data. Returns the correction for the directory, or null.</summary>
    public async Task<FstProtocol.CorrectFile?> CorrectAsync(RestoreJob job, OpId op)
    {
        var capability = job.Grant.Capability;
        var wish = job.Corrects;
        var lane = LaneOf(capability);
        var known = await lane.RunAsync(() => gate.Disk.FindRecord(job.File));
        if (known is null && await ExamineAsync(capability, whole: false) is { } fault)
            await MakeAsync(job, fault);
        ReplicaRecord record;
        using (var stored = await lane.RunAsync(() => gate.Disk.Open(job.File, capability.Open)))
        {
            var (sum, blocks) = await BlockSums.ReadAsync(
                stored,
                lane,
                gate.Meter,
                new Pacer(job.Rate, Burst),
                default
            );
            record = await lane.RunAsync(() =>
                stored.Record with
                {
                    Size = (ulong)stored.Length,
                    Checksum = sum,
                    Blocks = blocks,
                }
            );
        }
        await lane.RunAsync(() => gate.Disk.Rewrite(record));
        if ((wish & (FstProtocol.Correction.Checksum | FstProtocol.Correction.Size)) == 0)
            return null;
        return new FstProtocol.CorrectFile(
            capability.Directory,
            op,
            new FstProtocol.Held(job.File, capability.Open),
            gate.Id,
            capability.Path[(capability.Path.LastIndexOf('/') + 1)..],
            wish.HasFlag(FstProtocol.Correction.Size) ? record.Size : null,
            wish.HasFlag(FstProtocol.Correction.Checksum) ? record.Checksum : null
        );
    }

    /// <summary>
    /// Rebuilds the replica from the first good copy, or the stripe from the other stripes, and notifies the directory.
    /// Fails with EIO and the last error if no source works, or with the disk's errno if the write fails.
    /// </summary>
    /// <param name="fault">The result of <see cref="ExamineAsync"/>.</param>
    public Task MakeAsync(RestoreJob job, ReplicaFault? fault) => AttachAsync(gate, job, async () =>
        {
            var capability = job.Grant.Capability;
            if (fault is not null)
                await LaneOf(capability).RunAsync(() => ClearEarlierAttempt(capability));
            return await (job.IsStripe ? MakeStripeAsync(job) : FetchAsync(job));
        });

    /// <summary>Registers an existing local copy with the directory.</summary>
    public Task AttachAsync(RestoreJob job) => AttachAsync(gate, job, async () => await LaneOf(job.Grant.Capability)
                .RunAsync(() =>
                {
                    using var stored = gate.Disk.Open(job.File, job.Grant.Capability.Open);
                    return stored.Record;
                }));

    private DiskLane LaneOf(Capability capability) => gate.Meter.Scheduler.For(capability);

    private void ClearEarlierAttempt(Capability c)
    {
        if (HasLeftover(c))
            gate.Disk.Discard(c.File, c.Open);
        else if (gate.Disk.IsUnsettled(c.File, c.Open))
            Settle(gate.Disk, c.File, c.Open);
    }

    /// <summary>Settles an open, since nothing can be stored under an unsettled one.</summary>
    public static void Settle(IDisk disk, FileId file, OpenId open)
    {
        try
        {
            disk.Keep(file, open);
        }
        catch (DiskFault fault) when (fault.Why == Errno.NoEntry)
        {
            disk.Discard(file, open); // An update of missing data can never be merged.
        }
    }

    /// <summary>Writes to disk within a transfer, which is exclusive per file, and commits the result.</summary>
    public static async Task AttachAsync(IFilesystemGate gate, RestoreJob job, Func<Task<ReplicaRecord>> store)
    {
        var restore = job.Grant.Capability with { Operation = CapabilityOperation.Restore };
        var transfer = await gate.BeginAsync(restore, CancellationToken.None);
        ReplicaRecord record;
        try
        {
            record = await store();
        }
        catch (DiskFault here)
        {
            gate.End(transfer);
            throw new EosException(here.Why, here.Message);
        }
        catch
        {
            gate.End(transfer);
            throw;
        }

        await gate.CommitAsync(
            new FilesystemProtocol.Finish(transfer, record)
            {
                Replaces = job.Replaces,
                Condition = job.Order?.Condition ?? restore.Rebuilt?.Condition,
            }
        );
    }

    /// <summary>Rebuilds a stripe and returns the file's record, as directories have no stripe records.</summary>
    private async Task<ReplicaRecord> MakeStripeAsync(RestoreJob job)
    {
        var content = job.Grant.Capability.Content;
        var hasLeftover = await LaneOf(job.Grant.Capability).RunAsync(() => HasLeftover(job.Grant.Capability));
        var stripe = await _stripes.MakeAsync(job, hasLeftover);
        return stripe with { Size = content.Size ?? 0, Checksum = content.Checksum, Stripe = null };
    }

    /// <summary>Checks whether an earlier attempt left a complete copy that the directory does not list.</summary>
    private bool HasLeftover(Capability c) => !c.Locations.Contains(gate.Id) && gate.Disk.IsUnsettled(c.File, c.Open);

    private async Task<ReplicaRecord> FetchAsync(RestoreJob job)
    {
        var last = new EosException(Errno.NoDevice, "there is no other replica to copy from");
        var hasDamagedSource = false;
        foreach (var source in job.Grant.Others.Where(other => other.Place.Fs != gate.Id))
        {
            try
            {
                // Readers of earlier versions continue only in a copy that knows how many appends it ends with.
                var known = source.Capability.Generation > 0 ? await peers.DescribeAsync(source, job.Cancel) : null;
                using var bytes = await peers.ReadAsync(source, 0, job.Cancel);
                var appends = known?.Open == source.Capability.Open ? known.Appends : 0;
                return await FetchAsync(job, bytes, source.Place.Fs, appends);
            }
            catch (PeerFault failure)
            {
                last = new EosException(Errno.InputOutput, ErrorText.Of(failure));
                hasDamagedSource |= failure.Why != Errno.NoEntry; // Damage after the first bytes breaks the connection.
            }
        }

        var salvaged = hasDamagedSource ? await SalvageAsync(job) : null;
        return salvaged ?? await RecoverLostRecordAsync(job) ?? throw last;
    }

    /// <summary>Combines replicas that are damaged in different blocks. Returns null if that fails.</summary>
    private async Task<ReplicaRecord?> SalvageAsync(RestoreJob job)
    {
        using var bytes = new SalvagedBytes(gate, peers, job.Grant);
        try
        {
            return await FetchAsync(job, bytes, gate.Id);
        }
        catch (PeerFault)
        {
            return null;
        }
    }

    /// <summary>Recreates a lost record if the local data has the namespace's checksum, or returns null.</summary>
    private async Task<ReplicaRecord?> RecoverLostRecordAsync(RestoreJob job)
    {
        if (job.Grant.Capability.Content.Checksum.Hex.Length == 0)
            return null;

        var lane = LaneOf(job.Grant.Capability);
        if (await lane.RunAsync(() => gate.Disk.OpenBare(job.File)) is not var (file, written))
            return null;
        using var bytes = new BareBytes(file, written, lane);
        try
        {
            var record = await lane.RunAsync(() => gate.Disk.FindRecord(job.File));
            return record is null ? await FetchAsync(job, bytes, gate.Id) : null;
        }
        catch (PeerFault)
        {
            return null;
        }
    }

    private async Task<ReplicaRecord> FetchAsync(RestoreJob job, IPeerBytes bytes, FsId source, uint appends = 0)
    {
        var c = job.Grant.Capability;
        var content = c.Content;
        return await Copier.StoreAsync(
            gate,
            job,
            (content.Size ?? 0, content.Checksum.Type),
            PartsAsync(bytes, content.Size ?? 0, job.Cancel),
            Finish
        );

        ReplicaRecord Finish(ulong size, Checksum sum)
        {
            if (size != content.Size || sum != content.Checksum)
                throw new PeerFault(
                    source,
                    Errno.InputOutput,
                    $"filesystem {source} sent {size} bytes with checksum {sum.Hex}, but the file has {content.Size} bytes with checksum {content.Checksum.Hex}"
                );

            return new ReplicaRecord(
                c.File,
                c.Directory,
                c.Open,
                size,
                sum,
                content.Layout,
                bytes.Modified,
                c.Grant.Uid
            )
            {
                Generation = c.Generation,
                Lineage = c.Lineage,
                Appends = appends,
            };
        }
    }

    private static async IAsyncEnumerable<(ReadOnlyMemory<byte>, BlockHoles)> PartsAsync(
        IPeerBytes from,
        ulong size,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Clamp(size, Capability.SmallBytes, Copier.StepBytes));
        try
        {
            while (await from.ReadAsync(buffer, cancel) is var read and > 0)
                yield return (buffer.AsMemory(0, read), from.Holes);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static CopyFault FaultOfRecord(IStoredBytes stored, CapabilityContent content)
    {
        if (StoredBytesRules.FindMismatch(stored, content) is null)
            return CopyFault.None;
        if ((ulong)stored.Length != stored.Record.Size)
            return CopyFault.DiskSize;
        return content.Size != stored.Record.Size ? CopyFault.NamespaceSize : CopyFault.NamespaceChecksum;
    }

    /// <summary>Verifies the file checksum and the block checksums, which exist even without a file checksum.</summary>
    private static CopyFault FaultOfSums(ReplicaRecord record, (Checksum Whole, BlockTable Blocks) sums)
    {
        if (sums.Whole != record.Checksum)
            return CopyFault.DiskChecksum;
        return record.Blocks is { } known && known != sums.Blocks ? CopyFault.BlockChecksum : CopyFault.None;
    }
}

/// <summary>The result of checking a local replica or stripe.</summary>
/// <param name="Stripe">The stripe index in its record.</param>
internal readonly record struct CopyCheckResult(CopyFault Fault, int? Stripe)
{
    /// <summary>The stored length in bytes, or 0 if unreadable.</summary>
    public ulong Length { get; init; }

    /// <inheritdoc cref="OrderResult.HoleBytes"/>
    public ulong HoleBytes { get; init; }

    /// <summary>The fault category, or null if the copy is good.</summary>
    public ReplicaFault? Kind =>
        Fault switch
        {
            CopyFault.None => null,
            CopyFault.Missing => ReplicaFault.Missing,
            _ => ReplicaFault.Broken,
        };
}
