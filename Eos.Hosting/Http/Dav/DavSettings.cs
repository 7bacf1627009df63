using System.Net;
using Eos.Host.Callers;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The <c>eos.dav</c> settings: ports that transfer file contents without redirecting.</summary>
/// <param name="IsAtHttpPorts">Whether the other namespace ports do so too.</param>
internal sealed record DavSettings(int Port, int TlsPort, bool IsAtHttpPorts)
{
    private static readonly Lazy<DavSettings> Default = new(() => From(new Settings(Settings.Reference, "eos.dav")));

    public DefaultEndPoint EndPoint(IPAddress address) => new(address, Port, "eos.dav.port", Default.Value.Port);

    public DefaultEndPoint TlsEndPoint(IPAddress address) =>
        new(address, TlsPort, "eos.dav.ssl-port", Default.Value.TlsPort);

    public static DavSettings From(Settings s)
    {
        return new(s.Port("port"), s.Port("ssl-port"), s.Flag("at-http-ports"));
    }
}
