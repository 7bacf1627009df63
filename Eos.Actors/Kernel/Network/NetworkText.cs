using System.Net;

namespace Eos.Kernel;

internal static class NetworkText
{
    /// <summary>`10.1.0.0/16`, or one address. Null: it is neither.</summary>
    public static IPNetwork? Parse(string text) =>
        IPNetwork.TryParse(text, out var network) ? network
        : text.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(text, out var address)
            ? new(address, 8 * address.GetAddressBytes().Length)
        : null;
}
