using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Microsoft.Extensions.Logging;

namespace Eos.Host.XRootD;

/// <summary>Holds the sessions and shared settings of a <c>root://</c> port.</summary>
/// <param name="isManager">True for the namespace port, false for the data port.</param>
/// <param name="timeout">How long a partly received request may stall.</param>
/// <param name="tls">Provides the <c>roots://</c> options for a host name; null if TLS is disabled.</param>
/// <param name="serve">Creates the request handler for a session.</param>
internal sealed class RootPort(
    RootSettings settings,
    bool isManager,
    TimeSpan timeout,
    Func<string, SslServerAuthenticationOptions>? tls,
    Func<RootSession, IRootRequests> serve,
    ILogger log
)
{
    private readonly ConcurrentDictionary<Guid, RootSession> _sessions = new();

    public RootSettings Settings => settings;

    public bool IsManager => isManager;

    /// <summary>Signals that the node is shutting down. Set only for the data port.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>The authentication methods, or null if clients are authorized by capabilities alone.</summary>
    public Authentications? Authentications { get; init; }

    /// <inheritdoc cref="RootSession.Authorities"/>
    public SourceAuthorities Authorities { get; init; } = new("");

    /// <summary>Whether all unencrypted connections are rejected, whatever <see cref="Network"/> allows.</summary>
    public bool RequiresTls { get; init; }

    public required NetworkGuard Network { get; init; }

    /// <summary>The error message for a client that connects without the required TLS.</summary>
    public string TlsRequiredMessage =>
        (RequiresTls ? "this node requires TLS for file transfers" : "this node requires TLS from other machines")
        + (tls is null ? ", but has no certificate for root:// (eos.http.ssl)" : "");

    public TimeSpan Timeout => timeout;

    public Func<string, SslServerAuthenticationOptions>? Tls => tls;

    public ILogger Log => log;

    public RootSession Open(IPEndPoint client, IPEndPoint here, ResponseWriter writer)
    {
        var id = new Guid(RandomNumberGenerator.GetBytes(16));
        var session = new RootSession(id, AddressOf(client), (settings.Host ?? AddressOf(here), here.Port), writer)
        {
            LocalEndPoint = here,
            Authorities = Authorities,
            Network = Network,
        };
        _sessions[id] = session;
        return session;
    }

    public IRootRequests Serve(RootSession session) => serve(session);

    public RootSession? Find(Guid id) => _sessions.GetValueOrDefault(id);

    public void Close(RootSession session)
    {
        _sessions.TryRemove(session.Id, out _);
        session.MarkEnded();
    }

    private static string AddressOf(IPEndPoint end) => CallerCredentials.HostOf(end.Address);
}

/// <summary>Formats and parses the host and port notation of XRootD clients.</summary>
internal static class RootHost
{
    /// <summary>Formats a host, enclosing an IPv6 address in brackets.</summary>
    public static string Format(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;

    public static string Format((string Host, int Port) place) => $"{Format(place.Host)}:{place.Port}";

    /// <summary>Parses <c>host:port</c>. Returns null if the text is invalid.</summary>
    public static (string Host, int Port)? Parse(string text)
    {
        var colon = text.LastIndexOf(':');
        return colon > 0 && ushort.TryParse(text[(colon + 1)..], out var port) && port > 0
            ? (text[..colon].Trim('[', ']'), port)
            : null;
    }
}
