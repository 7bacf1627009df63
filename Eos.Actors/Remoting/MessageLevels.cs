using System.Globalization;
using System.Net.Security;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// Two nodes agree on a level of messages in the handshake of TLS (ALPN). Nodes without one in common do not connect.
/// Clients name none: what they may say only grows.
/// </summary>
internal static class MessageLevels
{
    /// <summary>From this level on, messages of administration travel by Hyperion.</summary>
    public const int Hyperion = 2;

    private const string Prefix = "eos/";

    /// <summary>Why a node is refused that names no level, or none of this build.</summary>
    public static string Mismatch =>
        $"it runs a version of Eos without messages of level {Levels.OfThisBuild.Messages}: stop all nodes, then "
        + "start them with one version";

    /// <summary>The levels of this build, the highest first.</summary>
    public static List<SslApplicationProtocol> Offer()
    {
        var (lowest, highest) = Levels.OfThisBuild.Messages;
        return
        [
            .. Enumerable
                .Range(lowest, highest - lowest + 1)
                .Reverse()
                .Select(level => new SslApplicationProtocol($"{Prefix}{level}")),
        ];
    }

    public static bool AreAgreed(SslStream stream) => !stream.NegotiatedApplicationProtocol.Protocol.IsEmpty;

    /// <summary>The level that both sides have agreed on; 0: one of them is a client.</summary>
    public static int Of(SslStream stream) =>
        AreAgreed(stream)
            ? int.Parse(
                stream.NegotiatedApplicationProtocol.Protocol.Span[Prefix.Length..],
                CultureInfo.InvariantCulture
            )
            : 0;
}
