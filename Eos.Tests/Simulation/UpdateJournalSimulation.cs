using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using static Eos.Tests.Support.UpdatedReplica;

namespace Eos.Tests.Simulation;

/// <summary>Interrupts each kind of update at each of its disk calls. The committed version must survive.</summary>
public class UpdateJournalSimulation
{
    private const int Size = 10_000;

    private static readonly Dictionary<string, Action<UpdatedReplica>> Scenarios = new()
    {
        ["appends"] = replica =>
        {
            replica.Update(Write(Size, 5000));
            replica.Update(Write(Size + 5000, 40));
        },
        ["overwrites"] = replica =>
        {
            replica.Update(Write(100, 5000));
            replica.Update(Write(4096, 4096));
            replica.Update(Write(0, 10));
        },
        ["all slots, a pause, and a last update"] = replica =>
        {
            for (var write = 0; write < 4; write++)
                replica.Update(Write(Size - 50 + (write * 3000), 3100));
            replica.Idle();
            replica.Update(Write(20, 30));
            replica.IsInSeries = false;
            replica.Update(Write(0, 30), Write(Size + 20_000, 5000));
        },
        ["merge, rival and repair beside a writer"] = replica =>
        {
            replica.Update(Write(Size - 100, 5000));
            using (var writer = replica.Begin())
            {
                writer.Apply(Write(Size, 6000));
                replica.Idle();
                replica.Commit(writer.Complete());
            }
            using var loser = replica.Begin();
            replica.Repair();
            replica.Update(Write(100, 100));
        },
        ["header and append"] = replica => replica.Update(Write(Size, 9000), Write(0, 100)),
        ["cut and regrow"] = replica => replica.Update(Write(Size, 100), Resize(3000), Write(15_000, 100)),
        ["aborted tails"] = replica =>
        {
            using (var aborted = replica.Begin())
                aborted.Apply(Write(Size, 5000));
            replica.Disk.Discard(Id, replica.Prepare(Write(Size, 6000)).Open);
            replica.Update(Write(Size + 9000, 10));
        },
        ["two appenders"] = replica =>
        {
            using var loser = replica.Begin();
            loser.Apply(Write(Size, 9000));
            replica.Update(Write(Size, 5000));
        },
        ["repair while writing"] = replica =>
        {
            using var writer = replica.Begin();
            writer.Apply(Write(Size - 100, 5000));
            replica.Repair();
            replica.Commit(writer.Complete());
        },
        ["repair while committing"] = replica =>
        {
            var old = replica.Committed;
            using var copy = replica.Disk.BeginAnew(Id, old.Open, 0, ChecksumType.Adler32);
            copy.Write(old.Bytes, 0);
            copy.Complete(old.Record);
            replica.Committed = replica.Prepare(Write(Size - 100, 5000));
            replica.Disk.Keep(Id, old.Open);
            replica.Commit(replica.Committed);
        },
    };

    private static readonly FileChange[] Scattered = [.. Enumerable.Range(0, 500).Select(i => Write(i * 20, 1))];

    /// <summary>Each scenario, with updates that are merged at once and with a series.</summary>
    public static IEnumerable<object[]> Names =>
        from name in Scenarios.Keys
        from isInSeries in (bool[])[false, true]
        select (object[])[name, isInSeries];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_crash_or_power_cut_at_any_step_leaves_the_committed_version(string name, bool isInSeries) =>
        CrashAtEachStep(replica => replica.IsInSeries = isInSeries, Scenarios[name]);

    [Fact]
    public void A_crash_while_the_journal_is_compacted_leaves_the_committed_version() =>
        CrashAtEachStep(
            replica => replica.Committed = replica.Prepare(Scattered),
            replica =>
            {
                replica.Volume.CallsUntilCrash += 2 * Scattered.Length; // Skips copying the patches.
                replica.Commit(replica.Committed);
                using var record = RecordFile.Open(replica.Volume, replica.Disk.Paths.RecordPath(Id));
                Assert.Null(record!.Journal!.Kept);
            }
        );

    [Theory]
    [MemberData(nameof(Names))]
    public void Failing_calls_and_a_full_disk_leave_the_committed_version(string name, bool isInSeries)
    {
        var failures = 0;
        for (var seed = 0; seed < 60; seed++)
        {
            var replica = new UpdatedReplica((ulong)seed, Size) { IsInSeries = isInSeries };
            if (seed < 20)
                replica.Device.LimitFreeSpace((seed / 10 * Block) + (seed % 10 * SimInode.PageSize));
            else
                replica.Device.FailureProbability = 0.015;
            failures += TryRun(replica, Scenarios[name]) ? 0 : 1;

            replica.Device.FailureProbability = 0;
            replica.Verify(replica.Committed);
            replica.Device.LimitFreeSpace(null);
            Recover(replica, sweeps: seed % 2 == 0);
        }
        Assert.InRange(failures, 20, 60);
    }

    private static void CrashAtEachStep(Action<UpdatedReplica> prepare, Action<UpdatedReplica> scenario)
    {
        for (var run = 0; ; run++)
        {
            var replica = new UpdatedReplica((ulong)run, Size);
            prepare(replica);
            replica.Volume.CallsUntilCrash = 1 + (run / 4);
            var hasSucceeded = TryRun(replica, scenario);
            if (!replica.Volume.IsDead)
            {
                Assert.True(hasSucceeded);
                replica.Restart(cutsPower: true);
                replica.Verify(replica.Committed);
                return;
            }

            replica.Restart(cutsPower: run % 2 == 0);
            var failure = Record.Exception(() => Recover(replica, sweeps: run % 4 < 2));
            Assert.True(failure is null, $"run {run}: {failure}");
        }
    }

    /// <summary>Continues with a gap, which would reveal an aborted tail, and then cuts the power.</summary>
    private static void Recover(UpdatedReplica replica, bool sweeps)
    {
        replica.Verify(replica.Committed);
        if (sweeps)
        {
            replica.Sweep();
            replica.VerifySettled();
        }

        replica.Commit(replica.Committed);
        replica.Update(Write(replica.Committed.Bytes.Length + 5000, 7), Write(1, 7));
        replica.Restart(cutsPower: true);
        replica.Verify(replica.Committed);
        replica.Sweep();
        replica.VerifySettled();
    }

    private static bool TryRun(UpdatedReplica replica, Action<UpdatedReplica> scenario)
    {
        try
        {
            scenario(replica);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
