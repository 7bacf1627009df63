using System.ComponentModel;
using Akka.Configuration;
using Eos.Host.Callers;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host.Local;

/// <summary>Settings of the Unix socket: `eos.socket`.</summary>
/// <param name="Path">The file; `data`: `socket` in the data folder; `off`: none.</param>
/// <param name="TicketLife">How long a ticket counts.</param>
/// <param name="MaxClients">Connections at a time.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SocketSettings(string Path, TimeSpan TicketLife, int MaxClients)
{
    /// <summary>What its connections count against.</summary>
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
