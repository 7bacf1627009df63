using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Channels;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Copies ranges of a draft's data to one other location in the background; see <see cref="DraftCopies"/>. Each request
/// carries all ranges that are waiting, so no connection is held while the client pauses. The first failure ends the
/// link, because the commit can send the data itself.
/// </summary>
internal sealed class DraftCopyLink
{
    private readonly Channel<ByteSpan> _ranges = Channel.CreateUnbounded<ByteSpan>();
    private readonly HandleDependencies _dependencies;
    private readonly ChainGrant _to;
    private readonly Func<Memory<byte>, long, ValueTask> _read;
    private volatile bool _isDropped;
    private long _sentBytes;

    /// <param name="to">A grant for <see cref="CapabilityOperation.CopyDraft"/>.</param>
    /// <param name="read">Fills a buffer from an offset of the data.</param>
    public DraftCopyLink(HandleDependencies dependencies, ChainGrant to, Func<Memory<byte>, long, ValueTask> read)
    {
        _dependencies = dependencies;
        _to = to;
        _read = read;
        Completion = RunAsync();
    }

    public FsId Fs => _to.Place.Fs;

    public long SentBytes => Volatile.Read(ref _sentBytes);

    /// <summary>Completes after <see cref="End"/> with true if the location has all ranges, or with false.</summary>
    public Task<bool> Completion { get; }

    /// <summary>Stores what a link sends. A frame that sets a length removes the copy.</summary>
    public static async Task ReceiveAsync(Admission to, PipeReader body, TimeSpan timeout, CancellationToken cancel)
    {
        var id = to.Grant.Capability.Draft!.Id;
        var copies = to.Gate.Disk.Offers?.Copies
            ?? throw new EosException(Errno.NotSupported, $"filesystem {to.Gate.Id} cannot store copies of drafts");
        var hasWritten = false;
        var transfer = await to.Gate.BeginAsync(to.Grant.Capability, cancel);
        try
        {
            using var frames = new IdleTimeoutReader(body, timeout, cancel);
            await UpdateFrames.ApplyAsync(frames, WriteAsync, RemoveAsync, cancel);
            if (hasWritten)
                await to.Lane.Express.RunAsync(() => copies.StartWriteBack(id), cancel);
        }
        finally
        {
            to.Gate.End(transfer);
        }

        async Task WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken end)
        {
            hasWritten = true;
            await to.Lane.ForPiece(at, bytes.Length).RunAsync(() => copies.Write(id, bytes, at), end);
        }

        async Task RemoveAsync(long length, CancellationToken end) =>
            await to.Lane.Express.RunAsync(() => copies.Remove(id), end);
    }

    public void Add(ByteSpan range) => _ranges.Writer.TryWrite(range);

    public void End() => _ranges.Writer.TryComplete();

    /// <summary>Stops sending, and asks the location to remove its copy. If that fails, the copy expires.</summary>
    public async Task DropAsync()
    {
        _isDropped = true;
        End();
        await Completion;
        if (SentBytes > 0)
            await TransferStep.Run(RequestAsync(link => SendAsync(link, UpdateFrames.LengthHeader(0))));
    }

    private static async Task SendAsync(ReplicaLink link, ReadOnlyMemory<byte> bytes)
    {
        link.Write(bytes);
        await link.FlushAsync(CancellationToken.None);
    }

    private async Task<bool> RunAsync()
    {
        while (await _ranges.Reader.WaitToReadAsync() && !_isDropped)
        {
            var buffer = ArrayPool<byte>.Shared.Rent(BlockTable.UsualBlockSize);
            var failure = await TransferStep.Run(RequestAsync(link => SendRangesAsync(link, buffer)));
            ArrayPool<byte>.Shared.Return(buffer);
            if (failure is null)
                continue;

            End();
            _dependencies.Server.Notice($"can't copy the draft of {_to.Capability.Path}: {failure.Text}");
            return false;
        }
        return !_isDropped;
    }

    private async Task RequestAsync(Func<ReplicaLink, Task> send)
    {
        var server = _dependencies.Server;
        var peers = new RenewingPeers(server.Peers, server.Keys, server.Clock);
        await using var link = await ReplicaLink.OpenAsync(peers, _to, null, server.Clock.Now, _dependencies.Settings);
        await send(link);
        await link.FinishAsync();
    }

    private async Task SendRangesAsync(ReplicaLink link, byte[] buffer)
    {
        while (_ranges.Reader.TryRead(out var range))
            for (var at = range.First; at < range.End && !_isDropped; )
            {
                var piece = buffer.AsMemory(0, (int)Math.Min(BlockTable.UsualBlockSize, range.End - at));
                await _read(piece, at);
                link.Write(UpdateFrames.Header(at, piece.Length));
                await SendAsync(link, piece);
                Interlocked.Add(ref _sentBytes, piece.Length);
                at += piece.Length;
            }
    }
}
