using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// Who calls, in the clear: where others name the server that they want (SNI), a system names itself, as
/// `p2552.host1.example.org`. By it the other side finds the connection when it has something to say, and its log tells
/// apart who share an address.
/// </summary>
internal static class CallerName
{
    public static string Encode(Address self) =>
        IPAddress.TryParse(self.Host, out var ip) && ip.AddressFamily != AddressFamily.InterNetwork
            ? ""
            : $"p{self.Port}.{self.Host}";

    /// <summary>As `host:port`, or what else it is.</summary>
    public static string Read(string sent)
    {
        var (_, name) = KeyPins.SplitHint(sent);
        return name.IndexOf('.') is > 1 and var dot && name[0] == 'p' ? $"{name[(dot + 1)..]}:{name[1..dot]}" : name;
    }
}
