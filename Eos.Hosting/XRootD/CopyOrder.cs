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

    /// <summary>Connects to an address that was checked, and not to the name, which could change its meaning.</summary>
    private async Task<TcpClient> ConnectAsync(TimeSpan patience, CancellationToken cancel)
    {
        var sources = CopySources.For(Client);
        var addresses = await Dns.GetHostAddressesAsync(Source.Host, cancel);
        var allowed = addresses
            .Select(address => sources.Admit(new IPEndPoint(address, Source.Port)))
            .OfType<IPEndPoint>()
            .ToList();
        if (allowed.Count == 0)
            throw new InvalidDataException("no copies are fetched from this address");
        var connection = new TcpClient { NoDelay = true };
        try
        {
            await connection
                .ConnectAsync([.. allowed.Select(place => place.Address)], Source.Port, cancel)
                .AsTask()
                .WaitAsync(patience, cancel);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}
