using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Tests.Unit;

public class TrafficTests
{
    private const double Mega = 1e6;
    private static readonly Instant Start = new(1_800_000_000_000_000_000);
    private static readonly TrafficKey Batch = new(TrafficKey.App, "batch");
    private static readonly Flow Reads = new(Batch, IsWrite: false);

    [Theory]
    [InlineData(30, 1, 1, 1, 1)]
    [InlineData(100, 0, 1, 1, 1)]
    [InlineData(1000, 0, 0, 1, 1)]
    [InlineData(10_000, 0, 0, 0, 1)]
    [InlineData(100_000, 0, 0, 0, 0)]
    public void Counts_expire_from_the_time_windows_but_stay_in_the_total(int age, params int[] inWindows)
    {
        var ledger = new IoLedger();
        ledger.Add([Batch], Read(1), Start);

        var now = Start + TimeSpan.FromSeconds(age);
        Assert.Equal(
            inWindows,
            TrafficProtocol.Windows.Select(seconds =>
                (int)ledger.Sum(Batch.Kind, now, seconds).GetValueOrDefault(Batch.Name).Of(IoCounter.BytesRead)
            )
        );
        Assert.Equal(1, ledger.Totals[Batch].Of(IoCounter.BytesRead));
    }

    [Fact]
    public void The_number_of_tracked_application_names_is_limited()
    {
        var ledger = new IoLedger();
        for (var i = 0; i < 30_000; i++)
            ledger.Add([Batch with { Name = $"{i}" }], Read(1), Start);

        Assert.InRange(ledger.Totals.Count, 1, 20_001);
        Assert.Equal(30_000, ledger.Totals.Values.Sum(counts => counts.Of(IoCounter.BytesRead)));
    }

    [Fact]
    public async Task An_IO_report_includes_calls_and_seeks_and_escapes_the_path()
    {
        var meter = new TrafficMeter(SystemClock.Instance);
        using var account = meter.Begin(Facts("/eos/a&ruid=0\n%b"), hearsCalls: false);
        foreach (var (at, bytes) in new[] { (0, 10), (10, 30), (1 << 20, 20), ((1 << 20) - 80, 20) })
            await account.MovedAsync(isWrite: false, at, bytes, 0, default);

        var pairs = account.ReportAt(Start).Line("n:1").Split('&').Select(p => p.Split('=', 2));
        var report = pairs.ToDictionary(pair => pair[0], pair => pair[1]);
        Assert.Equal(
            "/eos/a%26ruid=0%0A%25b 7 4 80 10 30 7.07 1 1 1 0 100",
            string.Join(
                ' ',
                "path ruid nrc rb rb_min rb_max rb_sigma nfwds nbwds nxlfwds nxlbwds sbwdb"
                    .Split(' ')
                    .Select(k => report[k])
            )
        );
    }

    [Theory]
    [InlineData("lx1.cern.ch", "cern.ch")]
    [InlineData("localhost", "localhost")]
    [InlineData("::1", "localhost")]
    [InlineData("192.0.2.77", "192.0.2.0/24")]
    [InlineData("2001:db8:1:2:3::4", "2001:db8:1:2::/64")]
    public void The_client_domain_is_the_DNS_domain_of_a_name_or_the_network_of_an_address(
        string host,
        string domain
    ) => Assert.Equal(domain, new TransferClient("", host, "", "").Domain);

    [Fact]
    public void Nodes_share_a_rate_limit_in_proportion_to_their_transfers()
    {
        var policies = Policies(ShapingPolicy.None with { ReadLimit = (ulong)(8 * Mega) });

        Assert.Equal(
            6 * Mega,
            ShapingRules.Plan(policies, Loads((Reads, new(3, 1, 0))), _ => 1, ShapingPlan.None, Default).Rates[Reads]
        );
        Assert.Equal(
            2 * Mega,
            ShapingRules.Plan(policies, Loads((Reads, new(1, 1, 0))), _ => 3, ShapingPlan.None, Default).Rates[Reads]
        );
        Assert.Equal([Reads], ShapingRules.Plan(policies, Loads(), _ => 0, ShapingPlan.None, Default).Rates.Keys);
    }

    /// <summary>Models a 100 MB/s disk that serves its waiting transfers round-robin.</summary>
    [Theory]
    [InlineData(1000, 60)]
    [InlineData(5, 5)]
    public void Other_traffic_is_throttled_only_as_far_as_a_reservation_is_used(double wanted, double expected)
    {
        var policies = Policies(ShapingPolicy.None with { ReadReserve = (ulong)(60 * Mega) });
        var others = Flow.Unreserved(isWrite: false);
        var plan = ShapingPlan.None;
        var rates = new List<(double Reserved, double Others)>();
        for (var second = 0; second < 120; second++)
        {
            var ofOthers = Math.Min(90, plan.Rates.GetValueOrDefault(others, double.MaxValue) / Mega);
            var reserved = Math.Min(wanted, 100 - ofOthers);
            rates.Add((reserved, ofOthers));
            var loads = Loads(
                (Reads, new(1, reserved * Mega, reserved / (100 - ofOthers))),
                (others, new(9, ofOthers * Mega, 9))
            );
            loads[Reads] = loads[Reads] with { Busy = reserved < wanted ? 1 : 0.1 };
            plan = ShapingRules.Plan(policies, loads, _ => 0, plan, Default);
        }

        Assert.InRange(rates.Skip(10).Average(rate => rate.Reserved), expected, expected * 1.15);
        Assert.InRange(rates.Skip(10).Average(rate => rate.Others), Math.Min(90, 100 - expected) * 0.75, 100);
        Assert.Empty(ShapingRules.Plan(policies, Loads((others, new(9, 30 * Mega, 9))), _ => 0, plan, Default).Rates);
    }

    [Theory]
    [InlineData("shaping.limits", "on", true, 7)]
    [InlineData("shaping.limits", "off", false, 7)]
    [InlineData("shaping.reservations", "off", true, 0)]
    [InlineData("shaping.controller-min-limit", "9000000", true, 9)]
    [InlineData("shaping.io-pressure-threshold", "0.9", true, 0)]
    public void The_shaping_settings_determine_which_flows_are_throttled(
        string key,
        string value,
        bool isLimited,
        int ofOthers
    )
    {
        var policy = ShapingPolicy.None with { ReadLimit = 90_000_000, ReadReserve = 60_000_000 };
        var configuration = new IoConfiguration(
            ImmutableSortedDictionary<string, string>
                .Empty.Add(IoConfiguration.Shaping, "on")
                .Add(IoConfiguration.KeyOf(Batch), policy.Write())
                .Add(key, value)
        );
        var others = Flow.Unreserved(isWrite: false);
        var loads = Loads((Reads, new(1, 1e6, 0.8)), (others, new(9, 10e6, 9)));

        var plan = ShapingRules.Plan(
            configuration.EffectivePolicies,
            loads,
            _ => 0,
            ShapingPlan.None,
            configuration.Thresholds
        );

        Assert.Equal(isLimited, plan.Rates.ContainsKey(Reads));
        Assert.Equal(ofOthers * 1e6, plan.Rates.GetValueOrDefault(others), tolerance: 1);
    }

    [Fact]
    public void A_rate_limit_debt_survives_a_new_plan_and_delays_only_its_own_flow()
    {
        var shaper = new Shaper(TimeProvider.System);
        var plan = new ShapingPlan(ImmutableDictionary<Flow, double>.Empty.Add(Reads, Mega), []);
        shaper.ApplyPlan(plan);
        shaper.Take(Facts("/f"), isWrite: false, 15_000_000);
        shaper.ApplyPlan(plan);

        Assert.InRange(shaper.Take(Facts("/f"), isWrite: false, 1).TotalSeconds, 5, 15);
        Assert.Equal(TimeSpan.Zero, shaper.Take(Facts("/f"), isWrite: true, 15_000_000));
    }

    private static ThrottleThresholds Default =>
        new IoConfiguration(ImmutableSortedDictionary<string, string>.Empty).Thresholds;

    private static TransferContext Facts(string path) =>
        new(
            new TransferClient("u", "h", "unix", Batch.Name),
            7,
            8,
            path,
            new FileId(1),
            new FsId(1),
            default,
            0,
            false
        );

    private static ImmutableDictionary<TrafficKey, ShapingPolicy> Policies(ShapingPolicy policy) =>
        ImmutableDictionary<TrafficKey, ShapingPolicy>.Empty.Add(Batch, policy);

    private static Dictionary<Flow, FlowLoad> Loads(params (Flow Flow, FlowLoad Load)[] loads) => loads.ToDictionary();

    private static IoCounts Read(long bytes)
    {
        var counts = new IoCounts();
        counts.Add(IoCounter.BytesRead, bytes);
        return counts;
    }
}
