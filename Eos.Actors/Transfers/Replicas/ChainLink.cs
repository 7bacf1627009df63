using System.Buffers;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Streams an upload to one of its locations as it arrives. Only a few blocks are buffered, so the slower of disk and
/// network sets the pace for the chain. Remote failures throw <see cref="PeerFault"/>.
/// </summary>
internal sealed class ChainLink : IAsyncDisposable
{
    private const int BlocksAhead = 4;
    private readonly Pipe _pipe;
    private readonly CancellationTokenSource _abort = new();
    private readonly TaskCompletionSource _ready = new();
    private readonly Task<PeerReplica> _response;

    private readonly ChainGrant _next;
    private readonly TimeSpan _responseTimeout;

    /// <summary>Whether the link was disposed locally.</summary>
    private volatile bool _isClosed;

    private ChainLink(
        ChainGrant next,
        TransferSettings settings,
        TimeSpan responseTimeout,
        Func<ChainLink, Task<PeerReplica>> run
    )
    {
        _next = next;
        _responseTimeout = responseTimeout;
        _pipe = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: BlocksAhead * settings.BlockSize,
                resumeWriterThreshold: BlocksAhead / 2 * settings.BlockSize,
                minimumSegmentSize: settings.BlockSize
            )
        );
        _response = run(this);
    }

    /// <summary>Opens a link to a location. Completes when it and all later locations are ready for data.</summary>
    public static Task<ChainLink> OpenToAsync(
        IPeers peers,
        ChainGrant place,
        ulong? size,
        Instant modified,
        TransferSettings settings
    ) => OpenAsync(new(place, settings, settings.CommitTimeout, link => link.RunAsync(peers, place, size, modified)));

    /// <summary>Opens a link to a location in this process, which has its own timeouts.</summary>
    /// <param name="store">Stores the data, and calls its second argument when it is ready for it.</param>
    public static Task<ChainLink> OpenLocalAsync(
        ChainGrant place,
        TransferSettings settings,
        Func<PipeReader, Action, CancellationToken, Task<PeerReplica>> store
    ) => OpenAsync(new(place, settings, Timeout.InfiniteTimeSpan, link => link.RunLocalAsync(store)));

    public void Write(ReadOnlySpan<byte> piece) => _pipe.Writer.Write(piece);

    /// <summary>Waits while the buffer for the next server is full.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        if ((await _pipe.Writer.FlushAsync(cancel)).IsCompleted)
            await EndedEarlyAsync();
    }

    /// <summary>Sends the complete data, without waiting for the response.</summary>
    public async Task SendAllAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        Write(bytes.Span);
        await FlushAsync(cancel);
        await _pipe.Writer.CompleteAsync();
    }

    /// <summary>Ends the data, and waits until the next server has stored it durably.</summary>
    public async Task<PeerReplica> FinishAsync()
    {
        await _pipe.Writer.CompleteAsync();
        try
        {
            return await _response.WaitAsync(_responseTimeout);
        }
        catch (TimeoutException)
        {
            throw new PeerFault(
                _next.Place.Fs,
                Errno.TimedOut,
                $"filesystem {_next.Place.Fs} did not acknowledge the data within {_responseTimeout.TotalSeconds:0} s"
            );
        }
    }

    /// <summary>Aborts an unfinished transfer, which makes the next server discard its data.</summary>
    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        await _abort.CancelAsync();
        await _pipe.Writer.CompleteAsync();
        await _response.WhenEndedAsync();
        _abort.Dispose();
    }

    private static async Task<ChainLink> OpenAsync(ChainLink link)
    {
        try
        {
            await await Task.WhenAny(link._ready.Task, link._response);
            await Task.Yield(); // Don't continue inside the sender's call.
            return link;
        }
        catch
        {
            await link.DisposeAsync();
            throw;
        }
    }

    private async Task<PeerReplica> RunLocalAsync(Func<PipeReader, Action, CancellationToken, Task<PeerReplica>> store)
    {
        try
        {
            return await store(_pipe.Reader, _ready.SetResult, _abort.Token);
        }
        finally
        {
            await _pipe.Reader.CompleteAsync();
        }
    }

    private async Task EndedEarlyAsync()
    {
        await _response;
        throw new InvalidOperationException("the next server responded before it received all data");
    }

    private async Task<PeerReplica> RunAsync(IPeers peers, ChainGrant next, ulong? size, Instant modified)
    {
        try
        {
            return await peers.StoreAsync(
                next,
                size,
                (stream, cancel) => SendAsync(stream, peers.Patience, cancel),
                modified,
                _abort.Token
            );
        }
        catch (OperationCanceledException) when (!_isClosed)
        {
            var text = $"filesystem {next.Place.Fs} accepted no data for {peers.Patience.TotalSeconds:0} s";
            throw new PeerFault(next.Place.Fs, Errno.TimedOut, text);
        }
        finally
        {
            await _pipe.Reader.CompleteAsync(); // Unblocks a waiting writer, which then sees the result.
        }
    }

    private async Task SendAsync(Stream stream, TimeSpan timeout, CancellationToken cancel)
    {
        _ready.TrySetResult();
        while (true)
        {
            var read = await _pipe.Reader.ReadAsync(cancel);

            // Cancel the whole transfer on timeout, since not every stream honors a write's token.
            _abort.CancelAfter(timeout);
            foreach (var piece in read.Buffer)
                await stream.WriteAsync(piece, cancel);
            _abort.CancelAfter(Timeout.InfiniteTimeSpan);
            _pipe.Reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
                return;
        }
    }
}
