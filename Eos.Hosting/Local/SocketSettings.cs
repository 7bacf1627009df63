using System.ComponentModel;
using Akka.Configuration;
using Eos.Host.Callers;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host.Local;

/// <summary>The Unix socket settings in <c>eos.socket</c>.</summary>
/// <param name="Path">The socket path, <c>data</c> for <c>socket</c> in the data folder, or <c>off</c>.</param>
/// <param name="TicketLife">The lifetime of a ticket.</param>
/// <param name="MaxClients">The max number of concurrent connections.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SocketSettings(string Path, TimeSpan TicketLife, int MaxClients)
{
    /// <summary>The budget that limits the socket's connections.</summary>
    internal ConnectionBudget Connections { get; init; } = ConnectionBudget.OfProcess;

    public const string Off = "off",
        InData = "data";

    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static SocketSettings From(Settings s)
    {
        var settings = new SocketSettings(s.Text("path"), s.Duration("ticket-ttl"), s.Int("max-clients"));
        if (settings.Path.Length == 0)
            throw new ConfigurationException($"eos.socket.path is empty: {Off}, {InData} or a path");
        if (settings.TicketLife < TimeSpan.FromSeconds(1) || settings.TicketLife > TimeSpan.FromDays(1))
            throw new ConfigurationException("eos.socket.ticket-ttl: 1s .. 1d");
        if (settings.MaxClients < 1)
            throw new ConfigurationException("eos.socket.max-clients: 1 ..");
        return settings;
    }
}
