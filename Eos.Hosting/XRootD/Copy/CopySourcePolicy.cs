using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>
/// Restricts the addresses that a third-party copy may connect to. A client must not use this server to reach what it
/// cannot reach itself: this machine's local services, and link-local addresses such as cloud metadata services.
/// </summary>
/// <param name="client">The address of the client that requests the copy.</param>
/// <param name="dataPort">The endpoint at which the client reached this node's data port.</param>
/// <param name="own">The addresses of this machine.</param>
/// <param name="networks">The addresses that the instance allows.</param>
internal sealed class CopySourcePolicy(
    IPAddress client,
    IPEndPoint dataPort,
    IReadOnlyCollection<IPAddress> own,
    CopyNetworks networks
)
{
    /// <summary>The namespace port at which the client requested the copy, or 0 if there is none.</summary>
    public int NamespacePort { get; init; }

    public static CopySourcePolicy For(RootSession session) =>
        For(IPAddress.Parse(session.Host), session.LocalEndPoint, 0, session.Network.Copies);

    /// <summary>Creates the policy from the machine's current addresses.</summary>
    public static CopySourcePolicy For(IPAddress client, IPEndPoint dataPort, int namePort, CopyNetworks networks) =>
        new(
            client,
            dataPort,
            [
                .. NetworkInterface
                    .GetAllNetworkInterfaces()
                    .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
                    .Select(unicast => unicast.Address),
            ],
            networks
        )
        {
            NamespacePort = namePort,
        };

    /// <summary>
    /// Connects to an allowed address of a host, or returns null if it has none. It uses the very addresses that it has
    /// checked, because the name could resolve differently later.
    /// </summary>
    public async Task<Socket?> ConnectAsync(string host, int port, CancellationToken cancel)
    {
        var addresses = IPAddress.TryParse(host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(host, cancel);
        var allowed = addresses.Select(address => Admit(new(address, port))).OfType<IPEndPoint>().ToList();
        return allowed.Count == 0 ? null : await HostSockets.RaceAsync(allowed, cancel);
    }

    /// <summary>Returns the endpoint to connect to for a source, or null if the source is not allowed.</summary>
    public IPEndPoint? Admit(IPEndPoint source)
    {
        var address = Normalize(source.Address);
        if (
            !networks.Contains(address)
            || address.IsIPv6LinkLocal
            || address.GetAddressBytes() is [169, 254, _, _] or [0, _, _, _]
            || address.Equals(IPAddress.IPv6Any)
        )
            return null;
        if (!IsOwn(address) || IsOwn(Normalize(client)))
            return source;

        // Allow a copy between two files on this node.
        var isOpen = source.Port != 0 && (source.Port == dataPort.Port || source.Port == NamespacePort);
        return isOpen ? new IPEndPoint(dataPort.Address, source.Port) : null;
    }

    private bool IsOwn(IPAddress address) => IPAddress.IsLoopback(address) || own.Select(Normalize).Contains(address);

    /// <summary>Normalizes an address by removing any IPv4-to-IPv6 mapping and zone id.</summary>
    public static IPAddress Normalize(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : new IPAddress(address.GetAddressBytes());
}
