using System.Net;
using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Eos.Host;
using Eos.Host.Http;
using Eos.Journal;
using Eos.Remoting;

namespace Eos.Hosting;

/// <summary>Converts <see cref="EosOptions"/> to settings for the application's actor system and the node.</summary>
internal static class EmbeddedSettings
{
    /// <summary>Returns the fallback for the application's configuration.</summary>
    public static Config ForApplication(EosOptions options)
    {
        options.Validate();
        return ApplicationRemoting
            .Defaults(options.FoundsCluster)
            .WithFallback(
                options.Voters is null
                    ? StopBetween("before-cluster-shutdown", "cluster-sharding-shutdown-region")
                        .WithFallback(ForJournal(options))
                    : StopBetween("before-actor-system-terminate", "actor-system-terminate")
            );
    }

    /// <summary>Merges the options, then the application's <c>eos</c> section, then the embedded defaults.</summary>
    public static HostOptions ForNode(ActorSystem system, EosOptions options)
    {
        var own = system.Settings.Config.GetConfig("eos") is { IsEmpty: false } eos
            ? eos.Root.AtKey("eos")
            : Config.Empty;
        var host = own.GetString(NodeConfig.HostKey) ?? Cluster.Get(system).SelfAddress.Host!;
        var ports = PortsOf(options).Where(port => port.Number is not null).ToList();
        string[] overrides =
        [
            .. ports.Select(port => $"{port.Key}={port.Number}"),
            .. options.SocketPath is { } socket
                ? [$"eos.socket.path={Path.GetFullPath(socket)}"]
                : Array.Empty<string>(),
            .. options.Voters is { } voters ? [$"eos.qdb.voters={voters}"] : Array.Empty<string>(),
        ];
        string[] roles = options.Voters is null ? [EosNode.Mgm, EosNode.Fst] : [EosNode.Qdb, EosNode.Mgm, EosNode.Fst];
        var data = DiskPaths.Normalize(options.DataFolder);
        var settings = own.WithFallback(DefaultsOf(options, host));
        var isExposed = !HostSettings.IsLoopback(settings.GetString("eos.http.bind"));
        return new HostOptions(data, Path.GetFileName(data), roles, [], null, overrides)
        {
            Host = options.Voters is null ? null : host,
            // Every node has the metadata, so that it can replace a voter that is lost.
            HasRoles = options.Voters is not null,
            Disks = [.. options.Disks.Select(DiskPaths.Normalize)],
            Protocols = ports.Aggregate(NodeProtocols.None, (all, port) => all | port.Protocol),
            Embedded = settings,
            // Nodes with a shared database do not join each other, so each would be an authority of its own.
            CreatesAuthority = ports.Count > 0 && isExposed && options.Shared is null,
        };
    }

    private static (NodeProtocols Protocol, string Key, int? Number)[] PortsOf(EosOptions options) =>
        [
            (NodeProtocols.Http, "eos.http.mgm-port", options.HttpPort),
            (NodeProtocols.WebDav, "eos.dav.port", options.WebDavPort),
            (NodeProtocols.S3, "eos.s3.port", options.S3Port),
            (NodeProtocols.Root, "eos.root.port", options.RootPort),
        ];

    /// <summary>
    /// Returns the defaults, which make the node reachable wherever the application's actor system is.
    /// </summary>
    private static Config DefaultsOf(EosOptions options, string host)
    {
        var bind =
            !HostSettings.IsLoopback(host) ? "0.0.0.0"
            : IPAddress.TryParse(host, out _) ? host
            : "127.0.0.1";
        return Parse(
            $$"""
            akka {
              loggers = []
              stdout-loglevel = OFF
              coordinated-shutdown.run-by-clr-shutdown-hook = off
            }
            {{NodeSetup.PortKey}} = {{options.RaftPort}}
            eos {
              node.host = {{SettingsFile.Quote(host)}}
              http { bind = "{{bind}}", fst-port = 0 }
              root.fst-port = 0
              gateway.snapshots = off
              socket.path = {{(options.Voters is null ? "off" : "data")}}
            }
            """
        );
    }

    private static Config ForJournal(EosOptions options)
    {
        var isShared = options.Shared is not null;
        var own = Parse(
            $$"""
            akka.remote.dot-netty.tcp.maximum-frame-size = 4194304b
            {{KeyFile.Line(KeyFile.ClientKey, DataPortKeyOf(options))}}
            eos.persistence {
              journal-plugin = {{SettingsFile.Quote(options.Shared?.JournalPlugin ?? LocalJournal.JournalId)}}
              snapshot-plugin = {{SettingsFile.Quote(options.Shared?.SnapshotPlugin ?? LocalJournal.SnapshotsId)}}
              filesystem-journal-plugin = {{LocalJournal.JournalId}}
              filesystem-snapshot-plugin = {{LocalJournal.SnapshotsId}}
            }
            eos.namespace.role = {{SettingsFile.Quote(options.Role)}}
            eos.gateway {
              replicas = {{(isShared ? "2" : "1")}}
            }
            """
        );
        return EosSerializer
            .Bindings.WithFallback(own)
            .WithFallback(LocalJournal.At(DataFolder.JournalOf(options.DataFolder)));
    }

    /// <summary>
    /// Returns the key of the data ports' TLS. Clients learn its fingerprint with each redirect, so a single node can
    /// have a new one at each start.
    /// </summary>
    private static string DataPortKeyOf(EosOptions options) =>
        options.Shared is { } shared
            ? Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(shared.Secret), "eos data ports"u8))
            : ClusterKey.NewSecret();

    private static Config StopBetween(string before, string after) =>
        Parse(
            $$"""
            akka.coordinated-shutdown.phases {
              {{Embedding.StopPhase}} { depends-on = [{{before}}], timeout = 60s }
              {{after}}.depends-on = [{{before}}, {{Embedding.StopPhase}}]
            }
            """
        );

    private static Config Parse(string hocon) => ConfigurationFactory.ParseString(hocon);
}
