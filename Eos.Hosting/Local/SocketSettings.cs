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
    internal ConnectionBudget Connections { get; init; } = ConnectionBudget.ProcessWide;

    public const string Off = "off",
        InData = "data";

    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static SocketSettings From(Settings s)
    {
        var settings = new SocketSettings(
            s.Text("path"),
            s.Duration("ticket-ttl", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            s.Int("max-clients", 1)
        );
        if (settings.Path.Length == 0)
            throw s.Invalid("path", $"{Off}, {InData} or a path", settings.Path);
        return settings;
    }
}
