using System.Collections.Immutable;
using Eos.Admin;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Roster;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

/// <summary>
/// Tests the results of <c>key</c>, <c>upgrade</c> and <c>node drain</c> for a roster of three nodes.
/// </summary>
public sealed class RosterVerbsTests
{
    private static readonly Levels Earlier = new(new(1, 1), new(3, 3));
    private static readonly Levels Later = new(new(1, 2), new(3, 4));
    private static readonly CapabilityKeys Signing = CapabilityKeyText.Next(null);

    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void Node_info_round_trips_and_ignores_keys_of_later_versions()
    {
        var info = Info(1) with { Name = "a b=c", Problem = "no\nspace", SecondKeyId = 2, IsRedisOpen = true };

        Assert.Equal(info, NodeInfo.Parse($"{info} later=1 alone"));
        Assert.Null(NodeInfo.Parse("name=x"));
    }

    [Fact]
    public void Health_names_a_starved_node_and_the_timers_to_raise()
    {
        var stored = NodeInfo.Parse($"{Info(2) with { IsStarved = true }}")!;

        var problems = MemberHealthRules.Problems(Roster(Info(1), stored));

        var problem = Assert.Single(problems, one => one.Text.Contains("starved", StringComparison.Ordinal));
        Assert.StartsWith("node node2 is probably starved of CPU", problem.Text, StringComparison.Ordinal);
        Assert.Contains("eos.journal.session.duration", problem.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void The_new_key_is_used_for_signing_only_when_every_running_node_accepts_it()
    {
        var ready = (int n) => Info(n) with { ClusterKeys = new("new old"), SecondKeyId = 2 };
        var offered = Roster(ready(1), ready(2), Info(3)) with
        {
            Rotation = new KeyRotation(RotationStep.Offered, ["old"], "new", "secret"),
            SigningKeys = Signing with { Previous = CapabilityKeyText.Next(Signing).Current },
        };

        Assert.Equal("waiting for node3 to store the new keys", RunCommand(offered, "key rotate"));
        Assert.Equal("changes: use the new keys", RunCommand(Without(offered, 3), "key rotate"));
        var starting = Without(offered, 3) with
        {
            LiveIncarnations = offered.LiveIncarnations.Remove(Info(3).Node).Add(new("h3:2552", 9)),
        };
        Assert.Equal("waiting for h3:2552 to store the new keys", RunCommand(starting, "key rotate"));
        var stuck = offered with { NodeInfos = [ready(1), ready(2), Info(3) with { Problem = "read-only" }] };
        Assert.StartsWith("InputOutput: node3 can't store the new keys: read-only", RunCommand(stuck, "key rotate"));
        Assert.StartsWith("Busy: the rotation is not complete", RunCommand(offered, "key retire"));
    }

    [Fact]
    public void Retiring_keys_fails_before_a_rotation() =>
        Assert.StartsWith("Invalid: there are no old keys", RunCommand(Roster(Info(1)), "key retire"));

    [Fact]
    public void A_new_format_is_enabled_only_when_all_nodes_are_running_and_support_it()
    {
        var all = Roster(Info(1, Later), Info(2, Later), Info(3, Later));

        Assert.Equal("changes: begin format 4", RunCommand(all, "upgrade finish"));
        Assert.StartsWith(
            "Busy: all nodes must be running, but a node is offline: node3",
            RunCommand(Without(all, 3), "upgrade finish")
        );
        Assert.StartsWith(
            "Busy: format 4 is not supported by node2",
            RunCommand(Roster(Info(1, Later), Info(2)), "upgrade finish")
        );
        Assert.StartsWith(
            "waiting for node1, node2, node3 to mark",
            RunCommand(all with { Format = 4 }, "upgrade finish")
        );
    }

    [Fact]
    public void An_offline_node_still_limits_the_message_level() =>
        Assert.Equal(1, Without(Roster(Info(1, Later), Info(2)), 2).MessageLevel);

    [Theory]
    [InlineData(2, "put the old package back")]
    [InlineData(6, "start the version that 'eos upgrade finish' was run with")]
    public void A_format_that_is_too_old_or_too_new_is_rejected_with_advice(int format, string cure) =>
        Assert.Contains(cure, Later.Check(format, "it")!.Text);

    [Fact]
    public void Drain_needs_force_if_another_node_is_offline_and_only_offline_nodes_can_be_forgotten()
    {
        var roster = Without(Roster(Info(1), Info(2), Info(3)), 3);

        Assert.StartsWith("Busy: node3 is away", RunCommand(roster, "node drain node1"));
        Assert.StartsWith("changes", RunCommand(roster, "node drain h1:2552", "force"));
        Assert.StartsWith("NoEntry: there is no node 'node4'", RunCommand(roster, "node drain node4"));
        Assert.StartsWith("Interrupted", RunCommand(roster, "node drain node1", RosterResponses.Continued));
        Assert.Equal("waiting for node3 to start", RunCommand(roster, "node resume node3"));
        Assert.StartsWith("Busy: node1 is running", RunCommand(roster, "node forget node1"));
        Assert.StartsWith("changes: forget node node3", RunCommand(roster, "node forget node3"));
    }

    [Fact]
    public void Draining_a_voter_needs_force_if_another_voter_is_unhealthy()
    {
        var roster = Roster(Info(1), Info(2) with { MemberTrouble = "no space" }, Info(3), Info(4)) with
        {
            Members = ["h1:2552", "h2:2552", "h3:2552"],
        };

        Assert.StartsWith("Busy: the metadata member on node2 is unhealthy", RunCommand(roster, "node drain node1"));
        Assert.StartsWith("changes", RunCommand(roster, "node drain node1", "force"));
        Assert.StartsWith("changes", RunCommand(roster, "node drain node2"));
        Assert.StartsWith("changes", RunCommand(roster, "node drain node4"));
    }

    [Theory]
    [InlineData(0, null, false)]
    [InlineData(5, null, true)]
    [InlineData(5, -60, false)]
    [InlineData(5, 3, true)]
    public void A_drain_waits_for_a_report_that_shows_no_transfer_older_than_the_drain(
        int reported,
        int? oldest,
        bool isOver
    )
    {
        _eos.AddFilesystem(1);
        var known = _eos.View.Filesystems[new FsId(1)].Report;
        var since = _eos.Now;
        var load = known.Load with { OldestTransfer = since + oldest * TimeSpan.FromSeconds(1) };
        var at = since + TimeSpan.FromSeconds(reported);
        _eos.View = _eos.View.Apply(known with { Load = load, At = at, Sequence = known.Sequence + 1 }, at);
        var info = Info(1) with { DataAddress = known.Identity.Node };
        var drains = ImmutableDictionary<string, NodeDrain>.Empty.Add(info.Address, new(since, info.DataAddress));

        var said = RunCommand(Roster(info) with { Drains = drains }, "node drain node1");

        Assert.StartsWith(isOver ? "success" : "waiting for transfers of node1", said);
    }

    [Fact]
    public void Key_rotation_is_not_supported_in_an_instance_without_a_roster() =>
        Assert.Equal(Errno.NotSupported, _eos.Refusal(head => new Administer(head, "key", "rotate", [], NoOptions)));

    private static NodeInfo Info(int n, Levels? levels = null) =>
        new(new($"h{n}:2552", n), $"node{n}", "1", levels ?? Earlier)
        {
            Format = 3,
            ClusterKeys = new("old"),
            SigningKeyId = 1,
        };

    private static RosterState Roster(params NodeInfo[] infos) =>
        new(1, [.. infos], [.. infos.Select(info => info.Node)]) { Format = 3, SigningKeys = Signing };

    private static RosterState Without(RosterState roster, int n) =>
        roster with
        {
            LiveIncarnations = roster.LiveIncarnations.Remove(Info(n).Node),
        };

    private string RunCommand(RosterState roster, string line, params string[] options)
    {
        var args = line.Split(' ');
        var flags = options.ToImmutableSortedDictionary(option => option, _ => "");
        var request = new Administer(_eos.Head(), args[0], args[1], [.. args[2..]], flags);
        var root = VirtualIdentity.Nobody("localhost", "") with { Caller = Caller.Root };
        var facts = new AdminFacts(request, root, _eos.Instance.State, _eos.View, _eos.Now, _eos.Settings);
        var verdict = AdminTable.Decide(facts);
        if (verdict is AdminVerdict.Read rows)
            verdict = rows.Decide(NoOptions);
        return Assert.IsType<AdminVerdict.Consult>(verdict).Decide(roster) switch
        {
            AdminVerdict.Amend amend => $"changes: {amend.Revision.Note}",
            AdminVerdict.No no => $"{no.Why.Why}: {no.Why.Text}",
            AdminVerdict.Tell tell => tell.Lines.FirstOrDefault() ?? tell.Records[0].Pairs[0].Value,
            var other => $"{other}",
        };
    }
}
