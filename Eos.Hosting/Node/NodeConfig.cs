using System.ComponentModel;
using Akka.Configuration;
using Eos.Journal;
using Eos.Kernel;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Builds a node's settings. In order of precedence: --set, --config, settings saved in the data folder, settings
/// derived from the folder and roles, the keys, and the defaults.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NodeConfig
{
    internal const string HostKey = "eos.node.host",
        RemotingBindKey = $"{RemotingSection}.hostname";

    private const string RemotingSection = "akka.remote.dot-netty.tcp";

    public static Config Build(HostOptions options, DataFolder folder)
    {
        var given = GivenOrSaved(options);
        var own = given
            .SafeWithFallback(Listening(given))
            .SafeWithFallback(Derived(options, folder))
            .SafeWithFallback(
                NetworkPreset.For(new Settings(given.SafeWithFallback(Settings.Reference), "eos.node").Text("network"))
            );
        var all = own.SafeWithFallback(NodeKeytab.OpenOrCreate(folder, own))
            .SafeWithFallback(EosNode.GroupConfiguration);
        return Levels(all).WithFallback(all);
    }

    /// <summary>Returns the default bind addresses. A node with a host name accepts remote connections.</summary>
    internal static Config Listening(Config given)
    {
        var node = new Settings(given.SafeWithFallback(Settings.Reference), "eos.node");
        var (host, bind) = (node.Text("host"), node.Text("bind"));
        var (remoting, others) = NodeAddresses.ListeningFor(host, bind);
        var ports =
            given.HasPath(HostKey) || bind.Length > 0
                ? $"eos.http.bind = {Quoted(others)}\neos.resp.bind = {Quoted(others)}"
                : "";
        var name = remoting == host ? "" : $"{RemotingSection}.public-hostname = {Quoted(host)}";
        return ConfigurationFactory.ParseString($"{RemotingBindKey} = {Quoted(remoting)}\n{name}\n{ports}");
    }

    /// <summary>Sets Akka's log level to DEBUG, as it is fixed at runtime; see <see cref="Logs.NodeLogger"/>.</summary>
    private static Config Levels(Config all) =>
        ConfigurationFactory.ParseString(
            $"akka.loglevel = DEBUG\neos.log.level = \"{all.GetString("akka.loglevel", "INFO")}\""
        );

    /// <summary>Returns the settings from the command line and its configuration file.</summary>
    public static Config Given(HostOptions options)
    {
        var pairs = options.Overrides.Reverse().Concat(options.Shorthands.Select(one => $"{one.Key}={one.Value}"));
        pairs = options.Host is { } host ? pairs.Prepend($"{HostKey}={host}") : pairs;
        var given = pairs.Aggregate(Config.Empty, (all, pair) =>
            all.SafeWithFallback(SettingsFile.ParseOverride(pair))
        );
        if (options.ConfigFile is { } file)
            given = given.SafeWithFallback(SettingsFile.Read(file, Environment.GetEnvironmentVariable));
        return given.SafeWithFallback(options.Embedded);
    }

    /// <summary>Returns the given settings, falling back to those saved in the data folder.</summary>
    internal static Config GivenOrSaved(HostOptions options)
    {
        var known = Given(options).SafeWithFallback(NodeRecord.Read(options.Data).ToConfig());
        return known.SafeWithFallback(NodeAuthority.DefaultsFor(options.Data, known));
    }

    /// <summary>Returns a warning if other Raft members cannot reach this node, or null if they can.</summary>
    public static string? Isolation(HostSettings settings, IEnumerable<string> members)
    {
        if (!HostSettings.IsLoopback(settings.Host))
            return null;
        var elsewhere = members.FirstOrDefault(member =>
            !HostSettings.IsLoopback(member[..Math.Max(0, member.LastIndexOf(':'))])
        );
        if (elsewhere is null)
            return null;
        return $"other machines can't reach this node, which listens as {settings.Host}, but {elsewhere} is a member of its metadata store: set {HostKey} to a name that they can reach";
    }

    /// <summary>
    /// Rejects an incompatible cluster before the data folder is modified, so the earlier version can still use it.
    /// </summary>
    /// <exception cref="EosException">A Raft member runs an earlier, incompatible version.</exception>
    public static async Task RefuseEarlierVersionsAsync(HostOptions options)
    {
        var given = GivenOrSaved(options);
        var members = options.Members.Concat(new Settings(given, "eos.qdb").Texts("members")).Distinct();
        var keys = given.SafeWithFallback(NodeKeytab.ReadIfUsable(options.Data));
        var earlier = await EarlierVersion.FindAsync(keys, members);
        if (earlier.Length == 0)
            return;
        throw new EosException(
            Errno.NotSupported,
            $"an earlier version of Eos runs at {string.Join(", ", earlier)} and is incompatible with this one: stop all nodes, then start them with the same version. Nothing was changed"
        );
    }

    private static string Quoted(string text) => SettingsFile.Quote(text);

    private static Config Derived(HostOptions options, DataFolder folder)
    {
        var journal = $"connection-string = {Quoted($"Data Source={folder.Journal}")}, provider-name = SQLite.MS";
        return ConfigurationFactory.ParseString(
            $$"""
            akka {
              actor.provider = "Eos.Remoting.NodeRefProvider, Eos.Actors"
              actor.default-dispatcher.executor = "Eos.Host.WorkQueueExecutor, Eos.Hosting"
              actor.internal-dispatcher.executor = "Eos.Host.WorkQueueExecutor, Eos.Hosting"
              remote.default-remote-dispatcher.executor = "Eos.Host.WorkQueueExecutor, Eos.Hosting"
              scheduler.implementation = "Eos.Host.TicklessScheduler, Eos.Hosting"
              cluster.sharding.use-dispatcher = akka.actor.default-dispatcher
              cluster.roles = [{{string.Join(", ", options.Roles.Select(r => $"\"{r}\""))}}]
              remote.dot-netty.tcp.port = 2552
              persistence {
                journal.sql { {{journal}} }
                snapshot-store.sql { {{journal}} }
              }
            }
            eos.io.folder = {{Quoted(Path.Combine(folder.Path, "io"))}}
            eos.persistence {
              journal.file.file = {{Quoted(folder.Journal)}}
              snapshot-store.file.file = {{Quoted(folder.Journal)}}
              journal.raft.plugin-dispatcher = akka.actor.default-dispatcher
              filesystem-journal-plugin = {{LocalJournal.JournalId}}
              filesystem-snapshot-plugin = {{LocalJournal.SnapshotsId}}
            }
            {{(
                options.Members.Count > 0
                    ? $"eos.qdb.members = [{string.Join(", ", options.Members.Select(m => $"\"{m}\""))}]"
                    : ""
            )}}
            """
        );
    }
}
