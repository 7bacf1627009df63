using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Sends an upload that this node receives to its locations: to all replicas at once if the capability lets it, and
/// otherwise to the head. A local disk needs no connection. A location that fails throws <see cref="PeerFault"/>.
/// </summary>
internal sealed class ReplicaSender(DataServer server, HandleServer handles)
{
    /// <summary>Checks whether the caller may commit the upload, or its head is on this node.</summary>
    public bool Serves(Capability upload) => upload.IsHeld || server.Dependencies.Find(upload.Places[0].Fs) is not null;

    /// <param name="text">A capability from a gateway, for which <see cref="Serves"/> is true.</param>
    /// <returns>What was stored, and the upload to commit unless the head has committed it.</returns>
    public async Task<(PeerReplica Stored, HeldUpload? Held)> SendAsync(
        string text,
        Stream source,
        CancellationToken cancel
    )
    {
        var capability = SignedCapability.Peek(text)!;
        var modified = capability.Modified ?? server.Dependencies.Clock.Now;
        var head = new ChainGrant(capability, text, 0);
        if (!capability.IsHeld)
            return (await StoreAsync([head], source, modified, cancel), null);

        var held = new HeldUpload(server, head);
        try
        {
            // The head of an erasure-coded file computes the stripes, and sends each to its location.
            ChainGrant[] targets = capability.Content.Layout.IsCoded ? [head] : [head, .. head.Others];
            var stored = await StoreAsync(targets, source, modified, cancel);
            held.Complete(stored, modified);
            return (stored, held);
        }
        catch
        {
            held.Settle(Settlement.Drop);
            throw;
        }
    }

    private static void Check(TransferRefusal? refusal, ChainGrant at)
    {
        if (refusal is not null)
            throw new PeerFault(refusal.Failed ?? at.Place.Fs, refusal.Why, refusal.Text) { Reason = refusal.Reason };
    }

    private async Task<PeerReplica> StoreAsync(
        ChainGrant[] targets,
        Stream source,
        Instant modified,
        CancellationToken cancel
    )
    {
        var length = 2 * server.Settings.BlockSize;
        using var buffers = MemoryPool<byte>.Shared.Rent(2 * length);
        await using var links = await ReplicaLinks.OpenAsync(targets.Select(target => OpenAsync(target, modified)));
        var size = 0ul;

        // One half of the buffer is filled while the links send the other.
        for (var half = 0; ; half = 1 - half)
        {
            var buffer = buffers.Memory.Slice(half * length, length);
            var read = await FillAsync(source, buffer, cancel);
            await links.FlushAsync(cancel);
            if (read == 0)
                break;
            links.Write(buffer[..read]);
            size += (ulong)read;
        }

        var replicas = await links.FinishAsync();
        var first = replicas[0].Stored;
        var checksum = first.Checksum ?? Checksum.None;
        foreach (var (fs, replica) in replicas)
            HeadCommit.Compare(replica, size, checksum, fs);
        return first with { Checksum = checksum };
    }

    /// <summary>Reads until the buffer is full or the source ends. The locations do not time out a client.</summary>
    private async Task<int> FillAsync(Stream source, Memory<byte> buffer, CancellationToken cancel)
    {
        var timeout = server.Settings.ClientTimeout;
        using var idle = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var filled = 0;
        try
        {
            for (var read = -1; read != 0 && filled < buffer.Length; filled += read)
            {
                idle.CancelAfter(timeout);
                read = await source.ReadAsync(buffer[filled..], idle.Token);
            }
            return filled;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new EosException(Errno.TimedOut, $"the client has sent nothing for {timeout.TotalSeconds:0} s");
        }
    }

    private Task<ReplicaLink> OpenAsync(ChainGrant to, Instant modified)
    {
        if (server.Dependencies.Find(to.Place.Fs) is not { } gate)
            return ReplicaLink.OpenAsync(
                server.Dependencies.Peers,
                to,
                to.Capability.Content.Size,
                modified,
                server.Settings
            );

        return ReplicaLink.OpenLocalAsync(gate.Id, async (drain, cancel) =>
        {
            var hang = gate.Meter.Hang.Token;
            try
            {
                return await StoreLocallyAsync(to, modified, drain, cancel).WaitAsync(hang);
            }
            catch (OperationCanceledException) when (hang.IsCancellationRequested)
            {
                throw new PeerFault(gate.Id, Errno.TryAgain, $"the disk of filesystem {gate.Id} does not respond");
            }
        });
    }

    private async Task<PeerReplica> StoreLocallyAsync(
        ChainGrant to,
        Instant modified,
        ReplicaLink.Drain drain,
        CancellationToken cancel
    )
    {
        using var share = TakeShare(to);
        var request = new HandleRequest(to.Text)
        {
            ChainPosition = to.Position,
            Modified = modified,
            Checks = grant => UploadChecks.Read(grant.Capability, _ => "", [], null),
        };
        var (opened, refusal) = await handles.OpenAsync(request, cancel);
        Check(refusal, to);
        var file = (UploadHandle)opened!;
        try
        {
            await drain(WriteAsync, CancellationToken.None);
            Check(await file.CloseAsync(cancel), to);
            return new(file.Stored!.Size, file.Stored.Checksum)
            {
                Lost = [.. file.Lost],
                Modified = file.Stored.Modified,
            };
        }
        finally
        {
            await file.AbandonAsync();
        }

        async Task WriteAsync(ReadOnlyMemory<byte> piece) =>
            Check(await file.WriteAsync(file.Length, piece, cancel), to);
    }

    /// <summary>Counts the upload as an open file of its client, which only its first location does.</summary>
    private IDisposable? TakeShare(ChainGrant to)
    {
        var upload = to.Capability;
        var buffers = Math.Min((long?)upload.Content.Size ?? long.MaxValue, 4L * server.Settings.BlockSize);
        try
        {
            return to.Position > 0 ? null : OpenFileBudget.OfProcess.Take(upload, upload.Client?.Host ?? "", buffers);
        }
        catch (EosException tooMany)
        {
            throw new EosException(Errno.TryAgain, tooMany.Message);
        }
    }
}
