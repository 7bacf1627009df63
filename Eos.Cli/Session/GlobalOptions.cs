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

/// <summary>What stands before the command, with the environment behind it.</summary>
internal sealed record GlobalOptions
{
    public const string DefaultEndpoint = "127.0.0.1:2552";

    /// <summary>No prompts, no progress.</summary>
    public bool Batch { get; init; }

    /// <summary>A script ends at the first command that fails.</summary>
    public bool StopsOnError { get; init; }

    public bool Silent { get; init; }
    public Form Form { get; init; }

    /// <summary>host:port of gateways, tried in turn.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = [DefaultEndpoint];

    /// <summary>The same nodes, if they were named by `http://` or `https://`. Then no key is used.</summary>
    public IReadOnlyList<Uri> Urls { get; init; } = [];

    /// <summary>The stored login that the connection uses; null: none.</summary>
    public SavedLogin? Login { get; init; }

    /// <summary>PEM files with the user's certificate and its key; null: none.</summary>
    public (string Certificate, string? Key)? CertificateFiles { get; init; }

    /// <summary>For each request; null: for ever.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>File with the client key of the instance; null: none.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Where a node of this machine usually has its socket.</summary>
    public const string DefaultSocket = $"{DefaultSocketFolder}/socket";

    /// <summary>It is there also while the node's service starts or restarts, so that a command waits for it.</summary>
    public const string DefaultSocketFolder = "/run/eos";

    /// <summary>Unix sockets of nodes of this machine, tried in turn; none: the network is used.</summary>
    public IReadOnlyList<string> Sockets { get; init; } = [];

    /// <summary>
    /// When no socket answers any more, the network is used, if there is a key for it. Not for somebody who named the
    /// socket.
    /// </summary>
    public bool MayLeaveSockets { get; init; }

    /// <summary>Which sockets to use, by what the caller named.</summary>
    /// <param name="option">--socket.</param>
    /// <param name="variable">EOS_SOCKET: one path or several.</param>
    /// <param name="choosesNetwork">--mgm or --key stands in the line.</param>
    /// <param name="knowsNetwork">A key or a gateway is known, from wherever.</param>
    public static IReadOnlyList<string> SocketsOf(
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

    /// <summary>
    /// Splits `host:port,host:port`, each with or without `root://`; a host without a port gets the default port.
    /// </summary>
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
            if (
                host.Length == 0
                || !ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || number == 0
            )
                throw new EosException(Errno.Invalid, $"'{part}' is not host:port");
            found.Add($"{host}:{port}");
        }
        return found.Count > 0 ? found : throw new EosException(Errno.Invalid, "no MGM is given");
    }

    /// <summary>The nodes in `https://host,https://host:port`; none if they are not named so.</summary>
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

    /// <summary>Seconds, with or without a fraction or a trailing s.</summary>
    public static TimeSpan ParseTimeout(string text) =>
        double.TryParse(
            text.TrimEnd('s'),
            NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture,
            out var seconds
        ) && seconds is > 0 and < 1e7
            ? TimeSpan.FromSeconds(seconds)
            : throw new EosException(Errno.Invalid, $"'{text}' is not a number of seconds above 0");

    /// <summary>
    /// The caller, and the role that was asked for. The holder of the key is root; a socket asks the kernel.
    /// </summary>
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
