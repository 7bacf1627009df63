using Eos.Fst;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Scheduler;

/// <summary>Tests the scheduler's choices with a simulated clock, on a disk that serves one call at a time.</summary>
public sealed class DiskQueueTests
{
    private static readonly DiskCaller Ann = DiskCaller.ForUser(1000),
        Bob = DiskCaller.ForUser(1001),
        Bookkeeping = new(IoClass.Client),
        Urgent = new(IoClass.UrgentRepair),
        Repair = new(IoClass.Repair),
        Scan = new(IoClass.Background);

    [Fact]
    public void Waiting_classes_divide_the_time_by_their_shares_whatever_their_calls_cost() =>
        Seeds.ForAll(20, random =>
        {
            var settings = new DiskSchedulerSettings(
                ClientShare: random.Next(20, 100),
                UrgentRepairShare: random.Next(20, 100),
                RepairShare: random.Next(20, 100)
            );
            Load[] loads =
            [
                .. new[] { Ann, Urgent, Repair }.Select(caller => new Load(
                    caller,
                    random.Next(4, 100),
                    random.Next(5, 50)
                )),
            ];
            Run(settings, loads);
            var all = (double)loads.Sum(load => settings.ShareOf(load.Caller.Class));
            Assert.All(loads, load => Assert.Equal(settings.ShareOf(load.Caller.Class) / all, load.Share, 0.03));
        });

    [Fact]
    public void A_repair_yields_only_to_calls_that_wait()
    {
        var repair = new Load(Repair, 2, 20);
        Run(new(), repair, new(Ann, 1, 10, PauseMs: 1000));
        Assert.InRange(repair.Share, 0.98, 1);
    }

    [Theory]
    [InlineData(20, 1, 1000)]
    [InlineData(0.5, 1, 1000)]
    [InlineData(20, 100, 0)]
    public void Background_work_gets_a_quarter_while_clients_move_data(double costMs, int clients, int pauseMs)
    {
        var scan = new Load(Scan, 3, costMs);
        Run(new(), new Load(Ann, clients, 10, pauseMs), scan);
        Assert.InRange(scan.Share, 0.2, 0.26);
    }

    [Fact]
    public void Background_work_gets_the_whole_disk_soon_after_the_last_client()
    {
        var scan = new Load(Scan, 1, 20);
        Run(new(), scan, new(Ann, 1, 10, PauseMs: 100_000), new(Bookkeeping, 1, 0.1, PauseMs: 1000));
        Assert.InRange(scan.Share, 0.92, 1);
    }

    [Theory]
    [InlineData(1000u, 1001u)]
    [InlineData(99u, 99u)]
    public void A_flood_delays_another_user_or_anonymous_client_by_two_calls(uint flooder, uint other)
    {
        var second = new Load(DiskCaller.ForUser(other, "b"), 1, 10, PauseMs: 105);
        Run(new(), new Load(DiskCaller.ForUser(flooder, "a"), 400, 10), second);
        Assert.InRange(second.Latencies.Skip(2).Max(), 10, 30);
    }

    [Fact]
    public void Busy_users_get_equal_turns_however_many_streams_they_have() => Seeds.ForAll(10, random =>
        {
            Load[] loads =
            [
                .. Enumerable
                    .Range(1, random.Next(2, 12))
                    .Select(uid => new Load(DiskCaller.ForUser((uint)uid), random.Next(3, 40), 10)),
            ];
            Run(new(), loads);
            Assert.All(loads, load => Assert.Equal(1.0 / loads.Length, load.Share, 0.02));
        });

    [Fact]
    public void Busy_users_get_turns_in_proportion_to_the_weights_of_their_priorities() => Seeds.ForAll(10, random =>
        {
            uint[] weights = random.GetItems<uint>([1, 4, 16, 32, 160], random.Next(2, 6));
            Load[] loads =
            [
                .. weights.Select(
                    (weight, uid) => new Load(DiskCaller.ForUser((uint)uid) with { Weight = weight }, 20, 10)
                ),
            ];
            Run(new(), loads);
            var all = weights.Sum(weight => (double)weight);
            Assert.All(loads, load => Assert.Equal(load.Caller.Weight / all, load.Share, 0.02));
            Assert.All(loads, load => Assert.NotEmpty(load.Latencies));
        });

    [Fact]
    public void A_user_with_the_lowest_priority_gets_the_time_that_others_leave()
    {
        var idle = new Load(Bob with { Weight = 1 }, 20, 10);
        var other = new Load(Ann, 1, 10, PauseMs: 1000);
        Run(new(), idle, other);
        Assert.InRange(idle.Share, 0.98, 1);
        Assert.InRange(other.Latencies.Skip(2).Max(), 10, 30);
    }

    [Fact]
    public void A_full_queue_refuses_the_flood_first_and_then_everybody()
    {
        var queue = new DiskQueue(new(MaxRunning: 2, MaxQueued: 10));
        while (!queue.IsFullFor(Ann, default))
            queue.StartOrAdd(new(Ann), default);
        Assert.Equal(10, queue.Count);

        for (uint uid = 1; !queue.IsFullFor(Bob, default); uid++)
            queue.StartOrAdd(new(DiskCaller.ForUser(uid)), default);
        Assert.Equal(20, queue.Count);
    }

    [Fact]
    public void A_burst_of_bookkeeping_that_takes_all_slots_is_not_a_stall()
    {
        var queue = new DiskQueue(new(MaxRunning: 2));
        while (queue.StartOrAdd(new(Bookkeeping), default)) { }

        Assert.False(queue.IsFullFor(Ann, TimeSpan.FromMilliseconds(1)));
        Assert.True(queue.IsFullFor(Ann, TimeSpan.FromSeconds(11)));
    }

    [Fact]
    public void A_disk_whose_calls_all_hang_refuses_transfers_but_still_runs_bookkeeping()
    {
        var queue = new DiskQueue(new(MaxRunning: 1));
        var hung = new DiskCall(Ann);
        var later = TimeSpan.FromSeconds(11);
        queue.StartOrAdd(hung, default);

        Assert.False(queue.IsFullFor(Bob, later / 2));
        Assert.True(queue.StartOrAdd(new(Bookkeeping), later));
        Assert.True(queue.IsFullFor(Bob, later));
        Assert.Equal(later, queue.Timing.Activity(later).OldestCall);
        Assert.Equal(TimeSpan.Zero, queue.Timing.HedgeDelay(later));
        queue.End(hung, hasFailed: false, later);
        Assert.False(queue.IsFullFor(Bob, later));
    }

    /// <summary>Runs the loads for a minute.</summary>
    private static void Run(DiskSchedulerSettings settings, params Load[] loads)
    {
        var queue = new DiskQueue(settings);
        var events = new PriorityQueue<Action, (TimeSpan, int)>();
        var (now, free, order) = (TimeSpan.Zero, TimeSpan.Zero, 0);
        var hasTimer = false;
        foreach (var load in loads.SelectMany(load => Enumerable.Repeat(load, load.Streams)))
            Submit(load);
        while (events.TryDequeue(out var next, out var at) && (now = at.Item1) < TimeSpan.FromMinutes(1))
        {
            next();
            while (queue.StartNext(now) is { } call)
                Serve(call);
            Assert.InRange(queue.Timing.Running.Count, 0, settings.MaxRunning + 1);
            if (hasTimer || queue.RemainingPause(now) is not { } pause)
                continue;
            hasTimer = true;
            At(now + pause, () => hasTimer = false);
        }

        void At(TimeSpan time, Action action) => events.Enqueue(action, (time, order++));

        void Submit(Load load)
        {
            var call = new DiskCall(load.Caller);
            if (queue.StartOrAdd(call, now))
                Serve(call);
        }

        void Serve(DiskCall call)
        {
            var load = loads.Single(one => one.Caller == call.Caller);
            free = (free > now ? free : now) + TimeSpan.FromMilliseconds(load.CostMs);
            At(free, () =>
            {
                queue.End(call, hasFailed: false, now);
                load.Latencies.Add((now - call.QueuedAt).TotalMilliseconds);
                At(now + TimeSpan.FromMilliseconds(load.PauseMs), () => Submit(load));
            });
        }
    }

    private sealed record Load(DiskCaller Caller, int Streams, double CostMs, int PauseMs = 0)
    {
        public List<double> Latencies { get; } = [];

        public double Share => Latencies.Count * CostMs / 60_000;
    }
}
