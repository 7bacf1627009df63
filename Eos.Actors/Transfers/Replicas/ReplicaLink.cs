using System.Buffers;
using System.Threading.Channels;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Sends data to one location as it arrives, straight from the caller's buffers. The slower of disk and network sets
/// the pace. Failures of the location throw <see cref="PeerFault"/>.
/// </summary>
/// <remarks>A small upload is collected and sent whole, in one round trip.</remarks>
internal sealed class ReplicaLink : IAsyncDisposable
{
    private readonly Channel<Piece> _pieces = Channel.CreateUnbounded<Piece>();
    private readonly CancellationTokenSource _abort = new();
    private readonly TaskCompletionSource _ready = new();
    private TimeSpan _responseTimeout;
    private Task<PeerReplica>? _response;
    private Task _lastSent = Task.CompletedTask;

    /// <summary>The data of a small upload, or null once the link is streaming.</summary>
    private SmallUpload? _small;

    /// <summary>The offset of the next piece if the location has the data, and only gets references; or null.</summary>
    private long? _referenced;

    /// <summary>Whether the link was disposed locally.</summary>
    private volatile bool _isClosed;

    private ReplicaLink(FsId fs, TimeSpan responseTimeout)
    {
        Fs = fs;
        _responseTimeout = responseTimeout;
    }

    /// <summary>Reports that the location is ready, and passes each piece to it until the data ends.</summary>
    public delegate Task Drain(Func<ReadOnlyMemory<byte>, Task> receive, CancellationToken cancel);

    public FsId Fs { get; }

    /// <summary>Opens a link to a data port. Unless the upload is small, completes when that is ready.</summary>
    public static async Task<ReplicaLink> OpenAsync(
        IPeers peers,
        ChainGrant to,
        ulong? size,
        Instant modified,
        TransferSettings settings
    )
    {
        var link = new ReplicaLink(to.Place.Fs, settings.CommitTimeout);
        link._referenced = to.LocalDraft is null ? null : 0;
        if (to.LocalDraft is not null)
            await link.ConnectAsync(link.StreamAsync(peers, to, size: null, modified));
        else if (to.Capability.IsSmall)
            link._small = new(peers, to, modified, new());
        else
            await link.ConnectAsync(link.StreamAsync(peers, to, size, modified));
        return link;
    }

    /// <summary>Opens a link to a location in this process, which has its own timeouts.</summary>
    public static async Task<ReplicaLink> OpenLocalAsync(
        FsId fs,
        Func<Drain, CancellationToken, Task<PeerReplica>> store
    )
    {
        var link = new ReplicaLink(fs, Timeout.InfiniteTimeSpan);
        await link.ConnectAsync(store(link.DrainAsync, link._abort.Token));
        return link;
    }

    /// <summary>Starts to send a piece, which must not change until the next flush has completed.</summary>
    public void Write(ReadOnlyMemory<byte> piece)
    {
        if (_small is not null)
        {
            _small.Bytes.Write(piece.Span);
            return;
        }

        if (_referenced is { } at)
        {
            _referenced += piece.Length;
            piece = UpdateFrames.Reference(at, piece.Span);
        }

        var sent = new TaskCompletionSource();
        _lastSent = sent.Task;
        _pieces.Writer.TryWrite(new(piece, sent));
    }

    /// <summary>Waits until the connection or the disk has taken all pieces.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        if (_small is { Bytes.WrittenCount: > Capability.SmallBytes } grown)
        {
            _small = null;
            await ConnectAsync(StreamAsync(grown.Peers, grown.To, size: null, grown.Modified));
            Write(grown.Bytes.WrittenMemory);
        }
        if (!_lastSent.IsCompleted)
        {
            await Task.WhenAny(_lastSent, _response!).WaitAsync(cancel);
            await Task.Yield(); // Don't continue inside the sender's call.
        }
        if (_response is not { IsCompleted: true })
            return;

        await _response;
        throw new InvalidOperationException($"filesystem {Fs} responded before it received all data");
    }

    /// <summary>Ends the data without waiting for the response.</summary>
    public void End()
    {
        if (_small is var (peers, to, modified, bytes) && !_isClosed)
        {
            (_small, _responseTimeout) = (null, peers.Patience);
            Write(bytes.WrittenMemory);
            _response = StreamAsync(peers, to, (ulong)bytes.WrittenCount, modified);
        }
        _pieces.Writer.TryComplete();
    }

    /// <summary>Ends the data, and waits until the location has stored it durably.</summary>
    public async Task<PeerReplica> FinishAsync()
    {
        End();
        try
        {
            return await _response!.WaitAsync(_responseTimeout);
        }
        catch (TimeoutException)
        {
            var text = $"filesystem {Fs} did not acknowledge the data within {_responseTimeout.TotalSeconds:0} s";
            throw new PeerFault(Fs, Errno.TimedOut, text);
        }
    }

    /// <summary>Aborts an unfinished transfer, which makes the location discard its data.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isClosed)
            return;

        _isClosed = true;
        await _abort.CancelAsync();
        End();
        if (_response is not null)
            await _response.WhenEndedAsync();
        _abort.Dispose();
    }

    private async Task ConnectAsync(Task<PeerReplica> response)
    {
        _response = response;
        try
        {
            await await Task.WhenAny(_ready.Task, response);
            await Task.Yield(); // Don't continue inside the sender's call.
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async Task<PeerReplica> StreamAsync(IPeers peers, ChainGrant to, ulong? size, Instant modified)
    {
        try
        {
            return await peers.StoreAsync(to, size, WriteBodyAsync, modified, _abort.Token);
        }
        catch (OperationCanceledException) when (!_isClosed)
        {
            var text = $"filesystem {Fs} accepted no data for {peers.Patience.TotalSeconds:0} s";
            throw new PeerFault(Fs, Errno.TimedOut, text);
        }

        Task WriteBodyAsync(Stream body, CancellationToken cancel) =>
            DrainAsync(
                async piece =>
                {
                    // Cancel the whole transfer on timeout, since not every stream honors a write's token.
                    _abort.CancelAfter(peers.Patience);
                    await body.WriteAsync(piece, cancel);
                    _abort.CancelAfter(Timeout.InfiniteTimeSpan);
                },
                cancel
            );
    }

    private async Task DrainAsync(Func<ReadOnlyMemory<byte>, Task> receive, CancellationToken cancel)
    {
        _ready.TrySetResult();
        while (await _pieces.Reader.WaitToReadAsync(cancel) && !_isClosed)
        {
            if (!_pieces.Reader.TryRead(out var piece))
                continue;
            await receive(piece.Bytes);
            piece.Sent.SetResult();
        }
        if (_isClosed) // The data must not appear complete.
            throw new OperationCanceledException("the transfer was aborted");
    }

    private sealed record Piece(ReadOnlyMemory<byte> Bytes, TaskCompletionSource Sent);

    private sealed record SmallUpload(IPeers Peers, ChainGrant To, Instant Modified, ArrayBufferWriter<byte> Bytes);
}
