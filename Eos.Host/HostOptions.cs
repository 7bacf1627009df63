using System.Collections.Immutable;
using Akka.Configuration;

namespace Eos.Host;

/// <summary>The command line of a node.</summary>
/// <param name="Data">The folder that holds everything that the node owns.</param>
/// <param name="Name">Name of the node, for people.</param>
/// <param name="Roles">Any of qdb, mgm, fst.</param>
/// <param name="Members">host:port of the members of the replicated group; none: as the settings say, else this
///     node alone.</param>
/// <param name="ConfigFile">HOCON that overrides what Eos ships.</param>
/// <param name="Overrides">key=value pairs that override everything.</param>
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

        Runs one node, as eos server does.
        {Explained}

        restore creates a new metadata store with one member, and ends. The data folder must not have a member.
          --from DIR        a checkpoint, or the folder of a member whose group has lost its majority for good
          --member ADDRESS  the remoting address of the node that will use the data folder
          --set eos.qdb.cluster=ID
                            a new id for the store; all its nodes need this setting from then on
        """;

    internal const string Explained = """
          --data DIR        folder for everything that the node stores; one process at a time may use it
          --host NAME       name or address by which other machines reach the node; default: none does, and with
                            --join the address of this machine
          --disk PATH       an empty folder on a disk for the contents of files; any number of times; default: the
                            data folder
          --join TOKEN      join an instance, with the token that its last node or eos node token has printed
          --rejoin TOKEN    the same for a node that has run before; its metadata are put aside, its disks stay
          --name NAME       name of the node; default: that of --host, else that of the folder
          --roles LIST      any of qdb (metadata store), mgm (names), fst (contents of files); default: all
          --member ADDRESS  without tokens: a member of the metadata store, this node included; once for each member,
                            the same on every node
          --config FILE     HOCON file with settings
          --set KEY=VALUE   one setting, which wins over the file; any number of times
          --init            only store host, disks and the join in the data folder, which later starts need not repeat
          --check           only test settings, ports, disks, clock and limits; change nothing
          --no-token        print no join token at the first start
        """;

    private static readonly string[] KnownRoles = [EosNode.Qdb, EosNode.Mgm, EosNode.Fst];

    internal string? Host { get; init; }

    internal ImmutableArray<string> Disks { get; init; } = [];

    internal JoinToken? Token { get; init; }

    /// <summary>The token counts although the node has run before.</summary>
    internal bool Rejoins { get; init; }

    internal bool HasName { get; init; }

    internal bool HasRoles { get; init; }

    internal bool OnlyInits { get; init; }

    internal bool OnlyChecks { get; init; }

    /// <summary>When it serves, it prints a token for the next node.</summary>
    internal bool PrintsToken { get; init; }

    /// <exception cref="ConfigurationException">The command line is wrong; the text says how.</exception>
    /// <exception cref="Kernel.EosException">The join token is none.</exception>
    public static HostOptions Parse(IReadOnlyList<string> args)
    {
        var options = new HostOptions("", "", KnownRoles, [], null, []) { PrintsToken = true };
        for (var i = 0; i < args.Count; i++)
        {
            var option = args[i];
            options = option switch
            {
                "--init" => options with { OnlyInits = true },
                "--check" => options with { OnlyChecks = true },
                "--no-token" => options with { PrintsToken = false },
                "--data" => options with { Data = DiskPaths.Normalize(Value()) },
                "--name" => options with { Name = Value(), HasName = true },
                "--host" => options with { Host = HostOf(Value()) },
                "--disk" => options with { Disks = options.Disks.Add(DiskPaths.Normalize(Value())) },
                "--join" or "--rejoin" => options with
                {
                    Token = JoinToken.Parse(Value()),
                    Rejoins = option == "--rejoin",
                },
                "--roles" => options with { Roles = RolesOf(Value()), HasRoles = true },
                "--member" => options with { Members = [.. options.Members, Value()] },
                "--config" => options with { ConfigFile = Value() },
                "--set" => options with { Overrides = [.. options.Overrides, PairOf(Value())] },
                _ => throw new ConfigurationException($"there is no option {option}"),
            };

            string Value() =>
                ++i < args.Count && args[i].Length > 0
                    ? args[i]
                    : throw new ConfigurationException($"{option} needs a value");
        }
        if (options.Data.Length == 0)
            throw new ConfigurationException("--data is missing");
        if (options.Token is not null && options.Members.Count > 0)
            throw new ConfigurationException("--join brings the members: leave --member out");
        return options.HasName ? options : options with { Name = Path.GetFileName(options.Data) };
    }

    private static string HostOf(string text) =>
        Uri.CheckHostName(text) == UriHostNameType.Unknown || text is "0.0.0.0" or "::"
            ? throw new ConfigurationException($"--host takes a name or an address of this machine, not '{text}'")
            : text;

    private static string PairOf(string text) =>
        text.IndexOf('=') > 0 ? text : throw new ConfigurationException($"--set needs KEY=VALUE, not '{text}'");

    private static string[] RolesOf(string text)
    {
        var roles = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (roles.Length == 0)
            throw new ConfigurationException("a node needs a role");
        return roles.FirstOrDefault(role => !KnownRoles.Contains(role)) is { } unknown
            ? throw new ConfigurationException(
                $"there is no role '{unknown}'; roles are {string.Join(", ", KnownRoles)}"
            )
            : roles;
    }
}
