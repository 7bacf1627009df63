using System.Buffers;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The way from one data server of an upload to the next: bytes go out while they come in, a few blocks ahead at most,
/// so that the slower of disk and link sets the pace for all. What goes wrong there is thrown here as
/// <see cref="PeerFault"/>.
/// </summary>
internal sealed class ChainLink : IAsyncDisposable
{
    private const int BlocksAhead = 4;
    private readonly Pipe _pipe;
    private readonly CancellationTokenSource _broken = new();
    private readonly TaskCompletionSource _taken = new();
    private readonly Task<PeerReplica> _answer;

    private readonly ChainGrant _next;
    private readonly TimeSpan _answerTimeout;

    /// <summary>Nobody waits for the next server any more.</summary>
    private volatile bool _isClosed;

    private ChainLink(IPeers peers, ChainGrant next, ulong? size, Instant modified, TransferSettings settings)
    {
        _next = next;
        _answerTimeout = settings.CommitTimeout;
        _pipe = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: BlocksAhead * settings.BlockSize,
                resumeWriterThreshold: BlocksAhead / 2 * settings.BlockSize,
                minimumSegmentSize: settings.BlockSize
            )
        );
        _answer = RunAsync(peers, next, size, modified);
    }

    /// <summary>Opens the way to that place. Returns when it, and all behind it, take bytes.</summary>
    public static async Task<ChainLink> OpenToAsync(
        IPeers peers,
        ChainGrant place,
        ulong? size,
        Instant modified,
        TransferSettings settings
    )
    {
        var link = new ChainLink(peers, place, size, modified, settings);
        try
        {
            await await Task.WhenAny(link._taken.Task, link._answer);
            await Task.Yield(); // not within the sender's call
            return link;
        }
        catch
        {
            await link.DisposeAsync();
            throw;
        }
    }

    public void Write(ReadOnlySpan<byte> piece) => _pipe.Writer.Write(piece);

    /// <summary>Waits while the next server is behind.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        if ((await _pipe.Writer.FlushAsync(cancel)).IsCompleted)
            await EndedEarlyAsync();
    }

    /// <summary>These are all bytes. The answer is not waited for yet.</summary>
    public async Task SendAllAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        Write(bytes.Span);
        await FlushAsync(cancel);
        await _pipe.Writer.CompleteAsync();
    }

    /// <summary>There are no more bytes; the answer comes when they are on stable storage there.</summary>
    public async Task<PeerReplica> FinishAsync()
    {
        await _pipe.Writer.CompleteAsync();
        try
        {
            return await _answer.WaitAsync(_answerTimeout);
        }
        catch (TimeoutException)
        {
            throw new PeerFault(
                _next.Place.Fs,
                Errno.TimedOut,
                $"filesystem {_next.Place.Fs} has not said within {_answerTimeout.TotalSeconds:0} s that it has "
                    + "the bytes"
            );
        }
    }

    /// <summary>Breaks the connection unless the transfer is over: the next server then leaves nothing.</summary>
    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        await _broken.CancelAsync();
        await _pipe.Writer.CompleteAsync();
        await _answer.WhenEndedAsync();
        _broken.Dispose();
    }

    private async Task EndedEarlyAsync()
    {
        await _answer;
        throw new InvalidOperationException("the next server answered before it had all bytes");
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
                _broken.Token
            );
        }
        catch (OperationCanceledException) when (!_isClosed)
        {
            var text = $"filesystem {next.Place.Fs} took nothing for {peers.Patience.TotalSeconds:0} s";
            throw new PeerFault(next.Place.Fs, Errno.TimedOut, text);
        }
        finally
        {
            await _pipe.Reader.CompleteAsync(); // a writer that waits goes on and finds out
        }
    }

    private async Task SendAsync(Stream stream, TimeSpan timeout, CancellationToken cancel)
    {
        _taken.TrySetResult();
        while (true)
        {
            var read = await _pipe.Reader.ReadAsync(cancel);

            // ends the whole transfer: not every stream heeds the token of a write
            _broken.CancelAfter(timeout);
            foreach (var piece in read.Buffer)
                await stream.WriteAsync(piece, cancel);
            _broken.CancelAfter(Timeout.InfiniteTimeSpan);
            _pipe.Reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
                return;
        }
    }
}
