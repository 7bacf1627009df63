using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>The status of an endpoint that serves routed paths. Higher values are preferred for redirects.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum EndpointStanding
{
    /// <summary>The endpoint does not respond, or reports that it is not serving.</summary>
    Offline = -1,

    /// <summary>The endpoint has not been probed yet.</summary>
    Unknown = 0,

    Online = 1,

    /// <summary>The endpoint is the master of its instance.</summary>
    Master = 2,
}

/// <summary>An endpoint that serves paths of another instance, written as <c>host:port:http-port</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Endpoint(string Host, int Port, int HttpPort)
{
    /// <summary>The configuration section that maps slash-terminated prefixes to comma-separated endpoints.</summary>
    public const string Section = "route";

    private const int DefaultPort = 1094,
        DefaultHttpPort = 8000;

    /// <summary>Parses <c>host[:port[:http-port]],…</c>. Returns an empty array if any part is invalid.</summary>
    public static ImmutableArray<Endpoint> Parse(string text)
    {
        var found = ImmutableArray.CreateBuilder<Endpoint>();
        foreach (var part in text.Split(','))
        {
            var parts = part.Trim().Split(':');
            if (
                parts.Length > 3
                || parts[0].Length == 0
                || !parts[0].All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-')
            )
                return [];
            if (PortOf(parts, 1, DefaultPort) is not { } port || PortOf(parts, 2, DefaultHttpPort) is not { } http)
                return [];
            found.Add(new Endpoint(parts[0], port, http));
        }
        return found.ToImmutable();
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}:{HttpPort}");

    private static int? PortOf(string[] parts, int index, int defaultPort)
    {
        if (parts.Length <= index)
            return defaultPort;
        return Digits.TryParse(parts[index], out int port) && port is > 0 and < 65536 ? port : null;
    }
}

/// <summary>The status of all endpoints as observed by one node. Never serialized.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EndpointStandings(ImmutableDictionary<Endpoint, EndpointStanding> Known)
{
    public static readonly EndpointStandings None = new(ImmutableDictionary<Endpoint, EndpointStanding>.Empty);

    public EndpointStanding this[Endpoint endpoint] => Known.GetValueOrDefault(endpoint);

    /// <summary>
    /// Chooses the endpoint for a redirect: the master, otherwise one that is online. The first listed wins ties.
    /// </summary>
    public Endpoint Best(ImmutableArray<Endpoint> endpoints)
    {
        var known = Known;
        return endpoints.MaxBy(e => known.GetValueOrDefault(e));
    }

    /// <summary>Formats an endpoint like EOS, prefixed with <c>*</c> if master or <c>_</c> if offline.</summary>
    public string Marked(Endpoint endpoint) =>
        this[endpoint] switch
        {
            EndpointStanding.Master => "*",
            EndpointStanding.Offline => "_",
            _ => "",
        } + endpoint;
}
