using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>
/// A third-party copy to this server: the client has opened the target here, and names the source. Its first `sync`
/// asks whether all is ready, the second starts the copy and is answered at its end.
/// </summary>
/// <param name="source">With the key that the client has told the source too.</param>
internal sealed class CopyOrder(SourceUrl source, RootSession client)
{
    private const int MaxRedirects = 16;

    private bool _isReady;

    /// <summary>All bytes are here: the file may be closed.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Null: the open file is no target of a copy.</summary>
    /// <exception cref="EosException">ENOTSUP: a source of another protocol.</exception>
    public static CopyOrder? Find(RootPath path, RootSession client)
    {
        if (path.Value("tpc.src") is not { Length: > 0 } named)
            return null;
        var protocol = path.Value("tpc.spr");
        if (protocol is not ("" or "root" or "xroot" or "roots" or "xroots"))
            throw new EosException(Errno.NotSupported, "the source must be reached by root:// or roots://");
        var server = named.Split('@')[^1];
        var (host, port) = RootHost.Parse(server) ?? (server, SourceUrl.DefaultPort);
        var file = path.Value("tpc.lfn") is { Length: > 0 } other ? other : path.Path;

        // the keys behind the source's path, such as its token, come with tabs between them
        var query = RootPath
            .ParseQuery(path.Value("tpc.scgi").Replace('\t', '&'))
            .SetItem("tpc.key", path.Value("tpc.key"))
            .SetItem("tpc.stage", "copy");
        return new CopyOrder(new SourceUrl(host, port, file, query, protocol.EndsWith('s')), client);
    }

    /// <summary>Null: all is well so far.</summary>
    /// <param name="write">Stores bytes in the target at an offset.</param>
    public async Task<TransferRefusal?> SyncAsync(
        Func<long, ReadOnlyMemory<byte>, CancellationToken, Task<TransferRefusal?>> write,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        if (!_isReady)
        {
            _isReady = true;
            return null;
        }
        var url = source with { Query = source.Query.SetItem("tpc.org", await OriginAsync(cancel)) };
        try
        {
            for (var redirects = 0; redirects <= MaxRedirects; redirects++)
            {
                using var connection = new SourceConnection(timeout, cancel);
                await connection.OpenAsync(url, CopySources.For(client), client.Authorities);
                (var file, url) = await RemoteFile.OpenAsync(connection, url);
                if (file is null)
                    continue;
                var refusal = await file.CopyAsync(write, cancel);
                IsDone = refusal is null;
                return refusal;
            }
            return Refuse(Errno.Loop, "it redirects without end");
        }
        catch (EosException refusal)
        {
            return Refuse(refusal.Why, refusal.Message);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return Refuse(Errno.TimedOut, "it does not answer");
        }
        catch (Exception e)
            when (e is SocketException or IOException or InvalidDataException or AuthenticationException)
        {
            return Refuse(Errno.Communication, e.Message);
        }

        TransferRefusal Refuse(Errno why, string text) => new(why, $"the source at {url.Server}: {text}");
    }

    /// <summary>XRootD's servers know clients by their process and the name of their machine.</summary>
    private async Task<string> OriginAsync(CancellationToken cancel)
    {
        try
        {
            return $"{client.Process}@{(await Dns.GetHostEntryAsync(client.Host, cancel)).HostName}";
        }
        catch (SocketException)
        {
            return $"{client.Process}@{client.Host}";
        }
    }
}
