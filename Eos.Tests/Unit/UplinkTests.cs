using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;
using Eos.Traffic;
using Eos.Uplinks;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests a disk-only node's uplink: its reports, its gateway selection and the data it receives.</summary>
public sealed class UplinkTests
{
    private static readonly Incarnation Node = new("host:2552", 7);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly LocalDiskTracker _disks = new(Node, Interval);
    private Instant _now = Instant.Epoch;
    private ulong _sequence;

    internal static FsReport ReportOf(uint fs, ulong sequence, ulong free = 100, BootStatus boot = BootStatus.Booted) =>
        new(
            new FsIdentity(new FsId(fs), "uuid", "host", 8001, "/", "default", "default.0", ""),
            ConfigStatus.ReadWrite,
            new FsHealth(boot, Errno.None, ""),
            new FsUsage(1000, free, 0, 100, 100, 1),
            FsLoad.Idle,
            1,
            sequence,
            Instant.Epoch
        )
        {
            System = FsSystem.None with { Threads = 30 },
        };

    [Fact]
    public void Only_changed_filesystems_are_sent_and_only_health_changes_are_urgent()
    {
        Assert.True(ReceiveReport(1) & ReceiveReport(2) & ReceiveReport(3));
        var known = _disks.Ledger.LastChange;
        _now += Interval;

        Assert.False(ReceiveReport(1) | ReceiveReport(2, free: 99));
        Assert.True(ReceiveReport(3, boot: BootStatus.OperationError));

        var report = _disks.Ledger.Since(known, _now);
        Assert.Equal([2u, 3u], report.Changed.Select(fs => fs.Identity.Id.Value));
        Assert.NotNull(report.System);
        Assert.Null(_disks.Ledger.Since(report.To, _now).System);
    }

    [Fact]
    public void A_drained_node_sends_reports_even_if_they_are_unchanged()
    {
        ReceiveReport(1);
        var known = _disks.Ledger.LastChange;

        _disks.RecordReport(ReportOf(1, 9), ActorRefs.Nobody, _now, isWanted: true);

        Assert.Equal(9ul, Assert.Single(_disks.Ledger.Since(known, _now).Changed).Sequence);
    }

    [Fact]
    public void A_hung_filesystem_is_listed_as_silent_until_it_reports_again()
    {
        ReceiveReport(1);
        _now += 4 * Interval;
        ReceiveReport(2);

        _disks.MarkUnresponsive(_now);

        Assert.Equal([new FsId(1)], _disks.Ledger.Since(0, _now).Silent.ToArray());
        Assert.True(ReceiveReport(1));
        Assert.Empty(_disks.Ledger.Since(0, _now).Silent);
    }

    [Fact]
    public void An_up_to_date_ledger_copy_has_all_reports_despite_loss_duplication_and_reordering()
    {
        var random = new Random(1);
        DiskLedger[] all = [new(Node), new(Node), new(Node), new(Node)];
        List<UplinkProtocol.NodeReport> sent = [];
        var compared = 0;
        for (var step = 1ul; step < 5000; step++)
        {
            var fs = (uint)random.Next(8);
            if (random.Next(5) == 0)
                all[0].Set(new FsId(fs), random.Next(6) == 0 ? null : ReportOf(fs, step));
            sent.Add(all[random.Next(4)].Since(all[random.Next(4)].LastChange, _now));

            var copy = all[random.Next(1, 4)];
            if (!copy.Apply(sent[^random.Next(1, Math.Min(sent.Count, 4) + 1)]) || copy.LastChange != all[0].LastChange)
                continue;
            compared++;
            Assert.All(all[0].Filesystems, id => Assert.Same(all[0].Find(id), copy.Find(id)));
        }
        Assert.InRange(compared, 100, 5000);
    }

    [Fact]
    public void Nodes_are_spread_evenly_over_the_gateways()
    {
        var chosen = Enumerable.Range(0, 1000).SelectMany(node => ChoiceOf($"disks{node}:2552").Chosen);

        Assert.All(chosen.CountBy(gateway => gateway.Address), share => Assert.InRange(share.Value, 430, 570));
    }

    [Fact]
    public void A_gateway_loses_its_requests_after_one_missed_heartbeat_and_is_replaced_after_two()
    {
        var choice = ChoiceOf(Node.Place);
        var (first, second) = (choice.Chosen[0], choice.Chosen[1]);
        Beat(first, second);
        Beat(second);
        Assert.Same(first, choice.Best);

        Beat(second);
        Assert.Same(second, choice.Best);
        Assert.Contains(first, choice.Chosen);

        Beat(second);
        Assert.Equal(2, choice.Chosen.Length);
        Assert.DoesNotContain(first.Address, choice.Chosen.Select(gateway => gateway.Address));

        void Beat(params GatewaySelector.Gateway[] answering)
        {
            choice.Tick();
            Array.ForEach(answering, gateway => choice.RecordReceipt(gateway.Address));
        }
    }

    [Fact]
    public void A_node_receives_only_shared_rows_and_its_own_and_other_rows_do_not_change_its_digest()
    {
        ReceiveReport(1);
        string[] wanted =
        [
            "capability.keys",
            "cluster.founded",
            "instance/v/drain:other:2552",
            "instance/v/fs:1#headroom",
            "instance/v/global:/config/eosdev/space/default#scaninterval",
            "instance/v/io:shaping",
            "qdb/members",
            "roster.format",
            "roster.node.host:2552",
            "roster.rotation",
        ];
        string[] others = ["instance/v/fs:11#headroom", "instance/v/password:alice", "roster.node.other:2552"];

        var rows = SharesOf([.. wanted, .. others]).For(_disks.Ledger);

        Assert.Equal(wanted, rows.Values.Keys);
        Assert.Equal(rows.Digest, SharesOf(wanted).DigestFor(_disks.Ledger));
        Assert.All(wanted, key =>
            Assert.NotEqual(rows.Digest, SharesOf(wanted.Except([key])).DigestFor(_disks.Ledger))
        );

        static NodeRowPartitioner SharesOf(IEnumerable<string> keys) =>
            new(
                new ClusterPicture(1, keys.ToImmutableSortedDictionary(key => key, _ => "1"), [], null),
                new GatewayList(["a:1"])
            );
    }

    [Fact]
    public void A_node_receives_the_summed_demand_of_the_other_nodes_until_their_reports_expire()
    {
        var sums = new DemandSums();
        sums.Update(DemandOf("a", 1), _now);
        sums.Update(DemandOf("b", 9), _now);
        _now += TimeSpan.FromSeconds(2);
        sums.Update(DemandOf("b", 2), _now);
        sums.Update(DemandOf("c", 4), _now);
        Assert.Equal(3ul, Assert.Single(sums.Without("c")).Values[0]);

        sums.RemoveExpired(_now + TimeSpan.FromSeconds(2));

        Assert.Equal(6ul, Assert.Single(sums.Without("a")).Values[0]);

        static TrafficProtocol.Demand DemandOf(string node, ulong transfers) =>
            new(node, [new(["app", "slow", "read"], [transfers])]);
    }

    [Fact]
    public void A_newly_started_gateway_does_not_report_uplink_nodes_as_offline()
    {
        var info = NodeInfo.Parse($"{new NodeInfo(Node, "disks", "", Levels.Current) { HasUplink = true }}")!;
        var roster = new RosterState(1, [info], []);
        var linked = new LinkedNodes();
        Assert.Empty(linked.AddTo(roster).Offline);

        linked.Complete();
        Assert.Single(linked.AddTo(roster).Offline);

        linked.Add(Node, Address.AllSystems);
        Assert.Empty(linked.AddTo(roster).Offline);
    }

    private static GatewaySelector ChoiceOf(string node)
    {
        var choice = new GatewaySelector(node);
        choice.SetKnownGateways(["a:2552", "b:2552", "c:2552", "d:2552"]);
        return choice;
    }

    private bool ReceiveReport(uint fs, ulong free = 100, BootStatus boot = BootStatus.Booted) =>
        _disks.RecordReport(ReportOf(fs, ++_sequence, free, boot), ActorRefs.Nobody, _now, isWanted: false);
}
