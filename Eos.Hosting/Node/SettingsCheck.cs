using Akka.Configuration;
using Eos.Client;
using Eos.Fst;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Host.Local;
using Eos.Host.Resp;
using Eos.Host.XRootD;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Logs;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using Eos.Raft;
using Eos.Services;
using Eos.Traffic;
using Eos.Uplinks;
using Eos.Views;
using Eos.Workflows;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Validates a node's settings before startup, including sections that its roles do not use.</summary>
internal static class SettingsCheck
{
    /// <summary>Returns one message for each error in the settings.</summary>
    public static IReadOnlyList<string> FindErrors(HostOptions options)
    {
        try
        {
            var file = options.ConfigFile is { } path
                ? SettingsFile.Read(path, Environment.GetEnvironmentVariable)
                : Config.Empty;
            List<string> ofKeys =
            [
                .. options
                    .Overrides.Select(SettingsFile.ParseOverride)
                    .Append(file)
                    .Append(options.Embedded)
                    .SelectMany(SettingKeys.FindErrors),
            ];
            return ofKeys.Count > 0 ? ofKeys : [.. FindValueErrors(NodeConfig.GivenOrSaved(options), null)];
        }
        catch (ConfigurationException e)
        {
            return [e.Message];
        }
    }

    /// <summary>Parses every section as the node does, and returns the errors.</summary>
    /// <param name="reads">Receives the name of each key that is read.</param>
    public static IEnumerable<string> FindValueErrors(Config given, ICollection<string>? reads)
    {
        var config = given.SafeWithFallback(EosNode.GroupConfiguration);
        return Readers(config, path => new Settings(config, path, reads))
            .Select(reader =>
                CaptureError(reader.Section, () => reader.Read(new Settings(config, reader.Section, reads)))
            )
            .OfType<string>()
            .Distinct();
    }

    private static (string Section, Func<Settings, object> Read)[] Readers(
        Config config,
        Func<string, Settings> other
    ) =>
        [
            ("eos", MachineSettings.From),
            ("eos.namespace", DirectorySettings.From),
            ("eos.namespace", WakeSettings.From),
            ("eos.namespace.memory", MemorySettings.From),
            ("eos.dav", DavSettings.From),
            ("eos.s3", S3Settings.From),
            ("eos.views", ViewSettings.From),
            ("eos.services", ServiceSettings.From),
            ("eos.upkeep", UpkeepSettings.From),
            ("eos.feed", FeedSettings.From),
            ("eos.node", _ => NetworkPreset.For(other("eos.node").Text("network"))),
            ("eos.routes", RouteSettings.From),
            ("eos.log", LogSettings.From),
            ("eos.io", TrafficSettings.From),
            ("eos.traces", TraceSettings.From),
            ("eos.audit", AuditSettings.From),
            ("eos.workflow", WorkflowSettings.From),
            ("eos.configuration", InstanceSettings.From),
            ("eos.gateway", s =>
                GatewaySettings.From(s, other("eos").Text("instance"), other("eos.views").Duration("offline-after"))
            ),
            ("eos.client", ClientSettings.From),
            ("eos.client", s => s.Text("system")),
            ("eos.fst", FilesystemSettings.From),
            ("eos.fst.restore", RestoreSettings.From),
            ("eos.fst.scheduler", DiskSchedulerSettings.From),
            ("eos.http", HttpSettings.From),
            ("eos.root", RootSettings.From),
            ("eos.grid", GridSettings.From),
            ("eos.oidc", s => OidcSettings.From(s) ?? new object()),
            ("eos.grid.copy", CopySettings.From),
            ("eos.raft", s => RaftSettings.From(s)),
            ("eos.raft", s =>
                Array.ConvertAll(["default", "relaxed", "tight"], (string preset) => RaftSettings.From(s, preset))
            ),
            ("eos.raft.log", RaftLogSettings.From),
            ("eos.formation", s => FormationSettings.From(s, other("eos.namespace"))),
            ("eos.uplink", s => UplinkSettings.From(s, other("eos.formation"))),
            ("eos.master", s => MasterSettings.From(s, other("eos.raft"))),
            ("eos.qdb", QdbSettings.From),
            ("eos.qdb.state", StateSettings.From),
            ("eos.journal", JournalSettings.From),
            ("eos.journal.client", KvClientSettings.From),
            ("eos.journal.session", s => SessionSettings.From(s, other("eos.raft").Real("clock-drift"))),
            ("eos.persistence", s => PersistencePlugins.From(s, config)),
            ("eos.resp", RespSettings.From),
            (RemotingKey.Section, RemotingKey.From),
            ("eos.node", HostSettings.From),
            ("eos.node", EncryptionProbe.From),
            ("eos.node", s => s.Text("bind")),
            ("eos.socket", SocketSettings.From),
        ];

    private static string? CaptureError(string section, Action read)
    {
        try
        {
            read();
            return null;
        }
        catch (ConfigurationException e)
        {
            return e.Message;
        }
        catch (Exception e) when (e is ArgumentException or FormatException or IOException or EosException)
        {
            var text = ErrorText.Of(e).ReplaceLineEndings(" ");
            return text.StartsWith("eos.", StringComparison.Ordinal) ? text : $"{section}: {text}";
        }
    }
}
