using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.XRootD;

/// <summary>A port that speaks `root://`: its sessions, and what they have in common.</summary>
/// <param name="isManager">It answers for names; else it has contents of files.</param>
/// <param name="timeout">How long a request that has begun may bring no byte.</param>
/// <param name="tls">What clients of `roots://` are shown; null: there is no TLS.</param>
/// <param name="serve">What is done for a session.</param>
internal sealed class RootPort(
    RootSettings settings,
    bool isManager,
    TimeSpan timeout,
    Func<SslServerAuthenticationOptions>? tls,
    Func<RootSession, IRootRequests> serve,
    ILogger log
)
{
    private readonly ConcurrentDictionary<Guid, RootSession> _sessions = new();

    public RootSettings Settings => settings;

    public bool IsManager => isManager;

    /// <summary>How clients log in; null: without any word, because capabilities say what they may do.</summary>
    public Authentications? Authentications { get; init; }

    /// <inheritdoc cref="RootSession.Authorities"/>
    public SourceAuthorities Authorities { get; init; } = new("");

    /// <summary>Nobody is served in the clear.</summary>
    public bool NeedsTls { get; init; }

    /// <summary>What a client in the clear is told then.</summary>
    public string WhyTlsLacks =>
        tls is null
            ? "this node moves contents by TLS only, and has no certificate for root:// (eos.http.ssl)"
            : "this node moves contents by TLS only";

    public TimeSpan Timeout => timeout;

    public SslServerAuthenticationOptions? Tls => tls?.Invoke();

    public ILogger Log => log;

    public RootSession Open(IPEndPoint client, IPEndPoint here, ResponseWriter writer)
    {
        var id = new Guid(RandomNumberGenerator.GetBytes(16));
        var session = new RootSession(id, AddressOf(client), (settings.Host ?? AddressOf(here), here.Port), writer)
        {
            LocalEnd = here,
            Authorities = Authorities,
        };
        _sessions[id] = session;
        return session;
    }

    public IRootRequests Serve(RootSession session) => serve(session);

    public RootSession? Find(Guid id) => _sessions.GetValueOrDefault(id);

    public void Close(RootSession session)
    {
        _sessions.TryRemove(session.Id, out _);
        session.HasEnded();
    }

    private static string AddressOf(IPEndPoint end) => CallerCredentials.HostOf(end.Address);
}

/// <summary>How a host and a port are written for clients.</summary>
internal static class RootHost
{
    /// <summary>Addresses of IPv6 have colons, and stand in brackets.</summary>
    public static string Write(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;

    public static string Write((string Host, int Port) place) => $"{Write(place.Host)}:{place.Port}";

    /// <summary>Null: it is no host and port.</summary>
    public static (string Host, int Port)? Parse(string text)
    {
        var colon = text.LastIndexOf(':');
        return colon > 0 && ushort.TryParse(text[(colon + 1)..], out var port) && port > 0
            ? (text[..colon].Trim('[', ']'), port)
            : null;
    }
}
