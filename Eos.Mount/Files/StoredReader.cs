using System.Collections.Immutable;
using System.Net;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Reads the stored data of a file for one descriptor. Reads can run concurrently, and each run of consecutive reads
/// gets its own read-ahead.
/// </summary>
internal sealed class StoredReader(Node node, EosClient client) : IDisposable
{
    /// <summary>The max number of idle streams with a download, and of those without one.</summary>
    private const int MaxStreams = 16;

    /// <summary>The streams that no read is using, least recently used first.</summary>
    private readonly List<ReadStream> _idle = [];
    private Entry? _version;
    private Redirect? _redirect;
    private bool _isDisposed;

    public EosClient Client => client;

    /// <summary>Whether a read at the start of the file requests all of it.</summary>
    public bool ExpectsWholeFile { get; set; }

    /// <summary>Whether the program has read the whole file in order, or null if its reads do not tell.</summary>
    public bool? HasReadWholeFile { get; private set; }

    /// <summary>The redirect to a data port, for <see cref="Adopt"/>, or null if the reader has none.</summary>
    public Redirect? Location => _redirect is { Bytes.IsEmpty: true } known ? known with { Entry = _version } : null;

    /// <summary>Opens the file by its path. The response may include the data of a small file.</summary>
    /// <returns>The current entry, or null if the path is unreadable or refers to another file.</returns>
    public async Task<Entry?> TryOpenAsync()
    {
        try
        {
            var redirect = await OpenAsync(client.Suspects.Current, new Address(Address.Of(node).Path, null));
            if (redirect.Entry is not { } entry || !node.Matches(entry))
                return null;

            (_version, _redirect) = (entry, redirect);
            return entry;
        }
        catch (EosException)
        {
            return null;
        }
    }

    /// <summary>Uses the result of a prefetched or earlier open.</summary>
    public void Adopt(Redirect open) => (_version, _redirect) = (open.Entry, open);

    /// <summary>Makes one attempt to open the file at the gateway.</summary>
    /// <param name="downloads">Whether to also start downloading the whole file.</param>
    public async Task BeginAsync(TransferRetryPolicy retries, bool downloads)
    {
        var version = node.Stored;
        var source = await LocateAsync(version, retries);
        if (downloads && source.Redirect.Bytes.IsEmpty)
            Return(new ReadStream(version, 0) { Download = await RequestAsync(source, 0, (long)version.Size) });
    }

    /// <summary>Makes one attempt to read stored data. Fails with ESTALE if the node must be located again.</summary>
    public async Task ReadAsync(long offset, Memory<byte> into, TransferRetryPolicy retries)
    {
        var stream = Take(offset);
        try
        {
            await ReadAsync(stream, offset, into, retries);
            if (into.Length < (long)stream.Version.Size)
                HasReadWholeFile = stream.HasReadWholeFile;
        }
        finally
        {
            Return(stream);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        Drop(_idle);
    }

    private async Task ReadAsync(ReadStream stream, long offset, Memory<byte> into, TransferRetryPolicy retries)
    {
        while (!into.IsEmpty)
        {
            var isFresh = stream.Download is null;
            if (isFresh)
            {
                var source = await LocateAsync(stream.Version, retries);
                if (!source.Redirect.Bytes.IsEmpty)
                {
                    source.Redirect.Bytes.Slice((int)offset, into.Length).CopyTo(into);
                    return;
                }

                var wanted =
                    offset == 0 && (ExpectsWholeFile || source.ReportsClose)
                        ? (long)stream.Version.Size
                        : offset + into.Length;
                stream.Download = await RequestAsync(source, offset, stream.RequestEndFor(wanted));
            }

            var read = await ReceiveAsync(stream, offset, into, isFresh);
            into = into[read..];
            offset += read;
        }
    }

    /// <summary>Takes the stream that a read continues out of the idle ones, or starts a new stream.</summary>
    private ReadStream Take(long offset)
    {
        Drop(_idle.Where(stream => !Node.IsSameVersion(stream.Version, node.Stored)));
        var taken = _idle.FindLast(stream => stream.ContinuesAt(offset)) ?? new ReadStream(node.Stored, offset);
        _idle.Remove(taken);
        foreach (var interrupted in _idle)
            interrupted.Download?.TryBufferRest();
        return taken;
    }

    /// <summary>Makes a stream idle. Random reads leave no download, so they cannot displace sequential ones.</summary>
    private void Return(ReadStream stream)
    {
        _idle.Add(stream);
        var alike = _idle.Where(other => (other.Download is null) == (stream.Download is null));
        Drop(alike.SkipLast(_isDisposed ? 0 : MaxStreams));
    }

    private void Drop(IEnumerable<ReadStream> streams)
    {
        foreach (var stream in streams.ToList())
        {
            _idle.Remove(stream);
            stream.Dispose();
        }
    }

    private Task<Redirect> OpenAsync(ImmutableArray<FsId> avoided, Address at) =>
        client.AskAsync<Redirect>(
            head => new OpenRead(at.ApplyTo(head), at.Path) { Excluded = avoided, TakesBytes = true },
            default
        );

    private async Task<Source> LocateAsync(Entry version, TransferRetryPolicy retries)
    {
        var known = Node.IsSameVersion(_version, version) ? _redirect : null;
        var redirect = known
            ?? await OpenAsync(
                retries.Excluded,
                node.Open?.Hold.AddressFor(client, MountProtocol.Rights.Read) ?? new(Address.Of(node).Path, null)
            );
        _version = version;
        _redirect = redirect.File.Value == version.Id && redirect.Size >= version.Size ? redirect : null;
        return new Source(_redirect ?? throw NodeTable.StaleError(), IsCached: known is not null);
    }

    private async Task<RangeDownload> RequestAsync(Source source, long start, long end)
    {
        var redirect = source.Redirect;
        var ports = client.DataPorts;
        node.Open?.DataServer = redirect;
        HttpResponseMessage response;
        try
        {
            response = await ports.OpenAsync(redirect, new ByteRange(start, end - 1), default);
        }
        catch (TransferFault fault)
        {
            _redirect = null;
            if (fault.Why == Errno.Invalid || (source.IsCached && fault.Why != Errno.TimedOut))
                throw NodeTable.StaleError(); // The file has changed, or the capability has expired.
            throw;
        }

        var range = response.StatusCode == HttpStatusCode.PartialContent ? response.Content.Headers.ContentRange : null;
        if (range?.From != start || range.To != end - 1)
        {
            _redirect = null;
            response.Dispose();
            throw NodeTable.StaleError();
        }

        var body = await ports.ReadBodyAsync(redirect, response);
        return new RangeDownload(body, redirect.Locations.FirstOrDefault(), start, end);
    }

    /// <param name="isFresh">Whether the download is new. Servers may close idle ones without error.</param>
    /// <returns>The number of bytes read, or 0 if the download must be restarted.</returns>
    private async Task<int> ReceiveAsync(ReadStream stream, long offset, Memory<byte> into, bool isFresh)
    {
        node.Open?.DataServer = _redirect;
        try
        {
            return await stream.ReadAsync(offset, into);
        }
        catch (TransferFault broken)
        {
            _redirect = null;
            stream.Dispose();
            if (isFresh || broken.Why == Errno.TimedOut)
                throw;
            return 0;
        }
    }

    /// <param name="IsCached">Whether the redirect is from an earlier request, and may be outdated.</param>
    private readonly record struct Source(Redirect Redirect, bool IsCached)
    {
        /// <summary>Whether each download fires a workflow, which should happen once for a sequential read.</summary>
        public bool ReportsClose => Fst.SignedCapability.Peek(Redirect.Capability)?.Client?.ReportsClose == true;
    }
}
