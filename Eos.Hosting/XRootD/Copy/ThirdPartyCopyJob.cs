using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>
/// A third-party copy to this server. The client opens the target here and names the source. Its first <c>sync</c>
/// checks readiness; the second runs the copy and returns when the copy is complete.
/// </summary>
/// <param name="source">The source URL, with the key that the client also gave to the source server.</param>
internal sealed class ThirdPartyCopyJob(SourceUrl source, RootSession client)
{
    private const int MaxRedirects = 16;

    private bool _isReady;

    /// <summary>Whether all data has been copied, so that the file may be closed.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Returns the copy that an open requests, or null if the file is not the target of a copy.</summary>
    /// <exception cref="EosException">ENOTSUP: the source uses another protocol.</exception>
    public static ThirdPartyCopyJob? Find(RootPath path, RootSession client)
    {
        if (path.Value("tpc.src") is not { Length: > 0 } named)
            return null;
        var protocol = path.Value("tpc.spr");
        if (protocol is not ("" or "root" or "xroot" or "roots" or "xroots"))
            throw new EosException(Errno.NotSupported, "the source must be a root:// or roots:// URL");
        var server = named.Split('@')[^1];
        var (host, port) = RootHost.Parse(server) ?? (server, SourceUrl.DefaultPort);
        var file = path.Value("tpc.lfn") is { Length: > 0 } other ? other : path.Path;

        // The source's query parameters, such as its token, arrive separated by tabs.
        var query = RootPath
            .ParseQuery(path.Value("tpc.scgi").Replace('\t', '&'))
            .SetItem("tpc.key", path.Value("tpc.key"))
            .SetItem("tpc.stage", "copy");
        return new ThirdPartyCopyJob(new SourceUrl(host, port, file, query, protocol.EndsWith('s')), client);
    }

    /// <summary>Handles a <c>sync</c> on the target. Returns the error, or null on success.</summary>
    /// <param name="write">Writes data to the target at an offset.</param>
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
                if (client.Network.NeedsTlsTo(url.Host))
                    url = url with { IsSecure = true };
                using var connection = new SourceConnection(timeout, cancel);
                await connection.OpenAsync(url, CopySourcePolicy.For(client), client.Authorities);
                (var file, url) = await RemoteFile.OpenAsync(connection, url);
                if (file is null)
                    continue;
                var refusal = await file.CopyAsync(write, cancel);
                IsDone = refusal is null;
                return refusal;
            }
            return Refuse(Errno.Loop, "too many redirects");
        }
        catch (EosException refusal)
        {
            return Refuse(refusal.Why, refusal.Message);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return Refuse(Errno.TimedOut, "the server does not respond");
        }
        catch (Exception e)
            when (e is SocketException or IOException or InvalidDataException or AuthenticationException)
        {
            return Refuse(Errno.Communication, ErrorText.Of(e));
        }

        TransferRefusal Refuse(Errno why, string text) => new(why, $"the source at {url.Server}: {text}");
    }

    /// <summary>Returns the client's process and host name, by which XRootD servers identify clients.</summary>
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
