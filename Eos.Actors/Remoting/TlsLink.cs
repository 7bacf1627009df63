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
/// One connection between two actor systems: frames of a length (4 bytes, little endian) and a message, inside TLS.
/// What waits at the same time is written together.
/// </summary>
internal sealed class TlsLink : AssociationHandle
{
    private const int LengthSize = 4;

    /// <summary>Bytes that are written together; a larger message goes by itself.</summary>
    private const int BatchSize = 64 << 10;

    /// <summary>Bytes that may wait for a slow receiver, in frames of the largest size.</summary>
    private const long MaxWaitingFrames = 4;

    /// <summary>Wait for the other side to close after this one has.</summary>
    private static readonly TimeSpan CloseWait = TimeSpan.FromSeconds(2);

    private static long _made;

    private readonly SslStream _stream;
    private readonly Socket _socket;
    private readonly int _largestFrame;
    private readonly TimeSpan _readerLimit;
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
    /// How long the engine may take to read. It forgets a connection whose user has ended while it was opened: the
    /// other side would write into it for ever.
    /// </param>
    /// <param name="direct">Gets the frames that are none of the engine's.</param>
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
        Level = MessageLevels.Of(stream);
        IsDialled = !stream.IsServer;
        Shown = stream.RemoteCertificate is X509Certificate2 shown ? new X509Certificate2(shown) : null;
        _socket = socket;
        _largestFrame = largestFrame;
        _readerLimit = readerLimit;
        _metrics = metrics;
        _metrics.Opened();
        _ = RunAsync();
    }

    /// <summary>Of messages; 0 with a client.</summary>
    public int Level { get; }

    public bool IsBetweenNodes => Level > 0;

    /// <summary>Later connections have higher ones.</summary>
    public long Number { get; } = Interlocked.Increment(ref _made);

    /// <summary>This side has opened it.</summary>
    public bool IsDialled { get; }

    /// <summary>False once the engine or the other side has ended it.</summary>
    public bool IsOpen => !_isEnding;

    /// <summary>By what the other side has proved itself.</summary>
    public X509Certificate2? Shown { get; }

    /// <summary>In bytes.</summary>
    public int LargestFrame => _largestFrame;

    /// <summary>Ends when the connection is closed.</summary>
    public Task Closed => _closed.Task;

    /// <summary>
    /// False when too much waits already, or the connection ends: the caller keeps the message and tries again.
    /// </summary>
    public override bool Write(ByteString payload)
    {
        if (Interlocked.Read(ref _waitingBytes) > MaxWaitingFrames * _largestFrame || !_outbox.Writer.TryWrite(payload))
            return false;
        Interlocked.Add(ref _waitingBytes, payload.Length);
        _metrics.Queued();
        return true;
    }

    /// <summary>Writes what waits, then closes.</summary>
    [Obsolete("Overrides a member that is obsolete for callers.")]
    public override void Disassociate()
    {
        _isEnding = true;
        _outbox.Writer.TryComplete();
    }

    /// <summary>Ends it as a failure of the network does: both engines are told, and dial again.</summary>
    public void Break() => _socket.Dispose();

    private async Task RunAsync()
    {
        var reading = ReadAsync();
        try
        {
            await WriteAsync().ConfigureAwait(false);
            // The other side reads to the end only if nothing that it sends meets a closed socket.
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
                // Off the sender's stack, and behind actors that have more to send: one write is cheaper than many.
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
            // The reader meets the same end, and tells.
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
            listener = await ReadHandlerSource.Task.WaitAsync(_readerLimit, _closing.Token).ConfigureAwait(false);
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
                    if (EarlierVersion.IsQuestion(frame))
                    {
                        Write(NodeProbe.Answer(LocalAddress));
                        return;
                    }
                    if (_isEnding)
                        continue;
                    if (DirectFrame.IsOne(frame))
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
            // told below
        }
        finally
        {
            _outbox.Writer.TryComplete();
            if (!_isEnding)
                listener?.Notify(new Disassociated(DisassociateInfo.Unknown));
            _isEnding = true;
        }
    }

    /// <summary>Null: it has not arrived as a whole.</summary>
    /// <exception cref="InvalidDataException">It has no length that a frame can have.</exception>
    private byte[]? TakeFrame(ref ReadOnlySequence<byte> bytes)
    {
        if (bytes.Length < LengthSize)
            return null;
        Span<byte> head = stackalloc byte[LengthSize];
        bytes.Slice(0, LengthSize).CopyTo(head);
        var length = BinaryPrimitives.ReadInt32LittleEndian(head);
        if (length <= 0 || length > _largestFrame)
            throw new InvalidDataException($"a frame of {length} bytes");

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
