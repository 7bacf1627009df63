using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests killing a process while it applies log entries to a state file.</summary>
public sealed class StateProcessTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task After_kill_9_each_entry_has_been_applied_exactly_once()
    {
        var reached = 0ul;
        for (var life = 0; life < 4; life++)
        {
            if (life > 1)
                StateFiles.MakeOld(_folder.Of("state.db")); // The file is converted while entries are applied.
            await using var feeder = NodeProcess.StartSelf("feeder", "state", _folder.Of("state.db"));
            for (var i = 0; i < 5; i++)
                reached = ulong.Parse(
                    (await feeder.WaitForLine(l => l.StartsWith("AT ", StringComparison.Ordinal), Timeout, "applying"))[
                        3..
                    ]
                );
            await feeder.Kill();
        }
        await AssertAppliedOnceAsync(_folder.Of("state.db"), atLeast: Math.Max(1001, reached) - 1000);
    }

    [ThinDiskFact]
    public async Task Entries_reported_as_durable_survive_on_a_disk_that_was_temporarily_full()
    {
        using var disk = new ThinDisk(40);
        var file = Path.Combine(disk.Path, "state.db");
        await using var feeder = NodeProcess.StartSelf("feeder", "state", file);
        for (var turn = 0; turn < 3; turn++)
        {
            await Hears("KEPT ");
            disk.FillBackingStore();
            await Hears("DISK ");
            disk.FreeBackingStore();
            await Hears("DISK works");
        }
        var said = feeder.OutputLines.Count;
        await Eventually.True(
            () => feeder.OutputLines.Skip(said).Count(line => line.StartsWith("KEPT ", StringComparison.Ordinal)) > 5,
            "it goes on"
        );
        await feeder.Kill();
        Assert.DoesNotContain(feeder.OutputLines, line => line.StartsWith("FAILED", StringComparison.Ordinal));
        disk.Remount();
        await AssertAppliedOnceAsync(
            file,
            atLeast: ulong.Parse(
                feeder.OutputLines.Last(line => line.StartsWith("KEPT ", StringComparison.Ordinal))[5..]
            )
        );

        Task Hears(string arg) =>
            feeder.WaitForLine(line => line.StartsWith(arg, StringComparison.Ordinal), Timeout, arg);
    }

    /// <summary>Asserts that the state matches a prefix of the feeder's log, also after further entries.</summary>
    private static async Task AssertAppliedOnceAsync(string file, ulong atLeast)
    {
        var ear = new EngineObserver();
        using var engine = StateFiles.Engine(file, ear);
        var opened = engine.Opened.Position.Index;
        Assert.True(opened.Value >= atLeast, $"the file says {opened} instead of {atLeast}");
        var end = new LogIndex((opened.Value / 10 + 5) * 10);
        for (var index = opened.Next; index <= end; index = index.Next)
            engine.Apply(StateFeeder.Batch(index), null);
        var model = new KvMachine(new MemoryStore());
        for (var index = 1ul; index <= end.Value; index++)
            model.Apply(new LogIndex(index), EngineFeed.Time(new LogIndex(index)), StateFeeder.Entry(index));
        await ear.Reaches(end.Value);
        Assert.Equal(model.Mark.Digest.ToString(), engine.DigestAt(end));
        var verdict = new TaskCompletionSource<StateVerdict>(TaskCreationOptions.RunContinuationsAsynchronously);
        engine.Verify(verdict.SetResult);
        Assert.Null((await verdict.Task.WaitAsync(Timeout)).Trouble);
    }
}
