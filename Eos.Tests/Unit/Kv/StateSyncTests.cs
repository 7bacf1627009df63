using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests a state whose disk temporarily fails to sync.</summary>
public sealed class StateSyncTests : IDisposable
{
    private const string KeepsEach = "keep { entries = 1, interval = 20ms }";

    private readonly TemporaryFolder _folder = new();

    private string File => _folder.Of("state.db");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(6)]
    public async Task Each_entry_is_applied_once_however_often_fsync_fails_in_a_row(int times)
    {
        const int Turns = 4;
        using var faults = new SqliteFaults(File);
        var ear = new EngineObserver();
        using (var engine = StateFiles.Engine(File, ear, KeepsEach))
        {
            var feed = new EngineFeed(engine);
            ear.Log = feed.From;
            for (var turn = 1; turn <= Turns; turn++)
            {
                faults.FailNext(times);
                await feed.Own("incr n", $"set large{turn} {new string('v', 50_000)}");
                await Eventually.True(
                    () =>
                        ear.KeptSnapshots.LastOrDefault()?.Position.Index == feed.Last
                        && ear.DiskReports.LastOrDefault() is null,
                    "the disk works again"
                );
                Assert.True(ear.DiskReports.Count >= 2 * turn, "the disk did not fail");
                Assert.Equal($"${turn}", await feed.Ask("get n"));
            }
            Assert.Null(ear.Failure);
        }
        await AssertStateAsync(n: Turns, after: 2 * Turns);
    }

    [Fact]
    public async Task Entries_applied_in_memory_during_a_disk_failure_are_replayed_from_the_log()
    {
        var ear = new EngineObserver();
        var readFrom = new List<LogIndex>();
        using (var failing = new FailingWhileApplying(File, ear))
        {
            ear.Log = from =>
            {
                readFrom.Add(from);
                return failing.Feed.From(from).Take(2); // The log returns partial results.
            };
            await failing.ApplyAsync(entries: 9);
            await Eventually.True(
                () => ear.DiskReports.LastOrDefault(new IOException()) is null,
                "the disk works again"
            );
            Assert.Equal("$9", await failing.Feed.Ask("get n"));
            Assert.NotEmpty(readFrom);
        }
        await AssertStateAsync(n: 9, after: 9);
    }

    [Fact]
    public async Task The_engine_stops_if_the_entries_that_the_state_lost_are_no_longer_in_the_log()
    {
        var ear = new EngineObserver();
        using var failing = new FailingWhileApplying(File, ear);
        await failing.ApplyAsync(entries: 5);
        await Eventually.True(() => ear.Failure is not null, "the engine has stopped");
        Assert.Contains(
            "the log no longer has the entries after it",
            Assert.IsType<StateRefused>(ear.Failure).Message,
            StringComparison.Ordinal
        );
    }

    private async Task AssertStateAsync(int n, int after)
    {
        var ear = new EngineObserver();
        using var engine = StateFiles.Engine(File, ear);
        Assert.Equal((ulong)after, engine.Opened.Position.Index.Value);
        Assert.Equal($"${n}", await new EngineFeed(engine, (ulong)after).Ask("get n"));
        var verdict = new TaskCompletionSource<StateVerdict>(TaskCreationOptions.RunContinuationsAsynchronously);
        engine.Verify(verdict.SetResult);
        Assert.Null((await verdict.Task.WaitAsync(EngineFeed.Timeout)).Trouble);
    }

    /// <summary>An engine whose first fsync blocks until more entries have been applied, and then fails.</summary>
    private sealed class FailingWhileApplying : IDisposable
    {
        private readonly ManualResetEventSlim _syncing = new();
        private readonly ManualResetEventSlim _applied = new();
        private readonly SqliteFaults _faults;
        private readonly KvEngine _engine;

        public FailingWhileApplying(string file, EngineObserver ear)
        {
            _faults = new SqliteFaults(file);
            _engine = StateFiles.Engine(file, ear, KeepsEach);
            Feed = new EngineFeed(_engine);
        }

        public EngineFeed Feed { get; }

        public async Task ApplyAsync(int entries)
        {
            _faults.FailNext(1);
            _faults.Syncing = () =>
            {
                _syncing.Set();
                _applied.Wait();
            };
            await Feed.Own("incr n");
            _syncing.Wait();
            for (var i = 1; i < entries; i++)
                await Feed.Own("incr n");
            _applied.Set();
        }

        public void Dispose()
        {
            _applied.Set();
            _engine.Dispose();
            _faults.Dispose();
        }
    }
}
