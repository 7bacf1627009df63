using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Configuration;
using Eos.Host.Http;

namespace Eos.Host;

/// <summary>The command-line options of a node.</summary>
/// <param name="Data">The folder that holds all of the node's state.</param>
/// <param name="Name">The display name of the node.</param>
/// <param name="Roles">Any of qdb, mgm and fst.</param>
/// <param name="Members">The host:port of each Raft member; if empty, from the settings or just this node.</param>
/// <param name="ConfigFile">A HOCON file that overrides the defaults.</param>
/// <param name="Overrides">The key=value pairs that override all other settings.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HostOptions(
    string Data,
    string Name,
    IReadOnlyList<string> Roles,
    IReadOnlyList<string> Members,
    string? ConfigFile,
    IReadOnlyList<string> Overrides
)
{
    public const string Usage = $"""
        usage: Eos.Host --data DIR [options]
               Eos.Host restore --from DIR --data DIR --member HOST:PORT --set eos.qdb.cluster=ID
                        [--config FILE] [--set KEY=VALUE]…

        Runs one node, like eos server.
        {Explained}

        restore creates a metadata store with one member and exits. The data folder must not contain a member.
          --from DIR        a checkpoint, or the folder of a member whose group has permanently lost its majority
          --member ADDRESS  remoting address of the node that will use the data folder
          --set eos.qdb.cluster=ID
                            new id of the store; all its nodes need this setting afterwards
        """;

    internal const string Explained = """
          --data DIR        data folder of the node; only one process can use it at a time
          --host NAME       host name or address at which other machines reach the node; default: loopback only, or
                            with --join the address of this machine
          --bind ADDRESS    address to listen on, if it must be one only; default: all interfaces with --host
          --disk PATH       empty folder on a disk for file contents; can be repeated; default: the data folder
          --join TOKEN      join an instance, with a token printed by its newest node or by eos node token
          --rejoin TOKEN    join again with a node that has run before; moves its metadata aside and keeps its disks
          --name NAME       name of the node; default: the host name, or else the name of the data folder
          --roles LIST      any of qdb (metadata store), mgm (namespace), fst (file contents); default: all
          --member ADDRESS  member of the metadata store, for a setup without tokens; repeat for each member,
                            including this node, and use the same list on every node
          --config FILE     configuration file (HOCON)
          --set KEY=VALUE   setting that overrides the configuration file; can be repeated
          --init            save the host, disks and join in the data folder for later starts, then exit
          --check           check settings, ports, disks, clock and limits, then exit without changing anything
          --no-token        do not print a join token at the first start
        """;

    private static readonly string[] KnownRoles = [EosNode.Qdb, EosNode.Mgm, EosNode.Fst];

    private static readonly string[] KnownOptions =
    [
        "--data=",
        "--host=",
        "--bind=",
        "--tls",
        "--posix", // This option is accepted and ignored, because every new instance has POSIX permissions.
        "--disk=",
        "--join=",
        "--rejoin=",
        "--name=",
        "--roles=",
        "--member=",
        "--config=",
        "--set=",
        "--init",
        "--check",
        "--no-token",
        "--service",
    ];

    internal string? Host { get; init; }

    /// <summary>Whether the node creates a certificate authority if it founds an instance.</summary>
    internal bool CreatesAuthority { get; init; }

    /// <summary>The settings from --bind and --tls. They are saved in the data folder.</summary>
    internal ImmutableDictionary<string, string> Shorthands { get; init; } = [];

    internal ImmutableArray<string> Disks { get; init; } = [];

    internal NodeProtocols Protocols { get; init; } = NodeProtocols.All;

    /// <summary>The settings that an embedding application supplies instead of a file.</summary>
    internal Config Embedded { get; init; } = Config.Empty;

    internal JoinToken? Token { get; init; }

    /// <summary>Whether to use the join token even though the node has run before.</summary>
    internal bool Rejoins { get; init; }

    internal bool HasName { get; init; }

    internal bool HasRoles { get; init; }

    internal bool OnlyInits { get; init; }

    internal bool OnlyChecks { get; init; }

    /// <summary>Whether the node starts unattended, so that an empty data folder may be a missing volume.</summary>
    internal bool IsService { get; init; }

    /// <summary>Whether to print a join token for the next node once this node is serving.</summary>
    internal bool PrintsToken { get; init; }

    /// <exception cref="ConfigurationException">The command line is invalid.</exception>
    /// <exception cref="Kernel.EosException">The join token is malformed.</exception>
    public static HostOptions Parse(IReadOnlyList<string> args) => Parse(args, () => Console.In.ReadLine());

    /// <param name="readLine">Reads a join token that is given as <c>-</c>.</param>
    internal static HostOptions Parse(IReadOnlyList<string> args, Func<string?> readLine)
    {
        var given = new ParsedOptions(args, maxOperands: 0, KnownOptions);
        if (given.Unknown is { } unknown)
            throw new ConfigurationException($"there is no option {unknown}");
        if (given.WithoutValue is { } option)
            throw new ConfigurationException($"{option} needs a value");

        var data = given["--data"] is { } path ? DiskPaths.Normalize(path) : "";
        var options = new HostOptions(
            data,
            given["--name"] ?? Path.GetFileName(data),
            given["--roles"] is { } roles ? RolesOf(roles) : KnownRoles,
            [.. given.Values("--member")],
            given["--config"],
            [.. given.Values("--set").Select(PairOf)]
        )
        {
            CreatesAuthority = true,
            Host = given["--host"] is { } host ? HostOf(host) : null,
            Shorthands = ShorthandsIn(given),
            Disks = [.. given.Values("--disk").Select(DiskPaths.Normalize)],
            Token = given.LastOf("--join", "--rejoin") is { } join ? TokenOf(given[join]!, readLine) : null,
            Rejoins = given.LastOf("--join", "--rejoin") == "--rejoin",
            HasName = given.Has("--name"),
            HasRoles = given.Has("--roles"),
            OnlyInits = given.Has("--init"),
            OnlyChecks = given.Has("--check"),
            IsService = given.Has("--service"),
            PrintsToken = !given.Has("--no-token"),
        };
        if (data.Length == 0)
            throw new ConfigurationException("--data is missing");
        if (options.Token is not null && options.Members.Count > 0)
            throw new ConfigurationException("--member cannot be combined with --join, which supplies the members");
        return options;
    }

    internal static string HostOf(string text) =>
        Uri.CheckHostName(text) == UriHostNameType.Unknown || text is "0.0.0.0" or "::"
            ? throw new ConfigurationException($"--host takes a name or an address of this machine, not '{text}'")
            : NodeAddresses.Bracketed(text);

    private static ImmutableDictionary<string, string> ShorthandsIn(ParsedOptions given) =>
        new[]
        {
            (Key: NodeAddresses.BindKey, Value: given["--bind"]),
            (Key: NodeSetup.TlsKey, Value: given.Has("--tls") ? "on" : null),
        }
            .Where(one => one.Value is not null)
            .ToImmutableDictionary(one => one.Key, one => one.Value!);

    private static JoinToken TokenOf(string text, Func<string?> readLine) =>
        JoinToken.Parse(
            text != "-"
                ? text
                : readLine()?.Trim() ?? throw new ConfigurationException("no join token was provided on standard input")
        );

    private static string PairOf(string text) =>
        text.IndexOf('=') > 0 ? text : throw new ConfigurationException($"--set needs KEY=VALUE, not '{text}'");

    private static string[] RolesOf(string text)
    {
        var roles = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (roles.Length == 0)
            throw new ConfigurationException("a node needs at least one role");
        return roles.FirstOrDefault(role => !KnownRoles.Contains(role)) is { } unknown
            ? throw new ConfigurationException(
                $"there is no role '{unknown}'; roles are {string.Join(", ", KnownRoles)}"
            )
            : roles;
    }
}
