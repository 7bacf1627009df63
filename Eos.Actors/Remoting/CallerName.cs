using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// Encodes the caller's address in the unencrypted TLS server name (SNI), as in <c>p2552.host1.example.org</c>. The
/// receiver uses it to find the connection when it sends to the caller, and to distinguish callers that share an IP
/// address in its log.
/// </summary>
internal static class CallerName
{
    public static string Encode(Address self) =>
        IPAddress.TryParse(self.Host, out var ip) && ip.AddressFamily != AddressFamily.InterNetwork
            ? ""
            : $"p{self.Port}.{self.Host}";

    /// <summary>Returns the caller as <c>host:port</c>, or the name itself if it has another form.</summary>
    public static string Read(string sent)
    {
        var (_, name) = KeyPins.SplitHint(sent);
        return name.IndexOf('.') is > 1 and var dot && name[0] == 'p' ? $"{name[(dot + 1)..]}:{name[1..dot]}" : name;
    }
}
