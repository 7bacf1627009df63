using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>Describes the addresses that third-party copies may connect to.</summary>
internal sealed class CopyNetworks
{
    private const string AnyKeyword = "any",
        PublicKeyword = "public";

    /// <summary>The only IPv6 range from which public addresses are assigned.</summary>
    private static readonly IPNetwork GlobalUnicast = IPNetwork.Parse("2000::/3");

    /// <summary>The ranges of IANA's special-purpose registries that are not routed on the internet.</summary>
    private static readonly IPNetwork[] Reserved = Array.ConvertAll(
        [
            "0.0.0.0/8",
            "10.0.0.0/8",
            "100.64.0.0/10",
            "127.0.0.0/8",
            "169.254.0.0/16",
            "172.16.0.0/12",
            "192.0.0.0/24",
            "192.0.2.0/24",
            "192.88.99.0/24",
            "192.168.0.0/16",
            "198.18.0.0/15",
            "198.51.100.0/24",
            "203.0.113.0/24",
            "224.0.0.0/3",
            "2001::/23",
            "2001:db8::/32",
            "2002::/16",
            "3fff::/20",
        ],
        (string text) => IPNetwork.Parse(text)
    );

    public static readonly CopyNetworks Off = new();

    /// <summary>Allows all addresses and all clients. Only an instance from before format 10 has this value.</summary>
    public static readonly CopyNetworks Any = new();

    private ImmutableArray<IPNetwork> Listed { get; init; } = [];

    /// <summary>Allows public addresses, and those in the given networks.</summary>
    public static CopyNetworks PublicAnd(IEnumerable<IPNetwork> networks) => new() { Listed = [.. networks] };

    /// <summary>Parses the output of <see cref="ToString"/>. Any other text means <see cref="Off"/>.</summary>
    public static CopyNetworks Parse(string text) =>
        text.Split(' ') switch
        {
            [AnyKeyword] => Any,
            [PublicKeyword, .. var listed] => PublicAnd(listed.Select(NetworkText.Parse).OfType<IPNetwork>()),
            _ => Off,
        };

    public bool Contains(IPAddress address)
    {
        if (this == Off || this == Any)
            return this == Any;
        var unmapped = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return IsPublic(unmapped) || Listed.Any(network => network.Contains(unmapped));
    }

    public override string ToString()
    {
        if (this == Off)
            return "off";
        return this == Any
            ? AnyKeyword
            : string.Join(' ', Listed.Select(network => $"{network}").Prepend(PublicKeyword));
    }

    private static bool IsPublic(IPAddress address) =>
        (address.AddressFamily == AddressFamily.InterNetwork || GlobalUnicast.Contains(address))
        && !Array.Exists(Reserved, network => network.Contains(address));
}
