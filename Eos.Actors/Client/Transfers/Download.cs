using System.Buffers;
using System.Collections.Immutable;
using System.Net;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Downloads a file or a byte range. If a replica fails, the download resumes from the next one.</summary>
/// <remarks>It delivers one version. After appends, it reads that from the start of a newer one.</remarks>
/// <param name="range">The range to read, or null to read the whole file and verify its checksum.</param>
/// <param name="requestRedirect">Requests a redirect that avoids the given filesystems.</param>
internal sealed class Download(
    EosClient client,
    string path,
    ByteRange? range,
    Func<ImmutableArray<FsId>, Task<Redirect>> requestRedirect
) : IDisposable
{
    private readonly HashSet<FsId> _bad = [];
    private readonly HashSet<FsId> _used = [];
    private readonly TransferBackoff _pause = new(client.Link.Transfer);
    private int _triesLeft = client.Link.Transfer.Tries - 1;
    private TransferFault? _lastFault;
    private readonly DiskBusyRetries _busy = new();
    private ResponseBody? _body;
    private ChecksumStream? _sum;
    private Checksum _expected = Checksum.None;

    /// <summary>The version that is delivered, or null if it is not known, so that the download can't resume.</summary>
    private ReadVersion? _version;

    /// <summary>Whether <see cref="Listed"/> describes less than the version that is read.</summary>
    private bool _hasGrown;

    /// <summary>The required file version, by default the first one read. Others fail with ESTALE.</summary>
    public ReadVersion? Version { get; set; }

    /// <summary>
    /// The size and checksum that the caller has seen in the file's entry. If the file is larger by now, only that
    /// much is read, and the download fails with EAGAIN unless it has that checksum.
    /// </summary>
    public (ulong Size, Checksum Checksum)? Listed { get; set; }

    public long Received { get; private set; }

    /// <summary>
    /// Writes the download to the target. On a checksum mismatch, which a failed replica may have caused, starts over
    /// if the target is seekable.
    /// </summary>
    public async Task<long> RunAsync(Stream target, IProgress<long>? progress, CancellationToken cancel)
    {
        CallerContext.Leave();
        var begin = target.CanSeek ? target.Position : 0;
        using var buffer = MemoryPool<byte>.Shared.Rent(Transfer.BufferSize);
        using var self = this;
        while (true)
        {
            while (await ReadAsync(buffer.Memory, cancel) is var read and > 0)
            {
                await target.WriteAsync(buffer.Memory[..read], cancel);
                progress?.Report(Received);
            }
            if (_hasGrown || FindChecksumError() is not { } error)
                return Received;
            if (!target.CanSeek || _triesLeft-- == 0)
                throw error.ToEosException();
            _lastFault = error;
            if (!_used.Overlaps(_bad))
                _bad.UnionWith(_used); // Otherwise the replicas that failed are the likely cause.
            target.Position = begin;
            target.SetLength(begin);
            Restart();
            progress?.Report(0);
        }
    }

    /// <summary>Reads the next bytes. Returns 0 at the end of the download.</summary>
    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                _body ??= await ConnectAsync(cancel);
                if (_body is null)
                    return 0;
                var read = await _body.ReadAsync(into, cancel);
                _sum!.Append(into.Span[..read]);
                Received += read;
                // The last bytes are withheld, because a receiver that knows the size takes them as the end.
                if (_hasGrown && (ulong)Received == _version!.Size && read > 0 && FindChecksumError() is not null)
                    throw FileReplacedError();
                return read;
            }
            catch (TransferFault busy) when (_busy.Covers(busy.Reason))
            {
                // The server has already tried the other replicas.
                Disconnect();
                await _busy.WaitAsync(cancel);
            }
            catch (TransferFault fault)
            {
                Disconnect();
                // After an update of the live file, a snapshot's data is in a copy, which the next open finds.
                var hasMoved =
                    fault.Why == Errno.Stale
                    && path.Contains($"/{Api.TreeSnapshotSettings.DirectoryName}/", StringComparison.Ordinal);
                if (!(fault.IsServerFault || hasMoved) || _triesLeft-- == 0)
                    throw fault.ToEosException();
                if (hasMoved)
                    continue;
                _lastFault = fault;
                _bad.Add(fault.Fs);
                if (fault.Why is Errno.Communication or Errno.TimedOut)
                    client.Suspects.Add(fault.Fs);
                await _pause.WaitAsync(cancel);
            }
        }
    }

    /// <summary>Returns null if the checksum matches or is unknown. Call once, after the last byte.</summary>
    public TransferFault? FindChecksumError() =>
        _sum!.Type != _expected.Type || _expected.Hex.Length == 0 || _sum.FinishValue() == _expected
            ? null
            : new(
                _used.First(),
                Errno.InputOutput,
                $"{path}: the received data does not match checksum {_expected.Hex}"
            );

    public void Dispose()
    {
        Disconnect();
        _sum?.Dispose();
    }

    /// <summary>Requests the remaining data. Returns null if all of it arrived before the connection failed.</summary>
    private async Task<ResponseBody?> ConnectAsync(CancellationToken cancel)
    {
        var redirect = await OpenAsync(cancel);
        var version = await SelectVersionAsync(redirect, cancel);
        var isLonger = redirect.Size > version.Size;
        var first = (range?.First ?? 0) + Received;
        var last = isLonger ? Math.Min(range?.Last ?? long.MaxValue, (long)version.Size - 1) : range?.Last;
        if ((first >= (long)version.Size || first > last) && (Received > 0 || _hasGrown))
            return null;

        var server = redirect.Locations.FirstOrDefault();
        ByteRange? rest = Received == 0 && !isLonger ? range : new ByteRange(first, last);
        var ports = client.DataPorts;
        var response = await ports.OpenAsync(redirect, rest, cancel);
        if (!Transfer.HasVersion(response, redirect))
        {
            // The server has sent a newer version, which only a download that is not tied to one can begin with.
            if (Version is not null || Received > 0 || isLonger)
            {
                response.Dispose();
                throw FileReplacedError();
            }
            _version = null;
        }
        if (rest is not null && response.StatusCode != HttpStatusCode.PartialContent)
        {
            response.Dispose();
            throw new TransferFault(
                server,
                Errno.InputOutput,
                $"{redirect.Host}:{redirect.Port} returned the whole file for a range request"
            );
        }
        if (_sum is null)
        {
            var whole = isLonger ? version.Checksum : Transfer.DigestOf(response);
            _expected = range is null ? whole : Checksum.None;
            _sum = ChecksumStream.Create(ChecksumStream.Knows(_expected.Type) ? _expected.Type : ChecksumType.None);
        }
        _used.Add(server);
        return await ports.ReadBodyAsync(redirect, response);
    }

    /// <summary>Returns the version to deliver, or fails if the redirect does not lead to its bytes.</summary>
    private async Task<ReadVersion> SelectVersionAsync(Redirect redirect, CancellationToken cancel)
    {
        if (Received > 0 && _version is null)
            throw FileReplacedError();
        if ((Received > 0 ? _version : Version) is { } required)
            return _version = await required.IsPrefixOfAsync(redirect, client.DataPorts, cancel)
                ? required
                : throw FileReplacedError();

        Restart();
        _version = ReadVersion.Of(redirect);
        _hasGrown = false;
        if (Listed is not var (size, sum) || size >= redirect.Size || !IsVerifiable(sum))
            return _version;

        _hasGrown = true;
        return _version = _version with { Size = size, Checksum = sum };
    }

    private static bool IsVerifiable(Checksum sum) => sum.Hex.Length > 0 && ChecksumStream.Knows(sum.Type);

    /// <summary>Requests a redirect. Retries recently failed filesystems if no others are left.</summary>
    private async Task<Redirect> OpenAsync(CancellationToken cancel)
    {
        while (true)
        {
            var avoided = client.Suspects.Current;
            try
            {
                return await requestRedirect([.. avoided.Union(_bad)]);
            }
            catch (EosException nowhere) when (nowhere.Why == Errno.NetworkUnreachable)
            {
                if (avoided.IsEmpty || _triesLeft-- == 0)
                    throw _lastFault?.ToEosException() ?? nowhere;
                client.Suspects.Clear();
                await _pause.WaitAsync(cancel);
            }
        }
    }

    private EosException FileReplacedError() =>
        new(Version is null ? Errno.TryAgain : Errno.Stale, $"{path} was replaced while it was being read");

    private void Disconnect()
    {
        _body?.Dispose();
        _body = null;
    }

    private void Restart()
    {
        Dispose();
        _sum = null;
        Received = 0;
        _used.Clear();
    }
}
