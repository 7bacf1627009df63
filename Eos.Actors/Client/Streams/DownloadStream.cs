using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>A seekable stream over one version of a file. Reads fail with ESTALE if its bytes are gone.</summary>
/// <remarks>
/// Readers of archives and documents make small reads and many short seeks. So small reads come from a buffer, a short
/// forward seek reads on, and another seek requests a bounded range, after which the connection can be reused.
/// </remarks>
/// <param name="opened">The response to an open of that version, or of one that may have only been appended to.</param>
internal sealed class DownloadStream(EosClient client, string path, Redirect opened, ReadVersion version) : Stream
{
    private const int BufferSize = 256 << 10;

    /// <summary>The bytes that a refill keeps, so that a reader can return to a header that it has just read.</summary>
    private const int LookBehind = 4 << 10;

    /// <summary>The size from which a read bypasses the buffer, in bytes.</summary>
    private const int DirectReadSize = 64 << 10;

    /// <summary>The max bytes that a forward seek receives and discards instead of sending a new request.</summary>
    private const int MaxSkip = 1 << 20;

    /// <summary>The length of the first request after a seek, in bytes.</summary>
    private const int FirstRangeLength = 64 << 10;

    /// <summary>The factor by which each further request grows while the reader continues in order.</summary>
    private const int RangeGrowth = 16;

    private readonly ReadVersion _version = version;
    private long _position;
    private bool _isDisposed;

    private Download? _download;

    /// <summary>The offset of the download's next byte.</summary>
    private long _downloadPosition;

    /// <summary>The offset after the download's last byte.</summary>
    private long _downloadEnd;
    private long _rangeLength;

    private byte[]? _buffer;
    private long _bufferStart;
    private int _bufferLength;

    /// <summary>The checksum error, if returned data was found to be corrupt. All later reads throw it.</summary>
    private EosException? _failure;

    /// <summary>The location to try first, so that a seek needs no gateway request. Null after a failure.</summary>
    private Redirect? _location = opened;

    /// <summary>The cancellation token of the current read.</summary>
    private CancellationToken _cancel;

    public override bool CanRead => !_isDisposed;
    public override bool CanSeek => !_isDisposed;
    public override bool CanWrite => false;
    public override long Length => (long)_version.Size;

    public override long Position
    {
        get => _position;
        set
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            _position = value;
        }
    }

    public static EosException ChangedError(string path) =>
        new(Errno.Stale, $"{path} was changed, moved or removed while it was read");

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        ReadAsync(buffer, readsAhead: false, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
    {
        ValidateBufferArguments(buffer, offset, count);
        return ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        ValidateBufferArguments(buffer, offset, count);
        return ReadBuffered(buffer.AsSpan(offset, count))
            ?? Blocking.Run(() => ReadAsync(buffer.AsMemory(offset, count), readsAhead: true, default).AsTask());
    }

    public override int Read(Span<byte> buffer) => ReadBuffered(buffer) ?? base.Read(buffer);

    public override long Seek(long offset, SeekOrigin origin)
    {
        var start = origin switch
        {
            SeekOrigin.Begin => 0,
            SeekOrigin.Current => _position,
            SeekOrigin.End => Length,
            _ => throw new ArgumentOutOfRangeException(nameof(origin)),
        };
        return Position =
            start + offset >= 0
                ? start + offset
                : throw new IOException("cannot seek before the beginning of the stream");
    }

    public override void Flush() { }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        Disconnect();
        base.Dispose(disposing);
    }

    /// <param name="readsAhead">Whether to fill the whole buffer, so that the reader blocks less often.</param>
    private async ValueTask<int> ReadAsync(Memory<byte> buffer, bool readsAhead, CancellationToken cancel)
    {
        CallerContext.Leave();
        cancel.ThrowIfCancellationRequested();
        _cancel = cancel;
        while (true)
        {
            if (ReadBuffered(buffer.Span) is { } count)
                return count;

            if (_download is null || _position - _downloadPosition is < 0 or > MaxSkip || _position >= _downloadEnd)
                StartDownload(buffer.Length);
            if (_position == _downloadPosition && buffer.Length >= DirectReadSize)
            {
                var read = await ReceiveAsync(buffer);
                _position += read;
                return read;
            }

            await FillBufferAsync(readsAhead);
        }
    }

    /// <summary>Refills the buffer. It reads ahead only for a reader that continues in order.</summary>
    private async ValueTask FillBufferAsync(bool readsAhead)
    {
        _buffer ??= GC.AllocateUninitializedArray<byte>((int)Math.Min(BufferSize, Length));
        var kept = _bufferStart + _bufferLength == _downloadPosition ? Math.Min(_bufferLength, LookBehind) : 0;
        _buffer.AsSpan(_bufferLength - kept, kept).CopyTo(_buffer);
        _bufferStart = _downloadPosition - kept;
        _bufferLength = kept;
        do
        {
            _bufferLength += await ReceiveAsync(_buffer.AsMemory(_bufferLength));
        } while (readsAhead && kept > 0 && _bufferLength < _buffer.Length && _downloadPosition < _downloadEnd);
    }

    /// <summary>Returns the number of bytes read from the buffer, or null if the read needs the server.</summary>
    private int? ReadBuffered(Span<byte> into)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_failure is not null)
            throw _failure;
        if (into.IsEmpty || _position >= Length)
            return 0;
        var offset = _position - _bufferStart;
        if (offset < 0 || offset >= _bufferLength)
            return null;

        var count = Math.Min(into.Length, _bufferLength - (int)offset);
        _buffer.AsSpan((int)offset, count).CopyTo(into);
        _position += count;
        return count;
    }

    /// <summary>Plans a request from the current position. At 0 it takes the whole file, to verify it.</summary>
    private void StartDownload(int wanted)
    {
        Disconnect();
        var isInOrder = _downloadEnd > 0 && _position - _downloadPosition is >= 0 and <= MaxSkip;
        _rangeLength = Math.Max(wanted, isInOrder ? Math.Min(_rangeLength * RangeGrowth, Length) : FirstRangeLength);
        _downloadPosition = _position;
        _downloadEnd = _position == 0 ? Length : Math.Min(_position + _rangeLength, Length);
    }

    /// <summary>Reads the download's next bytes. The last ones are returned only if the checksum matches.</summary>
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        var read = await ReceiveWithRestartAsync(buffer);
        _downloadPosition += read;
        if (_downloadPosition < _downloadEnd)
            return read;

        _failure = _download!.FindChecksumError()?.ToEosException();
        Disconnect();
        return _failure is null ? read : throw _failure;
    }

    /// <summary>
    /// Servers close idle connections, and locations expire. Neither means that the replica is bad, so a download that
    /// may have failed for either reason is restarted.
    /// </summary>
    private async ValueTask<int> ReceiveWithRestartAsync(Memory<byte> buffer)
    {
        while (true)
        {
            var mayBeOutdated = _download is not null || _location is not null;
            _download ??= client.CreateDownload(
                path,
                _downloadPosition == 0 ? null : new ByteRange(_downloadPosition, _downloadEnd - 1),
                LocateAsync
            );
            _download.Version = _version;
            try
            {
                return await _download.ReadAsync(buffer, _cancel) is var read and > 0
                    ? read
                    : throw new EosException(
                        Errno.InputOutput,
                        $"{path}: the data ended after {_downloadPosition} of {Length} bytes"
                    );
            }
            catch (Exception failure)
            {
                Disconnect();
                _location = null;
                if (failure is not EosException || !mayBeOutdated)
                    throw;
            }
        }
    }

    private async Task<Redirect> LocateAsync(ImmutableArray<FsId> excluded)
    {
        if (_location is { } known && excluded.IsEmpty)
            return known;
        try
        {
            return _location = await client.OpenReadAsync(path, excluded, cancel: _cancel);
        }
        catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.NotADirectory or Errno.IsADirectory)
        {
            throw ChangedError(path);
        }
    }

    private void Disconnect()
    {
        _download?.Dispose();
        _download = null;
    }
}
