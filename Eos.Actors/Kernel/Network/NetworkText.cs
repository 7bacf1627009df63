using System.Net;

namespace Eos.Kernel;

internal static class NetworkText
{
    /// <summary>Parses a network such as <c>10.1.0.0/16</c> or a single address. Returns null for other text.</summary>
    public static IPNetwork? Parse(string text) =>
        IPNetwork.TryParse(text, out var network) ? network
        : text.AsSpan().ContainsAny('.', ':') && IPAddress.TryParse(text, out var address)
            ? new(address, 8 * address.GetAddressBytes().Length)
        : null;
}
