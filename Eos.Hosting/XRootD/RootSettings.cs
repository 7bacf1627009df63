using System.Net;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>The settings of the <c>root://</c> protocol, from <c>eos.root</c>.</summary>
/// <param name="Port">The namespace port, or 0 for any free port.</param>
/// <param name="FstPort">The data port, or 0 for any free port.</param>
/// <param name="MaxConnections">The max number of concurrent connections per port.</param>
/// <param name="MaxFiles">The max number of open files per client.</param>
/// <param name="IdleTimeout">How long a connection without requests or open files stays open.</param>
/// <param name="AnnounceAfter">The time after which a pending response is announced as delayed.</param>
/// <param name="ResumeTimeout">How long an upload waits for a disconnected client to reconnect.</param>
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
    /// The host name, matching the certificate, by which clients and other nodes reach this node. If null, clients are
    /// given the address that they connected to.
    /// </summary>
    public string? Host { get; init; }

    public required AuthenticationSettings Authentication { get; init; }

    /// <summary>A host name that the namespace ports of several nodes share, or an empty string.</summary>
    internal string Alias { get; init; } = "";

    private static readonly Lazy<RootSettings> Default = new(() => From(new Settings(Settings.Reference, "eos.root")));

    /// <summary>The upper limit for <c>announce-after</c>. Clients time out after 60 s without a response.</summary>
    private static readonly TimeSpan MaxAnnounceAfter = TimeSpan.FromSeconds(50);

    internal DefaultEndPoint NamespaceEndPoint(string bind) =>
        new(IPAddress.Parse(bind), Port, "eos.root.port", Default.Value.Port);

    internal DefaultEndPoint DataEndPoint(string bind) =>
        new(IPAddress.Parse(bind), FstPort, "eos.root.fst-port", Default.Value.FstPort);

    /// <summary>Reads <c>eos.root</c>; throws <see cref="ConfigurationException"/> for an invalid value.</summary>
    public static RootSettings From(Settings s) =>
        new(
            s.Port("port"),
            s.Port("fst-port"),
            s.Int("max-connections", 1),
            s.Int("max-files", 1),
            s.Duration("idle-timeout", TimeSpan.FromSeconds(1)),
            s.Duration("announce-after", TimeSpan.FromTicks(1), MaxAnnounceAfter),
            s.Duration("resume-timeout")
        )
        {
            Authentication = AuthenticationSettings.From(s.Section("authentication")),
            Alias = s.Text("alias"),
        };
}
