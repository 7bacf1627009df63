using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>A seekable stream over one version of a file. Reads fail with ESTALE if that version is gone.</summary>
/// <param name="opened">The response to the open, which identifies the version.</param>
internal sealed class DownloadStream(EosClient client, string path, Redirect opened) : Stream
{
    private readonly Redirect _version = opened;
    private Download? _download;
    private long _position;
    private bool _isDisposed;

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
            if (value != _position)
                Disconnect();
            _position = value;
        }
    }

    /// <summary>Opens the current version of a file. A small file arrives inline with the response.</summary>
    /// <param name="expected">The entry that the file must still match (else ESTALE), or null for any.</param>
    public static async Task<Stream> OpenAsync(EosClient client, string path, Entry? expected, CancellationToken cancel)
    {
        var opened = await client.AskAsync<Redirect>(head => new OpenRead(head, path) { TakesBytes = true }, cancel);
        if (expected is not null && opened.Entry is { } found && VersionOf(found) != VersionOf(expected))
            throw Changed(path);
        return (ulong)opened.Bytes.Length == opened.Size
            ? new MemoryStream(opened.Bytes.ToArray(), writable: false)
            : new DownloadStream(client, path, opened);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_failure is not null)
            throw _failure;
        if (buffer.IsEmpty || _position >= Length)
            return 0;
        _cancel = cancellationToken;
        var read = await ReceiveAsync(buffer);
        if (_position + read == Length && _download!.FindChecksumError() is { } error)
        {
            Disconnect();
            _failure = error.ToEosException();
            throw _failure;
        }
        _position += read;
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
    {
        ValidateBufferArguments(buffer, offset, count);
        return ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        Blocking.Run(() => ReadAsync(buffer, offset, count, CancellationToken.None));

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

    /// <summary>
    /// Reads from the download. Servers close idle connections, and locations expire. Neither means that the replica is
    /// bad, so a download that may have failed for either reason is restarted.
    /// </summary>
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        while (true)
        {
            var mayBeOutdated = _download is not null || _location is not null;
            _download ??= client.CreateDownload(
                path,
                _position == 0 ? null : new ByteRange(_position, null),
                LocateAsync
            );
            _download.Version = _version;
            try
            {
                return await _download.ReadAsync(buffer, _cancel) is var read and > 0
                    ? read
                    : throw new EosException(
                        Errno.InputOutput,
                        $"{path}: the data ended after {_position} of {Length} bytes"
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
            var found = await client.OpenReadAsync(path, excluded, cancel: _cancel);
            return _location = VersionOf(found) == VersionOf(_version) ? found : throw Changed(path);
        }
        catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.NotADirectory or Errno.IsADirectory)
        {
            throw Changed(path);
        }
    }

    private void Disconnect()
    {
        _download?.Dispose();
        _download = null;
    }

    private static (FileId, OpenId, ulong, uint?) VersionOf(Redirect file) =>
        (file.File, file.Open, file.Size, SignedCapability.Peek(file.Capability)?.Generation);

    private static (ulong, ulong, Instant) VersionOf(Entry file) =>
        (file.Id, file.Size, file.Attributes.Times.Modified);

    private static EosException Changed(string path) =>
        new(Errno.Stale, $"{path} was changed, moved or removed while it was read");
}
