using System.Buffers;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>What is to be done about one replica. The capability for reading says what its bytes must be.</summary>
/// <param name="Replaces">Of an attachment: the place that the new replica takes over.</param>
/// <param name="Tries">How often it was refused for the moment.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RestoreJob(RestoreTask Task, ChainGrant Grant, FsId? Replaces, int Tries = 0)
{
    /// <summary>Of a verification: what of the bytes that are found counts from now on.</summary>
    public FstProtocol.Correction Corrects { get; init; }

    /// <summary>Of an attachment: which of the missing stripes is meant, from 0.</summary>
    public int Ordinal { get; init; }

    /// <summary>Of a verification: bytes a second at most; 0: as fast as it goes.</summary>
    public ulong Rate { get; init; }

    /// <summary>Of a conversion: a capability to write the file.</summary>
    public ChainGrant? Target { get; init; }

    /// <summary>The order that waits for the result; null: nobody does.</summary>
    internal ReplicaOrder? Order { get; init; }

    /// <summary>Ends the work when its order is given up.</summary>
    internal CancellationToken Cancel { get; init; }

    /// <summary>Is awaited before the copy is stored; null: it is stored at once.</summary>
    internal Func<Task>? Gather { get; init; }

    public FileId File => Grant.Capability.File;

    /// <summary>What is to be made is a stripe, not all of the file.</summary>
    public bool IsStripe => Grant.Capability.Content.Layout.IsCoded;

    /// <summary>Its time goes into moving bytes. A small file waits for syncs and answers instead.</summary>
    internal bool IsLarge => Grant.Capability.Content.Size is not < (4 << 20);
}

/// <summary>Append only.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RestoreTask
{
    /// <summary>A replica that was found bad is to be made good.</summary>
    Heal = 1,

    /// <summary>A further replica is wanted.</summary>
    Attach = 2,

    /// <summary>See whether the replica is there.</summary>
    Look = 3,

    /// <summary>See whether all its bytes are right.</summary>
    Verify = 4,

    /// <summary>What its bytes are counts from now on.</summary>
    Correct = 5,

    /// <summary>The file is to be stored in another layout.</summary>
    Convert = 6,
}

/// <summary>
/// Compares replicas of one filesystem with what they must be, and makes them from replicas of others. Failures that
/// may happen are <see cref="EosException"/>.
/// </summary>
internal sealed class Restorer(IFilesystemGate gate, IPeers peers)
{
    private const int BlockSize = 256 << 10;
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);
    private readonly StripeMaker _stripes = new(gate, peers);

    /// <summary>What is wrong with this filesystem's replica; null: nothing.</summary>
    public async Task<ReplicaFault?> ExamineAsync(Capability capability, bool whole, ulong rate = 0) =>
        (await JudgeAsync(capability, whole, rate, CancellationToken.None)).Kind;

    /// <summary>The same in detail.</summary>
    public async Task<CopyVerdict> JudgeAsync(Capability capability, bool whole, ulong rate, CancellationToken cancel)
    {
        int? stripe = null;
        try
        {
            using var stored = gate.Disk.Open(capability.File, capability.Open);
            stripe = stored.Head.Stripe?.Index;
            var fault = FaultOfRecord(stored, capability.Content);
            if (fault == CopyFault.None && whole)
                fault = await FaultOfBytesAsync(stored, rate, cancel);
            return Verdict(fault) with
            {
                Length = (ulong)stored.Length,
                HoleBytes = stored.Head.Blocks?.Holes.BytesSavedIn((ulong)stored.Length) ?? 0,
            };
        }
        catch (DiskFault fault) when (fault.Why == Errno.TryAgain)
        {
            throw new EosException(fault.Why, fault.Message);
        }
        catch (DiskFault fault) when (fault.Why == Errno.NoEntry)
        {
            // After a restore, a missing replica may be given up, but not one that is newer than the metadata.
            var isNewer = OverwriteGuard.Forbids(gate.Disk, capability);
            return Verdict(isNewer ? CopyFault.NamespaceChecksum : CopyFault.Missing);
        }
        catch (DiskFault)
        {
            return Verdict(CopyFault.DiskChecksum);
        }

        CopyVerdict Verdict(CopyFault fault) =>
            new(capability.Content.Layout.IsCoded && fault > CopyFault.Missing ? CopyFault.Stripe : fault, stripe);
    }

    /// <summary>Whether all bytes are what their own record says.</summary>
    public async Task<bool> IsIntactAsync(IStoredBytes stored, CancellationToken cancel) =>
        (ulong)stored.Length == stored.Head.Size && await FaultOfBytesAsync(stored, 0, cancel) == CopyFault.None;

    /// <summary>
    /// Reads what is there, writes its record again, and says what the directory is to be told; null: nothing.
    /// </summary>
    public async Task<FstProtocol.CorrectFile?> CorrectAsync(RestoreJob job, OpId op)
    {
        var capability = job.Grant.Capability;
        var wish = job.Corrects;
        if (gate.Disk.FindRecord(job.File) is null && await ExamineAsync(capability, whole: false) is { } fault)
            await MakeAsync(job, fault);
        ReplicaRecord record;
        using (var stored = gate.Disk.Open(job.File, capability.Open))
        {
            var (sum, blocks) = await BlockSums.ReadAsync(stored, gate.Meter, new Pacer(job.Rate, Burst), default);
            record = stored.Record with { Size = (ulong)stored.Length, Checksum = sum, Blocks = blocks };
        }
        gate.Disk.Rewrite(record);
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
    /// Makes the replica from the first of the others that has the right bytes, or the stripe from the others, and lets
    /// the directory know. EIO with the last reason when they do not give it, and the disk's errno when it does not
    /// store it.
    /// </summary>
    /// <param name="fault">What <see cref="ExamineAsync"/> has found.</param>
    public Task MakeAsync(RestoreJob job, ReplicaFault? fault) => AttachAsync(gate, job, () =>
        {
            var capability = job.Grant.Capability;
            if (fault is not null && HasLeftover(capability))
                gate.Disk.Discard(job.File, capability.Open);
            else if (fault is not null && gate.Disk.IsUnsettled(job.File, capability.Open))
                Settle(job.File, capability.Open);
            return job.IsStripe ? MakeStripeAsync(job) : FetchAsync(job);
        });

    /// <summary>The bytes are here already: the directory is told.</summary>
    public Task AttachAsync(RestoreJob job) => AttachAsync(gate, job, () =>
        {
            using var stored = gate.Disk.Open(job.File, job.Grant.Capability.Open);
            return Task.FromResult(stored.Record);
        });

    /// <summary>Nothing can be stored under an open that is not settled.</summary>
    private void Settle(FileId file, OpenId open)
    {
        try
        {
            gate.Disk.Keep(file, open);
        }
        catch (DiskFault fault) when (fault.Why == Errno.NoEntry)
        {
            gate.Disk.Discard(file, open); // an update of bytes that are gone can never be folded
        }
    }

    /// <summary>The disk is touched only within the transfer, of which a file has one at a time.</summary>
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

    /// <summary>The directory knows the file only, and is told of that.</summary>
    private async Task<ReplicaRecord> MakeStripeAsync(RestoreJob job)
    {
        var content = job.Grant.Capability.Content;
        var stripe = await _stripes.MakeAsync(job, HasLeftover(job.Grant.Capability));
        return stripe with { Size = content.Size ?? 0, Checksum = content.Checksum, Stripe = null };
    }

    /// <summary>An earlier try has left complete bytes here, and the directory does not count them.</summary>
    private bool HasLeftover(Capability c) => !c.Locations.Contains(gate.Id) && gate.Disk.IsUnsettled(c.File, c.Open);

    private async Task<ReplicaRecord> FetchAsync(RestoreJob job)
    {
        var last = new EosException(Errno.NoDevice, "there is no other replica to copy from");
        var hasDamagedSource = false;
        foreach (var source in job.Grant.Others.Where(other => other.Place.Fs != gate.Id))
        {
            try
            {
                using var bytes = await peers.ReadAsync(source, 0, job.Cancel);
                return await FetchAsync(job, bytes, source.Place.Fs);
            }
            catch (PeerFault failure)
            {
                last = new EosException(Errno.InputOutput, failure.Message);
                hasDamagedSource |= failure.Why != Errno.NoEntry; // damage behind the first bytes ends the connection
            }
        }

        var salvaged = hasDamagedSource ? await SalvageAsync(job) : null;
        return salvaged ?? await RecordBareAsync(job) ?? throw last;
    }

    /// <summary>Replicas that are damaged in different blocks give the file together. Null: they do not.</summary>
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

    /// <summary>Where only the record is lost, the namespace's checksum vouches for the bytes, or null.</summary>
    private async Task<ReplicaRecord?> RecordBareAsync(RestoreJob job)
    {
        if (
            job.Grant.Capability.Content.Checksum.Hex.Length == 0
            || gate.Disk.OpenBare(job.File) is not var (file, written)
        )
            return null;
        using var bytes = new BareBytes(file, written);
        try
        {
            return gate.Disk.FindRecord(job.File) is null ? await FetchAsync(job, bytes, gate.Id) : null;
        }
        catch (PeerFault)
        {
            return null;
        }
    }

    private async Task<ReplicaRecord> FetchAsync(RestoreJob job, IPeerBytes bytes, FsId source)
    {
        var c = job.Grant.Capability;
        var content = c.Content;
        return await Copier.StoreAsync(
            gate,
            job,
            (content.Size ?? 0, content.Checksum.Type),
            PartsAsync(bytes, job.Cancel),
            Finish
        );

        ReplicaRecord Finish(ulong size, Checksum sum)
        {
            if (size != content.Size || sum != content.Checksum)
                throw new PeerFault(
                    source,
                    Errno.InputOutput,
                    $"filesystem {source} gave {size} bytes with {sum.Hex}, the file has {content.Size} "
                        + $"with {content.Checksum.Hex}"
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
            };
        }
    }

    private static async IAsyncEnumerable<(ReadOnlyMemory<byte>, BlockHoles)> PartsAsync(
        IPeerBytes from,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BlockSize);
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
        if (StoredBytesRules.WhyBroken(stored, content) is null)
            return CopyFault.None;
        if ((ulong)stored.Length != stored.Record.Size)
            return CopyFault.DiskSize;
        return content.Size != stored.Record.Size ? CopyFault.NamespaceSize : CopyFault.NamespaceChecksum;
    }

    /// <summary>Bytes without a checksum of their own still have those of their blocks.</summary>
    private async Task<CopyFault> FaultOfBytesAsync(IStoredBytes stored, ulong rate, CancellationToken cancel)
    {
        var (sum, blocks) = await BlockSums.ReadAsync(stored, gate.Meter, new Pacer(rate, Burst), cancel);
        if (sum != stored.Record.Checksum)
            return CopyFault.DiskChecksum;
        return stored.Record.Blocks is { } known && known != blocks ? CopyFault.BlockChecksum : CopyFault.None;
    }
}

/// <summary>What a filesystem has found of its replica or stripe.</summary>
/// <param name="Stripe">Which stripe its record names.</param>
internal readonly record struct CopyVerdict(CopyFault Fault, int? Stripe)
{
    /// <summary>Bytes that lie there; 0 also if they can't be read.</summary>
    public ulong Length { get; init; }

    /// <inheritdoc cref="OrderResult.HoleBytes"/>
    public ulong HoleBytes { get; init; }

    /// <summary>Null: it is good.</summary>
    public ReplicaFault? Kind =>
        Fault switch
        {
            CopyFault.None => null,
            CopyFault.Missing => ReplicaFault.Missing,
            _ => ReplicaFault.Broken,
        };
}
