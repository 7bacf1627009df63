using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Support.Files;

/// <summary>Simulated links from one process to the real data servers of all nodes, with delays and failures.</summary>
internal sealed class SimPeers(SimServers world, Func<bool> isDead) : IPeers
{
    private static readonly PipeOptions Unbounded = new(
        readerScheduler: PipeScheduler.Inline,
        pauseWriterThreshold: 0,
        resumeWriterThreshold: 0,
        useSynchronizationContext: false
    );

    public TimeSpan Patience => TimeSpan.FromHours(1);

    /// <summary>The filesystem of the sending process, or null for a client.</summary>
    public FsId? Sender { get; init; }

    public Task<PeerReplica> StoreAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    ) =>
        to.Position == 0 && to.Place.Fs != Sender
            ? world.Freezer.SendAsync(to.Place.Fs, () => TransferAsync(to, size, write, modified, cancel))
            : TransferAsync(to, size, write, modified, cancel);

    private async Task<PeerReplica> TransferAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    )
    {
        var (link, admission) = await ConnectAsync(to, to.Capability.Operation);
        if (to.Capability.Rebuilt is not null)
        {
            await SendAsync(
                link,
                write,
                body => TransferStep.Run(StripeRebuild.ReceiveAsync(admission, body, modified, default)),
                cancel
            );
            await link.CrossAsync();
            return new PeerReplica(0, null);
        }

        if (to.Capability.Operation == CapabilityOperation.CopyDraft)
        {
            await SendAsync(
                link,
                write,
                body => TransferStep.Run(DraftCopyLink.ReceiveAsync(admission, body, Patience, default)),
                cancel
            );
            await link.CrossAsync();
            return new PeerReplica(0, null);
        }

        if (to.Capability.Attempt is not null)
        {
            using var bytes = new MemoryStream();
            await write(bytes, cancel);
            bytes.Position = 0;
            if (await BulkReplica.ReceiveAsync(admission, bytes, default) is { } refusal)
                throw link.FaultOf(refusal);
            await link.CrossAsync();
            return new PeerReplica(0, null);
        }

        var server = link.Process.Server;
        IEnumerable<FsId> lost = [];
        ReplicaRecord stored;
        if (to.Capability.Updates is not null)
        {
            await using var file = link.ValueOf(await server.OpenUpdateAsync(admission, modified, default));
            await SendAsync(link, write, body => file.ReceiveChangesAsync(body, default), cancel);
            stored = link.ValueOf(await file.CloseAsync(default));
        }
        else
        {
            var checks = new UploadChecks(size, []);
            await using var file = link.ValueOf(await server.OpenWriteAsync(admission, checks, modified, default));
            await SendAsync(link, write, body => file.ReceiveAsync(body, default), cancel);
            stored = link.ValueOf(await file.CloseAsync(default));
            lost = file.Lost;
        }
        await link.CrossAsync();
        if (world.LosesResponse(to))
            throw link.FaultOf(new TransferRefusal(Errno.Communication, "the response is lost"));
        return new PeerReplica(stored.Size, stored.Checksum) { Lost = [.. lost] };
    }

    public async Task SettleAsync(ChainGrant to, Settlement settlement, CancellationToken cancel) =>
        DataServer.Settle((await ConnectAsync(to, CapabilityOperation.Write)).Admission, settlement);

    public Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, CancellationToken cancel) =>
        ReadAsync(from, offset, verifies: true);

    Task<IPeerBytes> IPeers.ReadPartAsync(ChainGrant from, ByteSpan part, CancellationToken cancel) =>
        ReadAsync(from, part.First, verifies: false);

    public async Task<int> FindStripeAsync(ChainGrant at, CancellationToken cancel)
    {
        using var bytes = await ReadAsync(at, 0, verifies: false);
        return bytes.Stripe!.Value;
    }

    public void Dispose() { }

    private async Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, bool verifies)
    {
        var (link, admission) = await ConnectAsync(from, CapabilityOperation.Read);
        var file = link.ValueOf(await link.Process.Server.OpenReadAsync(admission, alone: true, default));
        if (!verifies || (await file.VerifyAsync([], default)).Refusal is not { } refusal)
            return new Bytes(world, link, from.Capability, file, offset);
        await file.DisposeAsync();
        throw link.FaultOf(refusal);
    }

    private async Task<(Link Link, Admission Admission)> ConnectAsync(ChainGrant to, CapabilityOperation operation)
    {
        world.PeerRequests++;
        await world.Connecting(to);
        var link = new Link(world, world[to.Place.Fs].Process, isDead, Sender);
        await link.CrossAsync();
        return (link, link.ValueOf(link.Process.Server.Admit(to.Text, operation, to.Position)));
    }

    /// <summary>Sends a request body. If sending is interrupted, the server always sees an error.</summary>
    private async Task SendAsync(
        Link link,
        Func<Stream, CancellationToken, Task> write,
        Func<PipeReader, Task<TransferRefusal?>> receive,
        CancellationToken cancel
    )
    {
        var pipe = new Pipe(Unbounded);
        var received = receive(pipe.Reader);
        try
        {
            await write(new CountingWriter(world, pipe.Writer).AsStream(leaveOpen: true), default);
            await link.CrossAsync();
            cancel.ThrowIfCancellationRequested();
        }
        catch (Exception broken) when (broken is IOException or OperationCanceledException)
        {
            await pipe.Writer.CompleteAsync(new EosException(Errno.Communication, "the sender is gone"));
            await received;
            if (broken is DiskFault)
                throw link.FaultOf(new TransferRefusal(Errno.Communication, broken.Message));
            throw;
        }
        await pipe.Writer.CompleteAsync();
        if (await received is { } refusal)
            throw link.FaultOf(refusal);
    }

    private sealed class CountingWriter(SimServers world, PipeWriter pipe) : PipeWriter
    {
        public override void Advance(int bytes)
        {
            world.BodyBytes += bytes;
            pipe.Advance(bytes);
        }

        public override Memory<byte> GetMemory(int sizeHint = 0) => pipe.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => pipe.GetSpan(sizeHint);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            pipe.FlushAsync(cancellationToken);

        public override void CancelPendingFlush() => pipe.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => pipe.Complete(exception);
    }

    private sealed class Link(SimServers world, SimProcess process, Func<bool> isDead, FsId? sender)
    {
        public SimProcess Process => process;

        public async Task CrossAsync()
        {
            await world.Freezer.StepAsync(sender);
            await world.Freezer.StepAsync(process.Gate.Id);
            await world.Loop.LagAsync();
            if (isDead() || process.IsDead || world.Chances.Chance(world.LossProbability))
                throw FaultOf(new TransferRefusal(world.Loss, "the simulated link breaks"));
        }

        public T ValueOf<T>(TransferOutcome<T> outcome) =>
            outcome.Refusal is { } no ? throw FaultOf(no) : outcome.Value!;

        public PeerFault FaultOf(TransferRefusal refusal) =>
            process.IsDead
                ? new(process.Gate.Id, Errno.Communication, "the server is dead")
                : new(refusal.Failed ?? process.Gate.Id, refusal.Why, refusal.Text) { Reason = refusal.Reason };
    }

    private sealed class Bytes(SimServers world, Link link, Capability capability, FileReader file, long at)
        : IPeerBytes
    {
        /// <summary>The max size of a slowed read. It is less than a block, so that updates fall within one.</summary>
        private const int SlowPieceBytes = 100_000;

        private long _at = at;
        private bool _isClosed;

        public Instant Modified => file.Record.Modified;

        public int? Stripe => file.Record.Stripe?.Index;

        BlockHoles IPeerBytes.Holes => file.Record.Blocks?.Holes ?? BlockHoles.None;

        public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
        {
            var isCopy = capability.IoClass != IoClass.Client;
            var isSlow = isCopy && world.CopyRate > 0;
            if (isSlow)
            {
                into = into[..Math.Min(into.Length, SlowPieceBytes)];
                await world.Loop.PauseAsync(TimeSpan.FromSeconds(into.Length / world.CopyRate));
            }
            await link.CrossAsync();
            if (_isClosed)
                throw link.FaultOf(new TransferRefusal(Errno.Communication, "the connection is closed"));
            var read = link.ValueOf(await file.ReadAsync(into, _at, default));
            _at += read;
            world.CopiedBytes += isCopy ? read : 0;
            return read;
        }

        public void Dispose()
        {
            if (!_isClosed)
                world.Loop.Start(() => file.DisposeAsync().AsTask());
            _isClosed = true;
        }
    }
}
