using System.Net;
using Eos.Client;
using Eos.Kernel;
using Microsoft.Extensions.Time.Testing;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Runs the watchdog on a simulated clock, with scripted responses of the node and the gateway.</summary>
public sealed class DataPortWatchdogTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedSource _source = new();
    private readonly CancellationTokenSource _request = new();
    private readonly DataPortWatchdog _watchdog;

    public DataPortWatchdogTests() => _watchdog = new(_source, Timeout, _time);

    public void Dispose() => _watchdog.Dispose();

    [Fact]
    public void Requests_that_end_promptly_cost_no_probe()
    {
        for (var i = 0; i < 100; i++)
            using (Watch())
                Pass(0.5);

        Assert.Equal((0, 0), (_source.Probes, _source.Queries));
    }

    [Fact]
    public void A_node_that_responds_as_a_member_may_take_hours_whatever_a_gateway_says()
    {
        _source.IsOffline = true;
        using var wait = Watch();

        Pass(7200);

        Assert.False(_request.IsCancellationRequested);
        Assert.Equal((7200, 0), (_source.Probes, _source.Queries));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_request_ends_within_a_second_after_the_cluster_has_lost_its_node(bool stillResponds)
    {
        _source.Response = stillResponds ? NodeResponse.OutsideCluster : null;
        using var wait = Watch();
        Pass(10);
        Assert.Null(wait.Loss);

        _source.IsOffline = true;
        Pass(1);

        Assert.True(_request.IsCancellationRequested);
        Assert.Equal(Errno.Communication, wait.Loss!.Why);
    }

    [Fact]
    public void A_node_that_falls_silent_during_a_long_wait_is_noticed()
    {
        using var wait = Watch();
        Pass(100);

        _source.Response = null;
        _source.IsOffline = true;
        Pass(2);

        Assert.Equal(Errno.Communication, wait.Loss!.Why);
    }

    [Fact]
    public void A_silent_node_that_no_gateway_reports_offline_gets_the_whole_timeout()
    {
        _source.Response = null;
        using var wait = Watch();

        Pass(Timeout.TotalSeconds);
        Assert.Null(wait.Loss);
        Pass(1);

        Assert.Equal(new(Errno.TimedOut, "the node did not respond for 30 s"), wait.Loss);
    }

    [Fact]
    public void A_node_that_waits_for_a_quorum_is_not_timed_out()
    {
        _source.Response = NodeResponse.OutsideCluster;
        using var wait = Watch();

        Pass(600);

        Assert.Null(wait.Loss);
    }

    [Fact]
    public void All_requests_to_a_node_share_one_probe_and_end_together_and_others_go_on()
    {
        _source.Response = null;
        var waits = Enumerable.Range(1, 50).Select(fs => _watchdog.Watch("a", 1, new((uint)fs), new())).ToList();
        Pass(5);
        Assert.Equal(1, _source.Probes);

        using var other = _watchdog.Watch("b", 1, new(99), _request);
        _source.IsOffline = true;
        Pass(1);

        Assert.All(waits, wait => Assert.NotNull(wait.Loss));
        Assert.Null(other.Loss);
    }

    [Fact]
    public void A_node_that_has_returned_is_not_blamed_for_its_outage()
    {
        _source.Response = null;
        _source.IsOffline = true;
        using var first = _watchdog.Watch("a", 1, new(1), new());
        Pass(3);
        Assert.NotNull(first.Loss);

        _source.Response = NodeResponse.Member;
        using var second = Watch();
        Pass(60);

        Assert.Null(second.Loss);
    }

    private DataPortWatchdog.Wait Watch() => _watchdog.Watch("a", 1, new(1), _request);

    private void Pass(double seconds)
    {
        for (var left = TimeSpan.FromSeconds(seconds); left > TimeSpan.Zero; left -= DataPortWatchdog.Tick)
            _time.Advance(DataPortWatchdog.Tick);
    }

    private sealed class ScriptedSource : ILivenessSource
    {
        /// <summary>Null if a probe never completes.</summary>
        public NodeResponse? Response { get; set; } = NodeResponse.Member;

        public bool IsOffline { get; set; }

        public int Probes { get; private set; }

        public int Queries { get; private set; }

        public Task<NodeResponse> ProbeAsync(DnsEndPoint dataPort, CancellationToken cancel)
        {
            Probes++;
            return Response is { } response ? Task.FromResult(response) : new TaskCompletionSource<NodeResponse>().Task;
        }

        public Task<bool> IsOfflineAsync(FsId fs, CancellationToken cancel)
        {
            Queries++;
            return Task.FromResult(IsOffline);
        }
    }
}
