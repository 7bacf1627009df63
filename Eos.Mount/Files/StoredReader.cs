using System.Collections.Immutable;
using System.Net;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Reads the stored data of a file. Sequential reads share one download, which continues with the same version if the
/// file is replaced.
/// </summary>
internal sealed class StoredReader(Node node, EosClient client) : IDisposable
{
    /// <summary>The time after which the reader fails over from an unresponsive server.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private Entry? _version;
    private Redirect? _redirect;
    private HttpResponseMessage? _response;
    private Stream? _body;
    private long _position;
    private long _end;

    /// <summary>The number of bytes read sequentially.</summary>
    private long _sequentialBytes;

    public EosClient Client => client;

    /// <summary>Opens the file by its path. The response may include the data of a small file.</summary>
    /// <returns>The current entry, or null if the path is unreadable or refers to another file.</returns>
    public async Task<Entry?> TryOpenAsync()
    {
        try
        {
            var redirect = await OpenAsync(client.Suspects.Current, new Address(Address.Of(node).Path, null));
            if (redirect.Entry is not { } entry || Node.InodeOf(entry) != Node.InodeOf(node.Stored))
                return null;

            (_version, _redirect) = (entry, redirect);
            return entry;
        }
        catch (EosException)
        {
            return null;
        }
    }

    /// <summary>Uses the result of a prefetched open.</summary>
    public void Adopt(Redirect open) => (_version, _redirect) = (open.Entry, open);

    /// <summary>Makes one attempt to start downloading the whole file.</summary>
    public Task BeginAsync(TransferRetryPolicy retries) => RequestAsync(0, (long)node.Stored.Size, retries);

    /// <summary>Makes one attempt to read stored data. Fails with ESTALE if the node must be located again.</summary>
    public async Task ReadAsync(long offset, Memory<byte> into, TransferRetryPolicy retries)
    {
        if (offset != _position)
            _sequentialBytes = 0;
        if (offset != _position || !Node.IsSameVersion(_version, node.Stored))
            EndDownload();

        while (!into.IsEmpty)
        {
            var isFresh = _body is null;
            if (isFresh)
                await RequestAsync(
                    offset,
                    Math.Min((long)node.Stored.Size, offset + into.Length + (4 * _sequentialBytes)),
                    retries
                );
            if (_body is null)
            {
                _redirect!.Bytes.Slice((int)offset, into.Length).CopyTo(into);
                return;
            }

            var read = await ReceiveAsync(into[..(int)Math.Min(into.Length, _end - offset)], isFresh);
            into = into[read..];
            _position = offset += read;
            _sequentialBytes += read;
            if (_position == _end)
                EndDownload();
        }
    }

    public void Dispose() => EndDownload();

    private Task<Redirect> OpenAsync(ImmutableArray<FsId> avoided, Address at) =>
        client.AskAsync<Redirect>(
            head => new OpenRead(at.ApplyTo(head), at.Path) { Excluded = avoided, TakesBytes = true },
            default
        );

    /// <summary>Starts a download, unless the open response contains all data.</summary>
    private async Task RequestAsync(long start, long end, TransferRetryPolicy retries)
    {
        var version = node.Stored;
        var known = Node.IsSameVersion(_version, version) ? _redirect : null;
        _redirect = null;
        var redirect = known
            ?? await OpenAsync(
                retries.Avoided,
                node.Open?.Hold.AddressFor(client, MountProtocol.Rights.Read) ?? new(Address.Of(node).Path, null)
            );
        if (redirect.File.Value != version.Id || redirect.Size < version.Size)
            throw NodeTable.StaleError();
        if (!redirect.Bytes.IsEmpty)
        {
            (_version, _redirect) = (version, redirect);
            return;
        }

        try
        {
            _response = await client.DataPorts.OpenAsync(redirect, new ByteRange(start, end - 1), default);
        }
        catch (TransferFault old) when (old.Why == Errno.Invalid || (known is not null && old.Why != Errno.TimedOut))
        {
            throw NodeTable.StaleError(); // The file has shrunk, or the capability has expired.
        }

        if (
            _response is not { StatusCode: HttpStatusCode.PartialContent, Content.Headers.ContentRange: { } range }
            || range.From != start
            || range.To != end - 1
        )
        {
            EndDownload();
            throw NodeTable.StaleError();
        }

        _body = await _response.Content.ReadAsStreamAsync();
        _version = version;
        _redirect = redirect;
        _position = start;
        _end = end;
    }

    /// <param name="isFresh">Whether the download is new. Servers may close idle ones without error.</param>
    /// <returns>The number of bytes read, or 0 if the download must be restarted.</returns>
    private async Task<int> ReceiveAsync(Memory<byte> into, bool isFresh)
    {
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            return await _body!.ReadAtLeastAsync(into, 1, throwOnEndOfStream: true, limit.Token);
        }
        catch (Exception broken) when (broken is IOException or HttpRequestException or OperationCanceledException)
        {
            var server = _redirect!.Locations.FirstOrDefault();
            _redirect = null;
            EndDownload();
            if (!isFresh && !limit.IsCancellationRequested)
                return 0;
            throw new TransferFault(
                server,
                limit.IsCancellationRequested ? Errno.TimedOut : Errno.InputOutput,
                $"the download broke off: {ErrorText.Of(broken)}"
            );
        }
    }

    private void EndDownload()
    {
        _response?.Dispose();
        _response = null;
        _body = null;
    }
}
