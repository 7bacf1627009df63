using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Eos.Fst;
using Eos.Kernel;
using Redirect = Eos.Gateway.GatewayProtocol.Redirect;

namespace Eos.Host.XRootD;

/// <summary>
/// Serves a session's small files directly at the namespace port if their data is on this node. They are served as at
/// the data port, with the same capability.
/// </summary>
/// <remarks>
/// After a lost connection, the XRootD client reopens such a file here without the details of the first open, so
/// <see cref="DisconnectedLocalFiles"/> stores them. A restart loses them, which only <c>xrdcp</c> tolerates, since it
/// transfers a small file in one request. Other clients get only read handles, once they are
/// <see cref="PinnedReads">pinned</see>.
/// </remarks>
/// <param name="node">Returns this node's data server, or null if it has none that can serve the session.</param>
internal sealed class LocalFiles(RootSession session, DisconnectedLocalFiles disconnected, Func<LocalFiles.Node?> node)
    : IAsyncDisposable
{
    /// <summary>The first handle used for files. Lower handles belong to command responses.</summary>
    public const int FirstHandle = int.MinValue;

    /// <summary>The max number of open files, besides those at the data port. Further opens are redirected.</summary>
    public const int MaxFiles = 32;

    private readonly Lock _lock = new();

    /// <summary>The files that <c>xrdcp</c> has open, by handle.</summary>
    private readonly ConcurrentDictionary<uint, (RootPath Path, bool Writes, Func<Reply> Redirect)> _copies = new();
    private IRootRequests? _data;

    public bool HasOpenFiles => _data?.HasOpenFiles == true;

    /// <summary>Checks whether the client may be reopening a file that it had open here before a disconnect.</summary>
    public bool IsReopening(RootPath path, OpenOptions options) =>
        (options & OpenOptions.FirstOnly) == 0
        && IsCopy(path)
        && ((options & OpenOptions.Writing) == 0 || IsSmall(path));

    /// <inheritdoc cref="DisconnectedLocalFiles.Take"/>
    public Reply? TakeReconnectRedirect(RootPath path, OpenOptions options) =>
        disconnected.Take(session, path, (options & OpenOptions.Writing) != 0);

    /// <summary>Checks whether this is a plain <c>xrdcp</c> transfer, which may be served here without a pin.</summary>
    public bool IsCopy(RootPath path) =>
        session is { App: "xrdcp", ReopensFiles: true }
        && !path.Query.ContainsKey(RedirectKeys.Version)
        && IsPlain(path);

    /// <summary>Tries to open the file at this port. Returns null if the client must be redirected.</summary>
    /// <param name="spared">Factories for the skipped redirect's query and for the reconnect redirect.</param>
    public async Task<Reply?> TryOpenAsync(
        Request open,
        RootPath path,
        OpenOptions options,
        Redirect to,
        (Func<string> Keys, Func<Reply> Redirect) spared,
        CancellationToken cancel
    )
    {
        var writes = (options & OpenOptions.Writing) != 0;
        if (!IsPlain(path) || (writes && !(IsCopy(path) && IsSmall(path) && (options & OpenOptions.Fresh) != 0)))
            return null;
        if (node() is not { } here || !to.Locations.Take(writes ? 1 : to.Locations.Length).Any(here.Has))
            return null;
        if (!writes && SignedCapability.Peek(to.Capability)?.Content.Size is not <= Capability.SmallBytes)
            return null;

        lock (_lock)
            _data ??= here.Serve(session);
        var reply = await TrySendOpenAsync(Redirected(open, options, spared.Keys()), cancel);
        if (reply?.Status != ResponseStatus.Ok)
            return null; // The data port returns the same error, which the client can handle there.
        if (IsCopy(path))
            _copies[BinaryPrimitives.ReadUInt32BigEndian(reply.Body.Span)] = (path, writes, spared.Redirect);
        return reply;
    }

    /// <summary>Checks whether the request refers to a file that was opened at this port.</summary>
    public bool Serves(Request request) =>
        _data is not null
        && request.Code switch
        {
            RequestCode.ReadVector or RequestCode.WriteVector => true,
            RequestCode.Stat => request.Payload.IsEmpty && request.Int32(16) < 0,
            RequestCode.Truncate => request.Payload.IsEmpty && request.Int32(4) < 0,
            RequestCode.Attributes => request.Payload.Span is [] or [0, ..] && request.Int32(4) < 0,
            RequestCode.Read or RequestCode.PageRead or RequestCode.Close or RequestCode.Sync => request.Int32(4) < 0,
            RequestCode.Checkpoint => request.Int32(4) < 0,
            var code => FrameReader.HasStreamedPayload(code) && request.Int32(4) < 0,
        };

    public bool Blocks(Request request) => _data!.Blocks(request);

    public Task<Reply?> AnswerAsync(Request request, CancellationToken cancel)
    {
        if (request.Code == RequestCode.Close)
            _copies.TryRemove(request.Handle, out _);
        return _data!.HandleAsync(request, cancel);
    }

    public Task<Task<Reply>> ReceiveAsync(Request request, FrameReader bytes, CancellationToken cancel) =>
        _data!.ReceiveAsync(request, bytes, cancel);

    public async ValueTask DisposeAsync()
    {
        if (_data is not null)
            await _data.DisposeAsync();
        foreach (var (path, writes, redirect) in _copies.Values)
            disconnected.Add(session, path, writes, redirect);
    }

    /// <summary>Checks that the open is neither a third-party copy nor a retry after a data server failed.</summary>
    private static bool IsPlain(RootPath path) =>
        !path.Query.Keys.Any(key => key == RedirectKeys.Refused || key.StartsWith("tpc.", StringComparison.Ordinal));

    private static bool IsSmall(RootPath path) =>
        Digits.TryParse(path.AnnouncedLength, out int length) && length is > 0 and <= Capability.SmallBytes;

    /// <summary>Builds the open request that the client would send after a redirect.</summary>
    private static Request Redirected(Request open, OpenOptions options, string query)
    {
        var head = open.Header.ToArray();
        BinaryPrimitives.WriteUInt16BigEndian(head.AsSpan(6), (ushort)options);
        var text = open.Text;
        return new Request(head, Encoding.UTF8.GetBytes($"{text}{(text.Contains('?') ? '&' : '?')}{query}"));
    }

    private async Task<Reply?> TrySendOpenAsync(Request open, CancellationToken cancel)
    {
        try
        {
            return await _data!.HandleAsync(open, cancel);
        }
        catch (Exception refusal) when (refusal is EosException or RootException)
        {
            return null;
        }
    }

    /// <summary>This node's data server.</summary>
    /// <param name="Has">Checks whether a filesystem belongs to this node.</param>
    /// <param name="Serve">Creates a session's handler, whose handles start at <see cref="FirstHandle"/>.</param>
    public sealed record Node(Func<FsId, bool> Has, Func<RootSession, IRootRequests> Serve);
}
