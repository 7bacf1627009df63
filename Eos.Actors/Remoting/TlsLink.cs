using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Remote.Transport;
using Eos.Kernel;
using Google.Protobuf;

namespace Eos.Remoting;

/// <summary>
/// A TLS connection between two actor systems. Each frame is a length (4 bytes, little endian) followed by a message.
/// Queued messages are written together.
/// </summary>
internal sealed class TlsLink : AssociationHandle
{
    private const int LengthSize = 4;

    /// <summary>The max size of a combined write, in bytes. A larger message is written by itself.</summary>
    private const int BatchSize = 64 << 10;

    /// <summary>The limit of the send queue for a slow receiver, as a multiple of the max frame size.</summary>
    private const long MaxWaitingFrames = 4;

    /// <summary>How long to wait for the peer to close after this side has closed.</summary>
    private static readonly TimeSpan CloseWait = TimeSpan.FromSeconds(2);

    private static long _lastSequenceNumber;

    private readonly SslStream _stream;
    private readonly Socket _socket;
    private readonly int _maxFrameSize;
    private readonly TimeSpan _readerTimeout;
    private readonly LinkMetrics _metrics;
    private readonly Action<TlsLink, byte[]> _direct;
    private readonly Channel<ByteString> _outbox = Channel.CreateUnbounded<ByteString>(
        new UnboundedChannelOptions { AllowSynchronousContinuations = true }
    );
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _waitingBytes;
    private volatile bool _isEnding;

    /// <param name="readerLimit">
    /// How long to wait for Akka to start reading. Akka abandons a connection whose endpoint stopped during the
    /// handshake, and the peer would otherwise write to it forever.
    /// </param>
    /// <param name="direct">Receives the frames that bypass Akka.Remote.</param>
    public TlsLink(
        Address local,
        Address remote,
        SslStream stream,
        Socket socket,
        int largestFrame,
        TimeSpan readerLimit,
        LinkMetrics metrics,
        Action<TlsLink, byte[]> direct
    )
        : base(local, remote)
    {
        _direct = direct;
        _stream = stream;
        IsBetweenNodes = MessageLevels.AreAgreed(stream);
        IsOutgoing = !stream.IsServer;
        PeerCertificate = stream.RemoteCertificate is X509Certificate2 shown ? new X509Certificate2(shown) : null;
        _socket = socket;
        _maxFrameSize = largestFrame;
        _readerTimeout = readerLimit;
        _metrics = metrics;
        _metrics.Opened();
        _ = RunAsync();
    }

    /// <summary>Whether both sides are nodes. Clients negotiate no message level.</summary>
    public bool IsBetweenNodes { get; }

    /// <summary>A sequence number, which is higher for newer connections.</summary>
    public long SequenceNumber { get; } = Interlocked.Increment(ref _lastSequenceNumber);

    /// <summary>Whether this side opened the connection.</summary>
    public bool IsOutgoing { get; }

    /// <summary>Whether neither Akka nor the peer has closed the connection.</summary>
    public bool IsOpen => !_isEnding;

    /// <summary>The certificate with which the peer authenticated.</summary>
    public X509Certificate2? PeerCertificate { get; }

    /// <summary>The max frame size, in bytes.</summary>
    public int MaxFrameSize => _maxFrameSize;

    /// <summary>A task that completes when the connection is closed.</summary>
    public Task Closed => _closed.Task;

    /// <summary>
    /// Queues a message. Returns false if the queue is full or the connection is closing; the caller then retries.
    /// </summary>
    public override bool Write(ByteString payload)
    {
        if (Interlocked.Read(ref _waitingBytes) > MaxWaitingFrames * _maxFrameSize || !_outbox.Writer.TryWrite(payload))
            return false;
        Interlocked.Add(ref _waitingBytes, payload.Length);
        _metrics.Queued();
        return true;
    }

    /// <summary>Writes the queued messages, then closes the connection.</summary>
    [Obsolete("Overrides a member that is obsolete for callers.")]
    public override void Disassociate()
    {
        _isEnding = true;
        _outbox.Writer.TryComplete();
    }

    /// <summary>Aborts the connection like a network failure, so that both sides are notified and reconnect.</summary>
    public void Break() => _socket.Dispose();

    private async Task RunAsync()
    {
        var reading = ReadAsync();
        try
        {
            await WriteAsync().ConfigureAwait(false);
            // Keep reading: if the peer's data hit a closed socket, the reset would discard what it has not read yet.
            _closing.CancelAfter(CloseWait);
            await reading.ConfigureAwait(false);
        }
        finally
        {
            await _stream.DisposeAsync().ConfigureAwait(false);
            _closing.Dispose();
            _metrics.Closed(_outbox.Reader.Count);
            _closed.SetResult();
        }
    }

    private async Task WriteAsync()
    {
        var batch = new ArrayBufferWriter<byte>(BatchSize + LengthSize);
        try
        {
            while (await _outbox.Reader.WaitToReadAsync(_closing.Token).ConfigureAwait(false))
            {
                // Leave the sender's stack and let other actors send first, since one write is cheaper than many.
                await WorkQueue.Shared.Yield();
                while (_outbox.Reader.TryRead(out var payload))
                    await WriteAsync(batch, payload).ConfigureAwait(false);
                await FlushAsync(batch).ConfigureAwait(false);
            }
            await WorkQueue.Shared.Yield();
            await _stream.ShutdownAsync().ConfigureAwait(false);
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (IsEndOfConnection(e))
        {
            // The read loop sees the same failure and reports it.
            _outbox.Writer.TryComplete();
        }
    }

    private async ValueTask WriteAsync(ArrayBufferWriter<byte> batch, ByteString payload)
    {
        if (batch.WrittenCount + LengthSize + payload.Length > BatchSize)
            await FlushAsync(batch).ConfigureAwait(false);
        BinaryPrimitives.WriteInt32LittleEndian(batch.GetSpan(LengthSize), payload.Length);
        batch.Advance(LengthSize);
        if (payload.Length < BatchSize)
        {
            batch.Write(payload.Span);
        }
        else
        {
            await FlushAsync(batch).ConfigureAwait(false);
            await _stream.WriteAsync(payload.Memory, _closing.Token).ConfigureAwait(false);
        }
        Interlocked.Add(ref _waitingBytes, -payload.Length);
        _metrics.Sent(payload.Length);
    }

    private async ValueTask FlushAsync(ArrayBufferWriter<byte> batch)
    {
        if (batch.WrittenCount == 0)
            return;
        await _stream.WriteAsync(batch.WrittenMemory, _closing.Token).ConfigureAwait(false);
        batch.ResetWrittenCount();
        _metrics.BatchSent();
    }

    private async Task ReadAsync()
    {
        IHandleEventListener? listener = null;
        try
        {
            listener = await ReadHandlerSource.Task.WaitAsync(_readerTimeout, _closing.Token).ConfigureAwait(false);
            var reader = PipeReader.Create(
                _stream,
                new StreamPipeReaderOptions(bufferSize: BatchSize, leaveOpen: true)
            );
            while (true)
            {
                var read = await reader.ReadAsync(_closing.Token).ConfigureAwait(false);
                await WorkQueue.Shared.LendThread();
                var bytes = read.Buffer;
                while (TakeFrame(ref bytes) is { } frame)
                {
                    if (EarlierVersion.IsVersionProbe(frame))
                    {
                        foreach (var response in NodeProbe.CreateResponse(LocalAddress))
                            Write(response);
                        return;
                    }
                    if (_isEnding)
                        continue;
                    if (DirectFrame.IsDirect(frame))
                        _direct(this, frame);
                    else
                        listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame)));
                }
                if (read.IsCompleted)
                    break;
                reader.AdvanceTo(bytes.Start, bytes.End);
            }
        }
        catch (Exception e) when (IsEndOfConnection(e))
        {
            // The finally block reports the disconnection.
        }
        finally
        {
            _outbox.Writer.TryComplete();
            if (!_isEnding)
                listener?.Notify(new Disassociated(DisassociateInfo.Unknown));
            _isEnding = true;
        }
    }

    /// <summary>Consumes the next frame, or returns null if it has not fully arrived.</summary>
    /// <exception cref="InvalidDataException">The frame length is invalid.</exception>
    private byte[]? TakeFrame(ref ReadOnlySequence<byte> bytes)
    {
        if (bytes.Length < LengthSize)
            return null;
        Span<byte> head = stackalloc byte[LengthSize];
        bytes.Slice(0, LengthSize).CopyTo(head);
        var length = BinaryPrimitives.ReadInt32LittleEndian(head);
        if (length <= 0 || length > _maxFrameSize)
            throw new InvalidDataException($"invalid frame length {length}");

        var end = (long)LengthSize + length;
        if (bytes.Length < end)
            return null;
        var frame = bytes.Slice(LengthSize, length).ToArray();
        bytes = bytes.Slice(end);
        _metrics.Received(length);
        return frame;
    }

    private static bool IsEndOfConnection(Exception e) =>
        e
            is IOException
                or TimeoutException
                or SocketException
                or OperationCanceledException
                or ObjectDisposedException
                or InvalidOperationException
                or InvalidDataException;
}
