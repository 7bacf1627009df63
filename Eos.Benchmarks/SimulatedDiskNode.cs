using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Eos.Client;
using Eos.Journal;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;
using Eos.Uplinks;
using static Eos.Fst.FstProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Benchmarks;

/// <summary>
/// Simulates a disk-only node without disks: an actor system with its own port, connections and the real uplink, which
/// sends synthetic reports. Its filesystems are in the space <c>made-up</c>.
/// </summary>
internal sealed class SimulatedDiskNode : IAsyncDisposable
{
    private static readonly TimeSpan ReportInterval = Section("eos.fst").Duration("report-interval");

    private readonly ActorSystem _system;
    private readonly Uplink _uplink;
    private readonly int _number;
    private readonly int _disks;
    private readonly Timer _timer;
    private readonly ulong[] _written;
    private ulong _sequence;

    /// <param name="number">The node number, starting at 1, from which the fsids are derived.</param>
    public SimulatedDiskNode(Config config, int number, int disks, GatewayList gateways)
    {
        _number = number;
        _disks = disks;
        _written = new ulong[disks];
        _system = ActorSystem.Create("eos", config);
        var address = ((ExtendedActorSystem)_system).Provider.DefaultAddress;
        var self = new Incarnation($"{address.Host}:{address.Port}", AddressUidExtension.Uid(_system));
        Info = new NodeInfo(self, $"made-up{number}", "", Levels.Current) { HasUplink = true };
        var settings = UplinkSettings.From(Section("eos.uplink"), Section("eos.formation"));
        var parts = new UplinkDependencies(
            self,
            settings,
            ReportInterval,
            FindGateways,
            () => { },
            SystemClock.Instance
        );
        _uplink = new Uplink(_system, parts, gateways);
        _timer = new Timer(_ => Report(), null, TimeSpan.Zero, ReportInterval);

        Task<GatewayList> FindGateways() => Task.FromResult(gateways);
    }

    public NodeInfo Info { get; }

    /// <summary>A task that completes when a gateway has responded.</summary>
    public Task Ready => _uplink.Ready;

    /// <summary>The number of disks whose usage grows with each report.</summary>
    public int BusyDisks { get; set; }

    /// <summary>Configures shared threads and coarse timers, for many actor systems in one process.</summary>
    public static Config Configuration(string keytab) =>
        ConfigurationFactory
            .ParseString(
                """
                akka {
                  scheduler.tick-duration = 50ms
                  actor.internal-dispatcher = akka.actor.default-dispatcher
                  remote.use-dispatcher = akka.actor.default-dispatcher
                  remote.backoff-remote-dispatcher.executor = default-executor
                  remote.dot-netty.tcp { client = off, hostname = "127.0.0.1", port = 0 }
                  remote.transport-failure-detector.heartbeat-interval = 30s
                }
                """
            )
            .WithFallback(Keytab.ReadForClient(keytab))
            .WithFallback(Settings.Embedded("client.conf"))
            .WithFallback(Remoting.MessageSerializer.Bind(UplinkProtocol.Manifests));

    /// <summary>Creates an actor system whose <see cref="KvGroup"/> connects to the given members.</summary>
    public static ActorSystem CreateStoreClient(string keytab, IEnumerable<string> members)
    {
        var config = Configuration(keytab).WithFallback(EosSerializer.Bindings).WithFallback(Settings.Reference);
        var system = ActorSystem.Create("eos", config);
        KvGroup.Get(system).Serve(null, members.Select(place => new Raft.MemberId(place)));
        return system;
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        await CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClrExitReason.Instance);
    }

    private static Settings Section(string path) => new(Settings.Reference, path);

    private void Report()
    {
        var now = SystemClock.Instance.Now;
        var sequence = Interlocked.Increment(ref _sequence);
        var system = new FsSystem(1ul << 32, 1ul << 28, 30, 10, "0.1.0", "1.5", "6.1", now, sequence * ReportInterval);
        for (var disk = 0; disk < _disks; disk++)
        {
            _written[disk] += disk < BusyDisks ? 1u : 0;
            var id = new FsId((uint)((_number * _disks) + disk + 1000));
            var group = $"made-up.{disk + (_number / 25 * _disks)}";
            var report = new FsReport(
                new FsIdentity(id, $"{id.Value:d36}", "127.0.0.1", _number, $"/data{disk}", "made-up", group, ""),
                ConfigStatus.ReadWrite,
                new FsHealth(BootStatus.Booted, Errno.None, "") { Swept = true },
                new FsUsage(
                    1ul << 44,
                    (1ul << 43) - (_written[disk] << 20),
                    1 << 26,
                    1 << 30,
                    1 << 29,
                    _written[disk] + 1
                ),
                FsLoad.Idle,
                1,
                sequence,
                now
            );
            _uplink.Actor.Tell(report with { System = system });
        }
    }
}
