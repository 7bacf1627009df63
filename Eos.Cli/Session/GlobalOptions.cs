using System.Globalization;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli;

/// <summary>Specifies the output format of a command.</summary>
internal enum Form
{
    Human = 0,
    Monitoring = 1,
    Json = 2,
}

/// <summary>Specifies when a discovered WLCG token or grid proxy is used.</summary>
internal enum GridLoginUse
{
    Never,

    /// <summary>It is used if the caller would otherwise be nobody.</summary>
    Fallback,

    /// <summary>It must be used, unless the user gives a token.</summary>
    Preferred,
}

/// <summary>The global options, taken from the arguments before the command and from the environment.</summary>
internal sealed record GlobalOptions
{
    public const string DefaultEndpoint = "127.0.0.1:2552";

    /// <summary>Whether prompts and progress output are disabled.</summary>
    public bool Batch { get; init; }

    /// <summary>Whether a script stops at the first failed command.</summary>
    public bool StopsOnError { get; init; }

    public bool Silent { get; init; }
    public Form Form { get; init; }

    /// <summary>The gateways as host:port.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = [DefaultEndpoint];

    /// <summary>The gateways as URLs, if they were specified with HTTP or HTTPS. No key is used then.</summary>
    public IReadOnlyList<Uri> Urls { get; init; } = [];

    /// <summary>The stored login that the connection uses, or null.</summary>
    public SavedLogin? Login { get; init; }

    /// <summary>The PEM files of the user's certificate and private key, or null.</summary>
    public (string Certificate, string? Key)? CertificateFiles { get; init; }

    public GridLoginUse GridLogin { get; init; }

    /// <summary>The timeout of each request, or null for no timeout.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The file that contains the instance's client key, or null.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The default path of a local node's Unix socket.</summary>
    public const string DefaultSocket = $"{DefaultSocketFolder}/socket";

    /// <summary>The default socket directory. It exists while the node (re)starts, so that commands wait.</summary>
    public const string DefaultSocketFolder = "/run/eos";

    /// <summary>The Unix sockets of local nodes, tried in order. If the list is empty, the network is used.</summary>
    public IReadOnlyList<string> Sockets { get; init; } = [];

    /// <summary>
    /// Whether to fall back to the network, given a key, when no socket responds. False if <c>--socket</c> was
    /// specified.
    /// </summary>
    public bool AllowsNetworkFallback { get; init; }

    /// <summary>Selects the sockets to use. Returns an empty list if the network should be used.</summary>
    /// <param name="option">The value of <c>--socket</c>.</param>
    /// <param name="variable">The value of EOS_SOCKET, a comma-separated list of paths.</param>
    /// <param name="choosesNetwork">Whether <c>--mgm</c> or <c>--key</c> is on the command line.</param>
    /// <param name="knowsNetwork">Whether a key or gateway is configured in any way.</param>
    public static IReadOnlyList<string> SelectSockets(
        string? option,
        string? variable,
        bool choosesNetwork,
        bool knowsNetwork,
        Func<string, bool> isThere
    )
    {
        if (option is not null)
            return [option];
        if (choosesNetwork)
            return [];
        if (variable is not null)
            return variable.Split(',', StringSplitOptions.RemoveEmptyEntries);
        return !knowsNetwork && isThere(DefaultSocketFolder) ? [DefaultSocket] : [];
    }

    public Claim Claim { get; init; } = Claim.Nobody;

    /// <summary>Parses <c>host:port,host:port</c>. The port and a <c>root://</c> prefix are optional.</summary>
    public static IReadOnlyList<string> ParseEndpoints(string text)
    {
        var found = new List<string>();
        foreach (var part in text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var bare = part[(part.IndexOf("://", StringComparison.Ordinal) is var scheme and >= 0 ? scheme + 3 : 0)..]
                .TrimEnd('/');
            var colon = bare.LastIndexOf(':');
            var bracketed = bare.EndsWith(']');
            var port = colon >= 0 && !bracketed ? bare[(colon + 1)..] : "2552";
            var host = colon >= 0 && !bracketed ? bare[..colon] : bare;
            if (host.Length == 0 || !Digits.TryParse(port, out ushort number) || number == 0)
                throw new EosException(Errno.Invalid, $"'{part}' is not host:port");
            found.Add($"{host}:{port}");
        }
        return found.Count > 0 ? found : throw new EosException(Errno.Invalid, "no MGM address was specified");
    }

    /// <summary>Parses <c>https://host,https://host:port</c>. The list is empty without HTTP(S) URLs.</summary>
    public static IReadOnlyList<Uri> ParseUrls(string text)
    {
        var parts = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return parts.Any(IsUrl) ? [.. parts.Select(Parse)] : [];

        static bool IsUrl(string part) =>
            part.StartsWith("http://", StringComparison.Ordinal)
            || part.StartsWith("https://", StringComparison.Ordinal);

        static Uri Parse(string part)
        {
            if (!IsUrl(part) || !Uri.TryCreate(part, UriKind.Absolute, out var url) || url.PathAndQuery != "/")
                throw new EosException(Errno.Invalid, $"'{part}' is not http://host[:port] or https://host[:port]");
            var hasPort = part.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal);
            return hasPort ? url : new UriBuilder(url) { Port = url.Scheme == Uri.UriSchemeHttps ? 8443 : 8000 }.Uri;
        }
    }

    /// <summary>Parses a number of seconds, with an optional fraction and an optional <c>s</c> suffix.</summary>
    public static TimeSpan ParseTimeout(string text) =>
        double.TryParse(
            text.TrimEnd('s'),
            NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture,
            out var seconds
        ) && seconds is > 0 and < 1e7
            ? TimeSpan.FromSeconds(seconds)
            : throw new EosException(Errno.Invalid, $"invalid timeout '{text}': expected a positive number of seconds");

    /// <summary>Builds the identity and role. A key holder is root; on a socket, the kernel sets the user.</summary>
    public static Claim ClaimOf(string? user, string? group, string app, Names names) =>
        new(0, 0, names.User(0), Environment.MachineName, app)
        {
            RoleUid = user is null
                ? null
                : names.Uid(user) ?? throw new EosException(Errno.Invalid, $"no such user: '{user}'"),
            RoleGid = group is null
                ? null
                : names.Gid(group) ?? throw new EosException(Errno.Invalid, $"no such group: '{group}'"),
        };
}
