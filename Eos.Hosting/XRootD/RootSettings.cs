using System.Net;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Settings of `root://`: `eos.root`.</summary>
/// <param name="Port">Port for names; 0: any free.</param>
/// <param name="FstPort">Port for contents of files; 0: any free.</param>
/// <param name="MaxConnections">Connections at one port at once.</param>
/// <param name="MaxFiles">Files that one client may have open at once.</param>
/// <param name="IdleTimeout">How long a connection may be without any request and open file.</param>
/// <param name="AnnounceAfter">An answer that takes longer is announced as late.</param>
/// <param name="ResumeTimeout">How long an upload waits for a client whose connection has broken.</param>
public sealed record RootSettings(
    int Port,
    int FstPort,
    int MaxConnections,
    int MaxFiles,
    TimeSpan IdleTimeout,
    TimeSpan AnnounceAfter,
    TimeSpan ResumeTimeout
)
{
    /// <summary>
    /// The name by which clients and other nodes reach this one: what certificates are for. Null: clients are told the
    /// address that they have used.
    /// </summary>
    public string? Host { get; init; }

    public required AuthenticationSettings Authentication { get; init; }

    /// <summary>The name that clients use for the ports for names of several nodes; empty: there is none.</summary>
    internal string Alias { get; init; } = "";

    private static readonly Lazy<RootSettings> Default = new(() => From(new Settings(Settings.Reference, "eos.root")));

    /// <summary>Clients give a request up after 60 s without a word.</summary>
    private static readonly TimeSpan MaxAnnounceAfter = TimeSpan.FromSeconds(50);

    internal DefaultEndPoint PlaceOfNames(string bind) =>
        new(IPAddress.Parse(bind), Port, "eos.root.port", Default.Value.Port);

    internal DefaultEndPoint PlaceOfFiles(string bind) =>
        new(IPAddress.Parse(bind), FstPort, "eos.root.fst-port", Default.Value.FstPort);

    /// <summary>Reads `eos.root`; <see cref="ConfigurationException"/> for a value out of range.</summary>
    public static RootSettings From(Settings s)
    {
        var settings = new RootSettings(
            s.Int("port"),
            s.Int("fst-port"),
            s.Int("max-connections"),
            s.Int("max-files"),
            s.Duration("idle-timeout"),
            s.Duration("announce-after"),
            s.Duration("resume-timeout")
        )
        {
            Authentication = AuthenticationSettings.From(s.Section("authentication")),
            Alias = s.Text("alias"),
        };
        if (settings.Port is < 0 or > 65535)
            throw new ConfigurationException($"eos.root.port: {settings.Port} is no port");
        if (settings.FstPort is < 0 or > 65535)
            throw new ConfigurationException($"eos.root.fst-port: {settings.FstPort} is no port");
        if (settings.MaxConnections < 1)
            throw new ConfigurationException($"eos.root.max-connections is {settings.MaxConnections}: 1 ..");
        if (settings.MaxFiles < 1)
            throw new ConfigurationException($"eos.root.max-files is {settings.MaxFiles}: 1 ..");
        if (settings.IdleTimeout < TimeSpan.FromSeconds(1))
            throw new ConfigurationException($"eos.root.idle-timeout is {settings.IdleTimeout}: 1s ..");
        if (settings.AnnounceAfter <= TimeSpan.Zero || settings.AnnounceAfter > MaxAnnounceAfter)
            throw new ConfigurationException($"eos.root.announce-after is {settings.AnnounceAfter}: 1ms .. 50s");
        return settings;
    }
}
