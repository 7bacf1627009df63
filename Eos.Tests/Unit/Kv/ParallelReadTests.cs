using System.Collections.Immutable;
using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit.Kv;

/// <summary>Tests the queries that run beside the thread that applies the log.</summary>
public sealed class ParallelReadTests : IDisposable
{
    private static readonly ReadConfiguration Everything = new("", null);

    private readonly TemporaryFolder _folder = new();
    private readonly EngineObserver _ear = new();
    private readonly ManualResetEventSlim _released = new();
    private readonly KvEngine _engine;
    private readonly EngineFeed _feed;

    public ParallelReadTests()
    {
        _engine = StateFiles.Engine(_folder.Of("state.db"), _ear);
        _feed = new EngineFeed(_engine);
    }

    public void Dispose()
    {
        _released.Set();
        _engine.Dispose();
        _released.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Slow_reads_run_in_parallel_and_delay_neither_entries_nor_reads_of_leases()
    {
        var slow = await OccupyReadersAsync();

        Apply(new AcquireLease("node-session/a", "a", TimeSpan.FromSeconds(3)));

        Assert.Single(Assert.IsType<Leases>(await AskAsync(new LookAtLeases(""))).Rows);
        Assert.DoesNotContain(slow, read => read.IsCompleted);
    }

    [Fact]
    public async Task A_read_that_is_queued_while_the_file_is_replaced_is_answered_from_the_new_file()
    {
        Set("1");
        await OccupyReadersAsync();
        var queued = AskAsync(Everything);
        await AskAsync(new LookAtLeases("")); // The earlier query has now reached the readers' queue.

        var compacted = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _engine.Compact(compacted.SetResult);
        Assert.Null(await compacted.Task.WaitAsync(EngineFeed.Timeout));
        _released.Set();

        Assert.Equal("1", Assert.IsType<ConfigurationRead>(await queued).Values!["a"]);
    }

    [Fact]
    public async Task During_flushes_each_read_sees_whole_entries_and_all_that_preceded_it()
    {
        List<Task<IAnswer>> reads = [];
        for (var version = 1; version <= 500; version++)
        {
            Set($"{version}");
            reads.Add(AskAsync(Everything));
            if (version % 10 == 0)
                await reads[^1];
        }

        foreach (var (index, answer) in (await Task.WhenAll(reads)).Index())
        {
            var read = Assert.IsType<ConfigurationRead>(answer);
            Assert.True(read.Version > (ulong)index);
            Assert.Equal([$"{read.Version}", $"{read.Version}"], read.Values!.Values);
        }
    }

    [Fact]
    public async Task A_read_that_ends_after_the_leadership_is_not_answered()
    {
        var reading = new KvReading(Everything, _ => Assert.Fail("answered"));
        var stale = new TaskCompletionSource<IReadOnlyList<IReading>>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        _engine.Read(LogIndex.None, TimeSpan.Zero, [reading], () => false, stale.SetResult);

        Assert.Same(reading, Assert.Single(await stale.Task.WaitAsync(EngineFeed.Timeout)));
    }

    /// <summary>Blocks every reading thread until <see cref="_released"/> is set.</summary>
    private async Task<List<Task<IAnswer>>> OccupyReadersAsync()
    {
        var blocked = 0;
        var reads = Enumerable.Range(0, StateViews.MaxReaders).Select(_ => AskAsync(Everything, Block)).ToList();
        await Eventually.True(() => Volatile.Read(ref blocked) == StateViews.MaxReaders, "all readers are busy");
        return reads;

        bool Block()
        {
            Interlocked.Increment(ref blocked);
            _released.Wait();
            return true;
        }
    }

    private void Set(string value) =>
        Apply(
            new SetConfiguration(
                null,
                ImmutableSortedDictionary<string, string?>.Empty.Add("a", value).Add("b", value),
                null
            )
        );

    private void Apply(IEntry entry) => _feed.Own(new KvSubmission(entry, _ => { }));

    private Task<IAnswer> AskAsync(IQuestion question, Func<bool>? isCurrent = null)
    {
        var answer = new TaskCompletionSource<IAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = new KvReading(question, fate => answer.SetResult((IAnswer)fate.Outcome!));
        _engine.Read(_feed.Last, TimeSpan.Zero, [reading], isCurrent ?? (() => true), _ => { });
        return answer.Task.WaitAsync(EngineFeed.Timeout);
    }
}
