using System.Net.Security;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// Negotiates the message level between two nodes during the TLS handshake (ALPN). Nodes with no common level do not
/// connect. Clients offer no level, because the client protocol is only ever extended.
/// </summary>
internal static class MessageLevels
{
    private const string Prefix = "eos/";

    /// <summary>The reason for rejecting a node that offers no level that this build supports.</summary>
    public static string Mismatch =>
        $"it runs a version of Eos that does not support message level {Levels.Current.Messages}: stop all nodes, then start them with one version";

    /// <summary>Returns the levels that this build supports, highest first.</summary>
    public static List<SslApplicationProtocol> Offer()
    {
        var (lowest, highest) = Levels.Current.Messages;
        return
        [
            .. Enumerable
                .Range(lowest, highest - lowest + 1)
                .Reverse()
                .Select(level => new SslApplicationProtocol($"{Prefix}{level}")),
        ];
    }

    public static bool AreAgreed(SslStream stream) => !stream.NegotiatedApplicationProtocol.Protocol.IsEmpty;
}
