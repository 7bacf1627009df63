using System.Net;
using System.Net.Sockets;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>
/// A third-party copy to this server: the client has opened the target here, and names the source. Its first `sync`
/// asks whether all is ready, the second starts the copy and is answered at its end.
/// </summary>
/// <param name="Source">Host and port of the source's server.</param>
/// <param name="Path">The path there, with the key that the client has told the source too.</param>
internal sealed record CopyOrder((string Host, int Port) Source, string Path, RootSession Client)
{
    private bool _isReady;

    /// <summary>All bytes are here: the file may be closed.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Null: the open file is no target of a copy.</summary>
    /// <exception cref="EosException">EINVAL: it does not name its source. ENOTSUP: a source with TLS.</exception>
    public static CopyOrder? Find(RootPath path, RootSession client)
    {
        if (path.Value("tpc.src") is not { Length: > 0 } named)
            return null;
        if (path.Value("tpc.spr") is not ("" or "root" or "xroot"))
            throw new EosException(Errno.NotSupported, "the source must be reached by root://");
        const int usualPort = 1094;
        var source = RootHost.Parse(named) ?? (named, usualPort);
        var file = path.Value("tpc.lfn") is { Length: > 0 } other ? other : path.Path;
        return new CopyOrder(source, $"{file}?tpc.key={path.Value("tpc.key")}", client);
    }

    /// <summary>Null: all is well so far.</summary>
    /// <param name="write">Stores bytes in the target at an offset.</param>
    public async Task<TransferRefusal?> SyncAsync(
        Func<long, ReadOnlyMemory<byte>, CancellationToken, Task<TransferRefusal?>> write,
        TimeSpan patience,
        CancellationToken cancel
    )
    {
        if (!_isReady)
        {
            _isReady = true;
            return null;
        }
        try
        {
            await using var source = await RemoteFile.OpenAsync(
                await ConnectAsync(patience, cancel),
                this,
                patience,
                cancel
            );
            var refusal = await source.CopyAsync(write, cancel);
            IsDone = refusal is null;
            return refusal;
        }
        catch (Exception e) when (e is SocketException or IOException or InvalidDataException or TimeoutException)
        {
            return new TransferRefusal(Errno.Communication, $"the source at {RootHost.Write(Source)}: {e.Message}");
        }
    }

    /// <summary>
    /// A client must not reach by this server what it can't reach itself: services of this machine, and addresses that
    /// have a meaning on one network link only, as those by which clouds tell machines their secrets.
    /// </summary>
    private async Task<TcpClient> ConnectAsync(TimeSpan patience, CancellationToken cancel)
    {
        var isLocal = IPAddress.TryParse(Client.Host, out var from) && IPAddress.IsLoopback(from);
        var addresses = await Dns.GetHostAddressesAsync(Source.Host, cancel);
        var allowed = addresses
            .Where(address => IsPublic(address) || (isLocal && IPAddress.IsLoopback(address)))
            .ToArray();
        if (allowed.Length == 0)
            throw new InvalidDataException("no copies are fetched from this address");
        var connection = new TcpClient { NoDelay = true };
        try
        {
            await connection.ConnectAsync(allowed, Source.Port, cancel).AsTask().WaitAsync(patience, cancel);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    internal static bool IsPublic(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        var bytes = address.GetAddressBytes();
        var isLinkLocal = address.IsIPv6LinkLocal || (bytes.Length == 4 && bytes[0] == 169 && bytes[1] == 254);
        var isNowhere = address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
        return !isLinkLocal && !isNowhere && !IPAddress.IsLoopback(address);
    }
}
