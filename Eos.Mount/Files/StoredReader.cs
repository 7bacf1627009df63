using System.Collections.Immutable;
using System.Net;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Reads the stored bytes of a file. While reads follow each other, they share one download, which keeps its version
/// when the file is replaced.
/// </summary>
internal sealed class StoredReader(Node node, EosClient client) : IDisposable
{
    /// <summary>A server that sends nothing for so long is left for another.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private Entry? _version;
    private Redirect? _redirect;
    private HttpResponseMessage? _response;
    private Stream? _body;
    private long _position;
    private long _end;

    /// <summary>How many bytes were read one after the other.</summary>
    private long _run;

    public EosClient Client => client;

    /// <summary>Opens the file at its name. The bytes of a small one may come with the answer.</summary>
    /// <returns>How it is now. Null: it can't be read there, or another file has the name.</returns>
    public async Task<Entry?> TryOpenAsync()
    {
        try
        {
            var redirect = await OpenAsync(client.Suspects.Now, new Address(Address.Of(node).Path, null));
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

    /// <summary>Takes an open that was made ahead.</summary>
    public void Adopt(Redirect open) => (_version, _redirect) = (open.Entry, open);

    /// <summary>One try to begin the download of the whole file.</summary>
    public Task BeginAsync(Retries retries) => RequestAsync(0, (long)node.Stored.Size, retries);

    /// <summary>One try to read bytes that the node has. ESTALE: it must be located again.</summary>
    public async Task ReadAsync(long offset, Memory<byte> into, Retries retries)
    {
        if (offset != _position)
            _run = 0;
        if (offset != _position || !Node.IsSameVersion(_version, node.Stored))
            EndDownload();

        while (!into.IsEmpty)
        {
            var isFresh = _body is null;
            if (isFresh)
                await RequestAsync(
                    offset,
                    Math.Min((long)node.Stored.Size, offset + into.Length + (4 * _run)),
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
            _run += read;
            if (_position == _end)
                EndDownload();
        }
    }

    public void Dispose() => EndDownload();

    private Task<Redirect> OpenAsync(ImmutableArray<FsId> avoided, Address at) =>
        client.AskAsync<Redirect>(
            head => new OpenRead(at.On(head), at.Path) { Excluded = avoided, TakesBytes = true },
            default
        );

    /// <summary>Begins a download, unless all bytes have come with the open.</summary>
    private async Task RequestAsync(long start, long end, Retries retries)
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
            throw NodeTable.Gone();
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
            throw NodeTable.Gone(); // it is shorter by now, or the capability has expired
        }

        if (
            _response is not { StatusCode: HttpStatusCode.PartialContent, Content.Headers.ContentRange: { } range }
            || range.From != start
            || range.To != end - 1
        )
        {
            EndDownload();
            throw NodeTable.Gone();
        }

        _body = await _response.Content.ReadAsStreamAsync();
        _version = version;
        _redirect = redirect;
        _position = start;
        _end = end;
    }

    /// <param name="isFresh">Else the server may have ended a download that rested, which is no fault.</param>
    /// <returns>0: the download is to begin again.</returns>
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
                $"the download broke off: {broken.Message}"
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
