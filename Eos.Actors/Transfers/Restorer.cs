using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>What is to be done about one replica. The capability for reading says what its bytes must be.</summary>
/// <param name="Replaces">Of an attachment: the place that the new replica takes over.</param>
/// <param name="Tries">How often it was refused for the moment.</param>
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

    public FileId File => Grant.Capability.File;

    /// <summary>What is to be made is a stripe, not all of the file.</summary>
    public bool IsStripe => Grant.Capability.Content.Layout.IsCoded;
}

/// <summary>Append only.</summary>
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
    public async Task<ReplicaFault?> ExamineAsync(Capability capability, bool whole, ulong rate = 0)
    {
        try
        {
            using var stored = gate.Disk.Open(capability.File, capability.Open);
            var isRight = StoredBytesRules.WhyBroken(stored, capability.Content) is null;
            return isRight && (!whole || await BytesAreRightAsync(stored, rate)) ? null : ReplicaFault.Broken;
        }
        catch (DiskFault fault) when (fault.Why == Errno.TryAgain)
        {
            throw new EosException(fault.Why, fault.Message);
        }
        catch (DiskFault fault)
        {
            return fault.Why == Errno.NoEntry ? ReplicaFault.Missing : ReplicaFault.Broken;
        }
    }

    /// <summary>
    /// Reads what is there, writes its record anew, and says what the directory is to be told; null: nothing.
    /// </summary>
    public async Task<FstProtocol.CorrectFile?> CorrectAsync(RestoreJob job, OpId op)
    {
        var capability = job.Grant.Capability;
        var wish = job.Corrects;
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
    /// Makes the replica from the first of the others that has the right bytes, and lets the directory know. EIO with
    /// the last reason when none has, and the disk's errno when it does not store them.
    /// </summary>
    /// <param name="fault">What <see cref="ExamineAsync"/> has found.</param>
    public async Task MakeAsync(RestoreJob job, ReplicaFault? fault)
    {
        if (fault is not null && HasLeftover(job.Grant.Capability))
            gate.Disk.Discard(job.File, job.Grant.Capability.Open);
        if (job.IsStripe)
        {
            await MakeStripeAsync(job);
            return;
        }

        Exception last = new EosException(Errno.NoDevice, "there is no other replica to copy from");
        foreach (var source in job.Grant.Others.Where(other => other.Place.Fs != gate.Id))
        {
            var transfer = await gate.BeginAsync(
                job.Grant.Capability with
                {
                    Operation = CapabilityOperation.Restore,
                },
                CancellationToken.None
            );
            ReplicaRecord record;
            try
            {
                record = await FetchAsync(source);
            }
            catch (DiskFault here) // no other source helps
            {
                gate.End(transfer);
                throw new EosException(here.Why, here.Message);
            }
            catch (PeerFault failure)
            {
                gate.End(transfer);
                last = failure;
                continue;
            }

            await gate.AttachAsync(transfer, record, job.Replaces);
            return;
        }

        throw last as EosException ?? new EosException(Errno.InputOutput, last.Message);
    }

    /// <summary>The same of a stripe. The directory knows the file only, and is told of that.</summary>
    private async Task MakeStripeAsync(RestoreJob job)
    {
        var capability = job.Grant.Capability;
        var content = capability.Content;
        var transfer = await gate.BeginAsync(
            capability with
            {
                Operation = CapabilityOperation.Restore,
            },
            CancellationToken.None
        );
        ReplicaRecord stripe;
        try
        {
            stripe = await _stripes.MakeAsync(job, HasLeftover(capability));
        }
        catch
        {
            gate.End(transfer);
            throw;
        }
        var file = stripe with { Size = content.Size ?? 0, Checksum = content.Checksum, Stripe = null };
        await gate.AttachAsync(transfer, file, job.Replaces);
    }

    /// <summary>The bytes are here already: the directory is told.</summary>
    public async Task AttachAsync(RestoreJob job)
    {
        ReplicaRecord record;
        using (var stored = gate.Disk.Open(job.File, job.Grant.Capability.Open))
            record = stored.Record;
        var transfer = await gate.BeginAsync(
            job.Grant.Capability with
            {
                Operation = CapabilityOperation.Restore,
            },
            CancellationToken.None
        );
        await gate.AttachAsync(transfer, record, job.Replaces);
    }

    /// <summary>An earlier try has left complete bytes here, and the directory does not count them.</summary>
    private bool HasLeftover(Capability c) => !c.Locations.Contains(gate.Id) && gate.Disk.IsUnsettled(c.File, c.Open);

    private async Task<ReplicaRecord> FetchAsync(ChainGrant source)
    {
        var c = source.Capability;
        var content = source.Capability.Content;
        using var bytes = await peers.ReadAsync(source, 0, CancellationToken.None);
        using var upload = gate.Disk.BeginAnew(c.File, c.Open, content.Size ?? 0, content.Checksum.Type);
        var size = await CopyAsync(bytes, upload);
        var value = upload.Sum();
        if (size != content.Size || value != content.Checksum)
            throw new PeerFault(
                source.Place.Fs,
                Errno.InputOutput,
                $"filesystem {source.Place.Fs} gave {size} bytes with {value.Hex}, the file has {content.Size} "
                    + $"with {content.Checksum.Hex}"
            );
        var record = new ReplicaRecord(
            c.File,
            c.Directory,
            c.Open,
            size,
            value,
            content.Layout,
            bytes.Modified,
            c.Grant.Uid
        )
        {
            Generation = c.Generation,
        };
        upload.Complete(record);
        return record;
    }

    private async Task<ulong> CopyAsync(IPeerBytes from, IUpload upload)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BlockSize);
        try
        {
            for (long at = 0; ; )
            {
                var read = await from.ReadAsync(buffer, CancellationToken.None);
                if (read == 0)
                    return (ulong)at;
                upload.Write(buffer.AsSpan(0, read), at);
                gate.Meter.Wrote(read);
                at += read;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Bytes without a checksum of their own still have those of their blocks.</summary>
    private async Task<bool> BytesAreRightAsync(IStoredBytes stored, ulong rate)
    {
        var (sum, blocks) = await BlockSums.ReadAsync(stored, gate.Meter, new Pacer(rate, Burst), default);
        return sum == stored.Record.Checksum && (stored.Record.Blocks is not { } known || known == blocks);
    }
}
