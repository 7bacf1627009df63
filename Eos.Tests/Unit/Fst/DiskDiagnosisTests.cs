using Eos.Api;
using Eos.Fst;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

public sealed class DiskDiagnosisTests
{
    private static readonly ProbeResult Quick = new(TimeSpan.FromMilliseconds(40));
    private static readonly ProbeResult Slow = new(TimeSpan.FromMilliseconds(800));
    private static readonly ProbeResult Failed = new(TimeSpan.Zero, HasFailed: true);

    private readonly DiskDiagnosis _disk = new();
    private DiskActivity _activity;
    private int _probes;

    [Fact]
    public void A_healthy_disk_is_never_probed()
    {
        Assert.Equal(Suspicion.None, Run(1000, Failed, callMs: 10));
        Assert.Equal(0, _probes);
    }

    [Fact]
    public void One_error_is_forgiven_if_the_probe_passes()
    {
        Run(1, Quick, errors: 1);
        Assert.Equal(Suspicion.None, Run(2, Quick));
        Assert.Equal(1, _probes);
    }

    [Fact]
    public void A_failing_disk_stays_suspect_without_traffic_and_recovers_by_its_probes()
    {
        Run(1, Failed, errors: 1);
        for (var second = 0; second < 1000; second++)
            Assert.Equal(Suspicion.Errors, Run(1, Failed));
        Assert.InRange(_probes, 40, 100);

        Assert.Equal(Suspicion.None, Run(30, Quick));
        Assert.Equal(Suspicion.None, Run(100, Failed));
    }

    [Fact]
    public void A_disk_that_passes_probes_but_fails_transfers_waits_longer_each_time()
    {
        foreach (var probation in (int[])[5, 10, 20, 40])
        {
            Assert.Equal(Suspicion.Errors, Run(1, Quick, errors: 3));
            Assert.Equal(Suspicion.Errors, Run(probation - 1, Quick));
            Assert.Equal(Suspicion.None, Run(10, Quick));
        }
    }

    [Fact]
    public void A_hung_disk_is_suspect_after_ten_samples_and_offline_after_five_minutes()
    {
        Assert.Equal(Suspicion.None, Run(9, null, oldestSeconds: 1000));
        Assert.Equal(Suspicion.Hung, Run(1, null, oldestSeconds: 1000));
        Assert.False(_disk.IsOffline);
        Run(290, null, oldestSeconds: 1000);
        Assert.True(_disk.IsOffline);

        Assert.Equal(Suspicion.None, Run(3, Quick));
        Assert.False(_disk.IsOffline);
    }

    [Fact]
    public void A_disk_is_slow_only_after_a_series_of_slow_probes()
    {
        Assert.Equal(Suspicion.None, Run(6, Slow, callMs: 300));
        Assert.Equal(Suspicion.Slow, Run(1, Slow));
        Assert.Equal(Slow.Time, _disk.SlowProbe);
        Assert.Equal(Suspicion.None, Run(3, Quick));
    }

    [Fact]
    public void Long_calls_make_no_suspect_while_probes_are_quick_or_the_neighbor_is_slow_too() =>
        Seeds.ForAll(200, random =>
        {
            var probe = random.Next(10) == 0 ? Quick : Slow with { NeighborTime = Slow.Time / random.Next(1, 4) };
            Assert.Equal(Suspicion.None, Run(random.Next(1, 30), probe, random.Next(3) * 400, 0, random.Next(60)));
        });

    /// <param name="probe">The result of every probe, or null if probes do not end.</param>
    private Suspicion Run(int seconds, ProbeResult? probe, int callMs = 0, uint errors = 0, int oldestSeconds = 0)
    {
        for (var i = 0; i < seconds; i++)
        {
            _activity = _activity with
            {
                Calls = _activity.Calls + 50,
                Errors = _activity.Errors + errors,
                CallTime = _activity.CallTime + TimeSpan.FromMilliseconds(50 * callMs),
                OldestCall = TimeSpan.FromSeconds(oldestSeconds),
            };
            _probes += _disk.WantsProbe ? 1 : 0;
            _disk.Add(_activity, _disk.WantsProbe ? probe : null);
        }
        return _disk.Suspicion;
    }
}
