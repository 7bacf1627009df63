using System.Buffers;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Runtime.ExceptionServices;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Writes a new file from its first byte to its last. The file appears, or replaces its predecessor, only with
/// <see cref="CommitAsync"/>; disposing the stream before that discards it. After a failure, all further calls fail.
/// This class is not thread-safe.
/// </summary>
public sealed class UploadStream : Stream
{
    /// <summary>The size of the chunks passed to the upload, in bytes. A smaller file is sent at commit.</summary>
    private const int ChunkSize = 1 << 20;

    /// <summary>How often a running transfer flushes a slow writer's data, so that the server sees progress.</summary>
    private static readonly TimeSpan SendInterval = TimeSpan.FromSeconds(1);

    private readonly Pipe _pipe = new(
        new PipeOptions(
            pauseWriterThreshold: 4 * ChunkSize,
            resumeWriterThreshold: 2 * ChunkSize,
            minimumSegmentSize: ChunkSize / 4,
            useSynchronizationContext: false
        )
    );
    private readonly CancellationTokenSource _discarded = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly EosClient _client;
    private readonly string _path;
    private readonly PutOptions _options;
    private Task<Stored>? _upload;
    private ExceptionDispatchInfo? _failure;
    private long _written;
    private Instant _sentAt;
    private bool _isComplete;

    internal UploadStream(EosClient client, string path, PutOptions options)
    {
        _client = client;
        _path = path;
        _options = options with { OnOpened = () => _opened.TrySetResult() };
    }

    /// <inheritdoc/>
    public override bool CanRead => false;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override bool CanWrite => !_isComplete;

    /// <summary>Gets the number of bytes written.</summary>
    public override long Length => _written;

    /// <summary>Gets the number of bytes written. It cannot be set.</summary>
    public override long Position
    {
        get => _written;
        set => throw new NotSupportedException();
    }

    private bool IsSendDue => _upload is not null && BootClock.Instance.Now - _sentAt >= SendInterval;

    /// <summary>Commits the file. A second call returns the same result.</summary>
    /// <param name="cancel">Cancels the upload. The file is then either complete or not stored at all.</param>
    /// <returns>The id, size and checksum of the file, which is durable and visible to all readers.</returns>
    /// <exception cref="EosException">The file was rejected, or no server could store it.</exception>
    public async Task<Stored> CommitAsync(CancellationToken cancel = default)
    {
        CallerContext.Leave();
        ThrowIfFailed();
        try
        {
            cancel.ThrowIfCancellationRequested();
            _isComplete = true;
            await _pipe.Writer.CompleteAsync();
            return await (_upload ??= UploadAsync(_options.Size ?? (ulong)_written)).WaitAsync(cancel);
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }
    }

    /// <inheritdoc/>
    [SuppressMessage("ApiDesign", "RS0027", Justification = "These are the overloads of Stream.")]
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        CallerContext.Leave();
        ThrowIfNotWritable();
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            while (!buffer.IsEmpty)
            {
                buffer = buffer[Append(buffer.Span)..];
                if (_written % ChunkSize == 0 || IsSendDue)
                    await SendAsync(cancellationToken);
            }

            // Wait for the open to report its errors.
            if (_upload is not null && !_opened.Task.IsCompleted)
                await await Task.WhenAny(_upload, _opened.Task).WaitAsync(cancellationToken);
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }
    }

    /// <inheritdoc/>
    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
    {
        ValidateBufferArguments(buffer, offset, count);
        return WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count)
    {
        ValidateBufferArguments(buffer, offset, count);
        ThrowIfNotWritable();
        if (count < ChunkSize - (_written % ChunkSize) && !IsSendDue)
            Append(buffer.AsSpan(offset, count));
        else
            Blocking.Run(() => WriteAsync(buffer, offset, count, CancellationToken.None));
    }

    /// <summary>Does nothing, because only <see cref="CommitAsync"/> makes bytes durable.</summary>
    public override void Flush() { }

    /// <inheritdoc cref="Flush"/>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Not supported.</summary>
    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <summary>Not supported.</summary>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <summary>Not supported.</summary>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>Discards the file unless it was committed, and waits until its transfer has ended.</summary>
    public override async ValueTask DisposeAsync()
    {
        Dispose();
        if (_upload is Task upload)
            await upload.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Cancels the transfer, which fails a waiting or later write. It may be called on any thread.</summary>
    internal void Cancel() => _discarded.Cancel();

    /// <summary>Discards the file unless it was committed, without the warning about a forgotten commit.</summary>
    internal ValueTask DiscardAsync()
    {
        _isComplete = true;
        return DisposeAsync();
    }

    /// <summary>Discards the file unless it was committed. Logs a warning if written data is lost.</summary>
    protected override void Dispose(bool disposing)
    {
        var isForgotten = !_isComplete && _written > 0;
        Fail(new ObjectDisposedException(nameof(UploadStream)));
        base.Dispose(disposing);
        if (!isForgotten)
            return;

        var warning =
            $"{_path}: {_written} written bytes were discarded, because the stream was disposed without CommitAsync";
        if (_client.Warned is { } warn)
            warn(warning);
        else
            Trace.TraceWarning(warning);
    }

    /// <summary>Buffers data up to the end of the current chunk, and returns the number of bytes buffered.</summary>
    private int Append(ReadOnlySpan<byte> bytes)
    {
        var count = (int)Math.Min(bytes.Length, ChunkSize - (_written % ChunkSize));
        if ((ulong)(_written + count) > _options.Size)
            Fail(new EosException(Errno.Invalid, $"{_options.Size} bytes were announced, but more were written"));
        ThrowIfFailed();
        _pipe.Writer.Write(bytes[..count]);
        _written += count;
        return count;
    }

    private async Task SendAsync(CancellationToken cancel)
    {
        _upload ??= UploadAsync(_options.Size);
        _sentAt = BootClock.Instance.Now;
        if ((await _pipe.Writer.FlushAsync(cancel)).IsCompleted)
            await _upload; // Throws the upload's error.
    }

    private async Task<Stored> UploadAsync(ulong? size)
    {
        try
        {
            var source = _pipe.Reader.AsStream(leaveOpen: true);
            return await _client.PutAsync(_path, source, _options with { Size = size }, null, _discarded.Token);
        }
        finally
        {
            await _pipe.Reader.CompleteAsync();
        }
    }

    /// <summary>Fails the stream. Cancels the upload first, so that it does not see a normal end of file.</summary>
    private void Fail(Exception reason)
    {
        _failure ??= ExceptionDispatchInfo.Capture(reason);
        _isComplete = true;
        _discarded.Cancel();
        _pipe.Writer.Complete(reason);
        if (_upload is null)
            _pipe.Reader.Complete();
    }

    private void ThrowIfFailed() => _failure?.Throw();

    private void ThrowIfNotWritable()
    {
        ThrowIfFailed();
        if (_isComplete)
            throw new InvalidOperationException($"{_path} is already committed");
    }
}
