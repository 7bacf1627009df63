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
/// A node with disks only, without the disks: an actor system with its own port, connections and the real uplink,
/// whose reports are made up. Its filesystems are in the space `made-up`.
/// </summary>
internal sealed class MadeUpNode : IAsyncDisposable
{
    private static readonly TimeSpan ReportInterval = Section("eos.fst").Duration("report-interval");

    private readonly ActorSystem _system;
    private readonly Uplink _uplink;
    private readonly int _number;
    private readonly int _disks;
    private readonly Timer _timer;
    private readonly ulong[] _written;
    private ulong _sequence;

    /// <param name="number">From 1; it numbers the filesystems.</param>
    public MadeUpNode(Config config, int number, int disks, GatewayList gateways)
    {
        _number = number;
        _disks = disks;
        _written = new ulong[disks];
        _system = ActorSystem.Create("eos", config);
        var address = ((ExtendedActorSystem)_system).Provider.DefaultAddress;
        var self = new Incarnation($"{address.Host}:{address.Port}", AddressUidExtension.Uid(_system));
        Info = new NodeInfo(self, $"made-up{number}", "", Levels.OfThisBuild) { HasUplink = true };
        var settings = UplinkSettings.From(Section("eos.uplink"), Section("eos.formation"));
        var parts = new UplinkParts(self, settings, ReportInterval, FindGateways, () => { }, SystemClock.Instance);
        _uplink = new Uplink(_system, parts, gateways);
        _timer = new Timer(_ => Report(), null, TimeSpan.Zero, ReportInterval);

        Task<GatewayList> FindGateways() => Task.FromResult(gateways);
    }

    public NodeInfo Info { get; }

    /// <summary>Ends when a gateway has answered.</summary>
    public Task Ready => _uplink.Ready;

    /// <summary>How many of its disks have more bytes in each report.</summary>
    public int Busy { get; set; }

    /// <summary>For many systems in one process: they share the threads, and their timers are coarse.</summary>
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
            .WithFallback(Remoting.MessageSerializer.Bind(UplinkWire.Manifests));

    /// <summary>An actor system whose <see cref="KvGroup"/> asks these members.</summary>
    public static ActorSystem ToGroup(string keytab, IEnumerable<string> members)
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
            _written[disk] += disk < Busy ? 1u : 0;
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
