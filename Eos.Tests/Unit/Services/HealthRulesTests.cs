using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Roster;
using Eos.Scheduling;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests the results of health and drain checks for given states of voters, disks and files.</summary>
public sealed class HealthRulesTests
{
    private const string Voters = "h1:1 h2:1 h3:1";

    private readonly NamespaceInMemory _eos = new();

    [Theory]
    [InlineData(1, 0, "a", 0, 0)]
    [InlineData(2, 0, "ab", 1, 1)]
    [InlineData(2, 0, "aa", 0, 1)]
    [InlineData(6, 2, "aabbcc", 1, 2)]
    [InlineData(6, 2, "aaabbc", 0, 2)]
    [InlineData(6, 2, "abcdef", 2, 2)]
    [InlineData(6, 2, "abc", 0, 0)]
    public void Fault_tolerance_assumes_that_the_nodes_with_the_most_copies_fail_first(
        int stripes,
        int parities,
        string on,
        int nodes,
        int disks
    )
    {
        var layout = new LayoutChoice(parities > 0 ? LayoutType.Raid6 : LayoutType.Replica, stripes, default, 0, "")
        {
            Parities = parities,
        }.Layout;

        Assert.Equal(new FaultTolerance(nodes, disks), FaultTolerance.Of(layout, on.Select(node => $"{node}")));
    }

    [Fact]
    public void The_status_for_callers_without_credentials_names_sections_but_no_user()
    {
        HealthProblem note = new(HealthLevel.Ok, "quota", "homes are full: ann", ""),
            warning = new(HealthLevel.Warning, "buckets", "the policy of bucket ann-diary has a Deny", "");

        Assert.Equal("OK", new LastHealth { Report = new(default, [], [note]) }.Text);
        Assert.Equal(
            "WARNING: buckets. See 'eos health'.",
            new LastHealth { Report = new(default, [], [warning, note]) }.Text
        );
    }

    [Fact]
    public void Three_healthy_voters_tolerate_one_failure() =>
        Assert.Equal(("", 1), Evaluate(Roster(Info(1) with { Voters = Voters }, Info(2), Info(3))));

    [Theory]
    [InlineData(Voters)]
    [InlineData("")]
    public void A_dead_voter_causes_a_warning_even_if_its_node_is_not_in_the_roster(string namedByLeader) =>
        Assert.Equal(
            ("voter h3:1 is missing from the metadata store", 0),
            Evaluate(Roster(Info(1) with { Voters = namedByLeader }, Info(2)))
        );

    [Theory]
    [InlineData(Voters)]
    [InlineData("h1:1 h2:1")]
    public void Two_voters_among_three_nodes_cause_a_warning(string members)
    {
        var roster = Roster(Info(1) with { Voters = "h1:1 h2:1" }, Info(2), Info(3));

        Assert.Equal(
            ("the metadata store has only two voters, and stops if either fails", 0),
            Evaluate(roster with { Members = [.. members.Split(' ')] })
        );
    }

    [Theory]
    [InlineData("112233", "......")]
    [InlineData("1222222222222", "...........ww")]
    [InlineData("123223", "...ww.")]
    [InlineData("22", "ww")]
    public void Two_voters_cause_no_warning_on_the_way_from_one_to_three(string counts, string warnings)
    {
        var growth = new VoterGrowth();

        var seen =
            from count in counts.Select(digit => digit - '0')
            let voters = string.Join(' ', Voters.Split(' ').Take(count))
            let leader = Info(1) with
            {
                Voters = voters,
                IsGroupGrowing = growth.Observe(count),
            }
            select Evaluate(Roster(NodeInfo.Parse($"{leader}")!, Info(2), Info(3))).Problems.Length > 0 ? 'w' : '.';

        Assert.Equal(warnings, string.Concat(seen));
    }

    [Fact]
    public void A_running_voter_that_the_leader_cannot_reach_causes_a_warning() =>
        Assert.Equal(
            ("voter node2 is missing from the metadata store", 0),
            Evaluate(Roster(Info(1) with { Voters = Voters, UnreachedVoters = "h2:1" }, Info(2), Info(3)))
        );

    [Fact]
    public void A_certificate_that_does_not_cover_its_node_causes_a_warning()
    {
        var info = NodeInfo.Parse($"{Info(2) with { UncoveredNames = "h2, far", Authority = "ab" }}")!;

        var problem = Assert.Single(RosterHealth.Problems(Roster(Info(1), info, Info(3)), Instant.Epoch));

        Assert.Equal("the TLS certificate of node2 does not cover h2, far", problem.Text);
        Assert.Contains("eos.http.ssl.permitted-names", problem.Advice);
    }

    [Fact]
    public void A_problem_of_a_member_is_reported_through_its_node_info()
    {
        var info = NodeInfo.Parse($"{Info(2) with { MemberTrouble = "its disk is full" }}")!;

        Assert.Equal(
            ("the metadata member on node2 is unhealthy: its disk is full", 0),
            Evaluate(Roster(Info(1), info, Info(3)))
        );
    }

    [Theory]
    [InlineData(500, 100, "health: OK")]
    [InlineData(410, 100, "WARNING: space default is nearly full")]
    [InlineData(400, 100, "FAIL: space default is full")]
    [InlineData(500, 0, "FAIL: space default is full")]
    public void A_space_is_full_when_only_its_headroom_is_free(ulong free, ulong inodes, string said)
    {
        ChangeReport(1, report => report with { Usage = new FstProtocol.FsUsage(1000, free, 400, 100, inodes, 0) });

        Assert.Contains(said, Health());
    }

    [Fact]
    public void A_two_replica_space_is_full_if_only_one_node_has_free_space()
    {
        _eos.AddFilesystem(2);
        Administer("space", "config", "default", "space.policy.layout=replica");
        ChangeReport(2, report => report with { Usage = report.Usage with { Headroom = 1000 } });

        Assert.Contains("FAIL: space default is full", Health());
    }

    [Theory]
    [InlineData("errors", true)]
    [InlineData("hung", true)]
    [InlineData("full", true)]
    [InlineData("slow", false)]
    public void Health_says_when_no_disk_can_take_over_the_updates_of_a_sick_one(string fault, bool isUnfit)
    {
        _eos.AddFilesystem(2);
        Administer("space", "config", "default", "space.policy.layout=replica");
        ChangeReport(2, report =>
            fault == "full"
                ? report with
                {
                    Usage = report.Usage with { Free = 405, Headroom = 400 },
                }
                : report with
                {
                    Health = report.Health with { Suspicion = Enum.Parse<Suspicion>(fault, true) },
                }
        );

        Assert.Equal(isUnfit, UpdateHealth.IsUnfit(_eos.View, new FsId(2)));
        Assert.Equal(isUnfit, Health().Contains("filesystem 2 is failing or full, and no other disk can take over"));
        _eos.AddFilesystem(3);
        Assert.DoesNotContain(OpenUpdate.NoTakeover, Health());
    }

    [Fact]
    public void A_node_cannot_be_stopped_if_it_has_the_last_online_copy_of_a_replicated_file()
    {
        _eos.Put("/eos/dev/plain");
        _eos.AddFilesystem(2);
        _eos.Must(h => new ChangeAttributes(h, "/eos/dev", NoOptions.Add("sys.forced.layout", "replica"), "", false));
        _eos.Put("/eos/dev/twice");
        Assert.IsType<Done>(CheckStop());

        ChangeReport(2, report => report with { Status = FstProtocol.ConfigStatus.Off });

        Assert.StartsWith("without node1, /eos/dev/twice can't be read", Assert.IsType<Refused>(CheckStop()).Text);
    }

    [Fact]
    public void A_node_cannot_be_stopped_while_a_disk_of_another_node_is_being_checked()
    {
        _eos.AddFilesystem(2);
        ChangeReport(2, report => report with { Health = report.Health with { IsComparing = true } });

        Assert.StartsWith("filesystem 2 is being checked", Assert.IsType<Refused>(CheckStop()).Text);
    }

    [Fact]
    public void An_offline_node_that_shares_its_name_with_a_running_node_is_shown_by_address()
    {
        var roster = Roster(Info(1), Info(2), Info(3));

        Assert.Equal(
            "node h4:1 is offline",
            Evaluate(roster with { NodeInfos = roster.NodeInfos.Add(Info(4) with { Name = "node1" }) }).Problems
        );
    }

    private static NodeInfo Info(int n) =>
        new(new($"h{n}:1", n), $"node{n}", "1", Levels.Current) { DataAddress = $"node{n}:8001" };

    private static RosterState Roster(params NodeInfo[] infos) =>
        new(1, [.. infos], [.. infos.Select(info => info.Node)])
        {
            Members = [.. Voters.Split(' ')],
            Gateways = [.. infos.Select(info => info.Address)],
        };

    private static (string Problems, int Nodes) Evaluate(RosterState roster) =>
        (
            string.Join("; ", MemberHealthRules.Problems(roster).Select(problem => problem.Text)),
            MemberHealthRules.NodeTolerance(roster)
        );

    private IFinal CheckStop() => _eos.Do(new StopCheckOperation(Info(1), _eos.Head(), _eos.Facts).RunAsync);

    private string Health() => string.Join('\n', Administer("health", "").Lines);

    private Report Administer(string noun, string verb, params string[] args) =>
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, noun, verb, [.. args], NoOptions)));

    private void ChangeReport(uint fs, Func<FstProtocol.FsReport, FstProtocol.FsReport> change)
    {
        var last = _eos.View.Reported[new FsId(fs)].Report;
        _eos.View = _eos.View.Apply(change(last) with { Sequence = last.Sequence + 100 }, _eos.Now);
    }
}
