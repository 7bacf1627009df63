using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

/// <summary>New copies of a file that is being written, on simulated disks.</summary>
public class FillSimulation
{
    private const int Block = BlockTable.UsualBlockSize;

    /// <summary>Long enough for a returning node to sweep its disk and to resolve what it holds.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(40);

    /// <summary>What a location has done with its last committed update when its node loses power.</summary>
    public enum LastUpdate
    {
        Kept,
        PendingAtHead,
        PendingElsewhere,
    }

    public static IEnumerable<object[]> Copies =>
        from layout in (string[])["replica", "rs:2+1"]
        from cause in Enum.GetValues<CopyCause>()
        from pattern in (WritePattern[])[WritePattern.Appends, WritePattern.Overwrites]
        select new object[] { layout, cause, pattern };

    public static IEnumerable<object[]> Losses =>
        from layout in (string[])["replica", "rs:2+1"]
        from last in Enum.GetValues<LastUpdate>()
        select new object[] { layout, last, last == LastUpdate.Kept ? WritePattern.Resizes : WritePattern.Appends };

    [Theory]
    [MemberData(nameof(Copies))]
    public void A_slow_copy_finishes_beside_a_steady_writer_and_neither_stalls_it_nor_starts_over(
        string layout,
        CopyCause cause,
        WritePattern pattern
    ) => FillWorld.Run(layout, pattern, world => world.CheckCatchesUpAsync(cause, TimeSpan.FromSeconds(3)));

    [Fact]
    public void Random_copies_finish_beside_a_steady_writer_while_messages_are_delayed()
    {
        foreach (var seed in Seeds.Range(24))
            FillWorld.RunSeed((ulong)seed);
    }

    [Fact]
    public void A_new_replica_keeps_the_holes_of_the_old_data_and_of_logged_updates() =>
        FillWorld.Run("replica", WritePattern.Appends, async world =>
        {
            await world.Writer.UpdateAsync(new FileChange(7 * Block, new byte[] { 1 }));
            await world.PauseAsync(TimeSpan.FromSeconds(1));
            world.SetCopyTime(TimeSpan.FromSeconds(1));
            world.Lose(world.Servers[world.Content.Locations[0]]);
            await world.Writer.UpdateAsync(new FileChange(12 * Block, new byte[] { 2 }));
            var target = world.Servers[world.Content.ActiveFill!.Target];

            await world.RepairAsync();

            using var copy = target.Inspector.Open(world.File.Id, world.File.Open);
            var holes = copy.Record.Blocks!.Holes;
            Assert.Equal((4L, 4L), (holes.CountFrom(3), holes.CountFrom(8)));
        });

    [Theory]
    [MemberData(nameof(Losses))]
    public void The_returning_copy_and_the_log_have_every_acknowledged_byte(
        string layout,
        LastUpdate last,
        WritePattern pattern
    ) => FillWorld.Run(layout, pattern, async world =>
        {
            world.SetCopyTime(TimeSpan.FromMinutes(1));
            var absent = await LoseLocationAsync(world, last);
            await world.Writer.WriteAsync(5);
            Assert.Equal(absent.Id, Assert.Single(Assert.Single(world.Content.Fills).Stale).Fs);

            await RecoverWithoutRemainingAsync(world, absent);
        });

    [Theory]
    [MemberData(nameof(Losses))]
    public void The_logs_of_a_superseded_fill_and_of_its_successor_have_every_acknowledged_byte(
        string layout,
        LastUpdate last,
        WritePattern pattern
    ) => FillWorld.Run(layout, pattern, async world =>
        {
            world.SetCopyTime(TimeSpan.FromMinutes(1));
            var absent = await LoseLocationAsync(world, last);
            await world.Writer.WriteAsync(3);
            var first = world.Servers[world.Content.ActiveFill!.Target];
            world.Lose(first);
            await world.Writer.WriteAsync(3);
            Assert.Equal(2, world.Content.Fills.Length);

            await RecoverWithoutRemainingAsync(world, absent, first);
        });

    [Theory]
    [InlineData("replica", WritePattern.Resizes, true)]
    [InlineData("rs:2+1", WritePattern.Appends, false)]
    public void A_crash_of_the_target_at_any_disk_call_loses_no_update_when_the_remaining_disk_dies_too(
        string layout,
        WritePattern pattern,
        bool cutsPower
    ) => CrashAtEachCall(layout, pattern, cutsPower, async (world, target, arm) =>
        {
            var absent = world.Servers[world.Content.Locations[0]];
            var remaining = world.Servers[world.Content.Locations[1]];
            world.Lose(absent);
            await world.PauseAsync(TimeSpan.FromSeconds(6));
            arm();
            await world.Writer.WriteUntilAsync(IsOver, TimeSpan.FromMilliseconds(400));
            if (!target.Process.IsDead)
                return false;

            world.Check();
            world.Lose(remaining);
            world.Restart(target);
            world.Restart(absent);
            await world.PauseAsync(TimeSpan.FromSeconds(1));
            await world.RepairAsync();
            return true;

            bool IsOver() => target.Process.IsDead || world.Content.Locations.Contains(target.Id);
        });

    [Theory]
    [InlineData("replica", WritePattern.Overwrites, false)]
    [InlineData("rs:2+1", WritePattern.Resizes, true)]
    public void A_crash_of_the_target_at_any_disk_call_only_delays_a_move(
        string layout,
        WritePattern pattern,
        bool cutsPower
    ) => CrashAtEachCall(layout, pattern, cutsPower, async (world, target, arm) =>
        {
            arm();
            var moving = world.CopyAsync(CopyCause.Drain);
            var interval = TimeSpan.FromMilliseconds(400);
            await world.Writer.WriteUntilAsync(() => moving.IsCompleted || target.Process.IsDead, interval);
            var hasCrashed = target.Process.IsDead;
            if (hasCrashed)
            {
                world.Check();
                world.Restart(target);
            }

            await world.Writer.WriteUntilAsync(() => moving.IsCompleted, interval);
            await moving;
            return hasCrashed;
        });

    /// <param name="scenario">Gets the only spare node and arms its crash. Returns whether that occurred.</param>
    private static void CrashAtEachCall(
        string layout,
        WritePattern pattern,
        bool cutsPower,
        Func<FillWorld, SimNode, Action, Task<bool>> scenario
    )
    {
        var call = 0;
        for (var hasCrashed = true; hasCrashed; )
        {
            call++;
            FillWorld.Run(layout, pattern, nodes: FillWorld.StripesOf(layout) + 1, test: async world =>
            {
                var target = world.Spare;
                world.SetCopyTime(TimeSpan.FromSeconds(1));
                target.LosesPower = cutsPower;
                world.Servers.Note($"node {target.Id} will crash at call {call}");
                hasCrashed = await scenario(world, target, () => target.Process.Volume.CallsUntilCrash = call);
                target.Process.Volume.CallsUntilCrash = 0;
                await world.CheckIsWholeAsync();
            });
        }

        Assert.InRange(call, 30, int.MaxValue);
    }

    private static async Task<SimNode> LoseLocationAsync(FillWorld world, LastUpdate last)
    {
        var absent = world.Servers[world.Content.Locations[0]];
        if (last == LastUpdate.Kept)
        {
            world.Lose(absent);
            return absent;
        }

        world.Servers.Committed += LoseBeforeKeep;
        await world.Writer.WriteAsync(1);
        return absent;

        void LoseBeforeKeep(FstProtocol.CommitFile commit, Namespace.DirectoryProtocol.OpenRecord open)
        {
            world.Servers.Committed -= LoseBeforeKeep;
            absent = world.Servers[commit.Locations[last == LastUpdate.PendingAtHead ? 0 : 1]];
            world.Lose(absent);
        }
    }

    /// <summary>Loses a location for good before the fill is complete. The other nodes then return.</summary>
    private static async Task RecoverWithoutRemainingAsync(FillWorld world, params SimNode[] returning)
    {
        Assert.Equal(world.Content.Layout.Needed, world.Content.Locations.Length);
        world.Lose(world.Servers[world.Content.Locations[0]]);
        await world.PauseAsync(Recovery);
        Assert.False(world.Content.Fills.IsEmpty);

        world.SetCopyTime(TimeSpan.FromSeconds(1));
        Array.ForEach(returning, world.Restart);
        await world.PauseAsync(Recovery);
        await world.RepairAsync();
        await world.CheckIsWholeAsync();
    }
}
