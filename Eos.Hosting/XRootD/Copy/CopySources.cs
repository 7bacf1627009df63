using System.Net;
using System.Net.NetworkInformation;

namespace Eos.Host.XRootD;

/// <summary>
/// Where a third-party copy may connect to. A client must not reach by this server what it can't reach itself: services
/// of this machine, and link-local addresses, such as those by which clouds tell machines their secrets.
/// </summary>
/// <param name="client">Who orders the copy.</param>
/// <param name="dataPort">Where it has reached this node's data port.</param>
/// <param name="own">The addresses of this machine.</param>
internal sealed class CopySources(IPAddress client, IPEndPoint dataPort, IReadOnlyCollection<IPAddress> own)
{
    /// <summary>The port for names at which the client has ordered the copy; 0: none.</summary>
    public int NamePort { get; init; }

    public static CopySources For(RootSession session) => For(IPAddress.Parse(session.Host), session.LocalEnd, 0);

    /// <summary>With the addresses that the machine has now.</summary>
    public static CopySources For(IPAddress client, IPEndPoint dataPort, int namePort) =>
        new(
            client,
            dataPort,
            [
                .. NetworkInterface
                    .GetAllNetworkInterfaces()
                    .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
                    .Select(unicast => unicast.Address),
            ]
        )
        {
            NamePort = namePort,
        };

    /// <summary>Where to connect for a source; null: nowhere.</summary>
    public IPEndPoint? Admit(IPEndPoint source)
    {
        var address = Plain(source.Address);
        if (
            address.IsIPv6LinkLocal
            || address.GetAddressBytes() is [169, 254, _, _] or [0, _, _, _]
            || address.Equals(IPAddress.IPv6Any)
        )
            return null;
        if (!IsOwn(address) || IsOwn(Plain(client)))
            return source;

        // a copy between two files of this node
        var isOpen = source.Port != 0 && (source.Port == dataPort.Port || source.Port == NamePort);
        return isOpen ? new IPEndPoint(dataPort.Address, source.Port) : null;
    }

    private bool IsOwn(IPAddress address) => IPAddress.IsLoopback(address) || own.Select(Plain).Contains(address);

    /// <summary>One spelling for each address: not mapped to IPv6, and without a zone.</summary>
    private static IPAddress Plain(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : new IPAddress(address.GetAddressBytes());
}
