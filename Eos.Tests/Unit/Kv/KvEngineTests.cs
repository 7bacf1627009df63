using System.Collections.Concurrent;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Tests.Support;
using static Eos.Kv.KvProtocol;

namespace Eos.Tests.Unit.Kv;

public sealed class KvEngineTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly EngineObserver _ear = new();
    private readonly KvEngine _engine;
    private readonly EngineFeed _feed;

    public KvEngineTests() => (_engine, _feed) = Make("state.db", _ear);

    public void Dispose()
    {
        _engine.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Local_and_remote_entries_are_applied_in_order_and_local_ones_are_answered()
    {
        _feed.Marker();
        _feed.Foreign("set a 1", "incr a");
        var fates = await _feed.Own("incr a", "get a", "hset h f v");
        Assert.All(fates, f => Assert.Equal(KvFateKind.Done, f.Kind));
        Assert.Equal(
            [":3", "$3", ":1"],
            fates.Select(f => ((KvProtocol.Outcome)f.Outcome!).Replies.Single().ToString())
        );
        Assert.Equal("$3", await _feed.Ask("get a"));
        await _ear.Reaches(_feed.Last.Value);
    }

    [Fact]
    public async Task A_read_waits_until_the_required_log_index_is_applied()
    {
        var early = _feed.Ask("get a", new LogIndex(2));
        Assert.Equal("nil", await _feed.Ask("get a", LogIndex.None));
        Assert.False(early.IsCompleted);
        _feed.Foreign("set a 1");
        _feed.Foreign("set a 2");
        Assert.Equal("$2", await early);
    }

    [Fact]
    public async Task A_read_that_may_be_stale_is_not_answered()
    {
        var reading = new KvReading(new UserReads([KvBench.RequestOf("get a")]), _ => Assert.Fail("answered"));
        var stale = new TaskCompletionSource<IReadOnlyList<IReading>>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        _engine.Read(LogIndex.None, TimeSpan.Zero, [reading], () => false, stale.SetResult);
        Assert.Same(reading, Assert.Single(await stale.Task.WaitAsync(EngineFeed.Timeout)));
    }

    [Fact]
    public async Task Members_with_the_same_log_have_the_same_digests_at_the_same_entries()
    {
        var ear = new EngineObserver();
        var (engine, feed) = Make("other.db", ear);
        using var second = engine;
        foreach (var f in new[] { _feed, feed })
        {
            f.Marker();
            for (var i = 0; i < 20; i++)
                f.Foreign($"set k{i} {i}", $"hset h f{i} {i}");
        }
        await _ear.Reaches(41);
        await ear.Reaches(41);
        Assert.NotNull(_engine.DigestAt(new LogIndex(40)));
        Assert.Equal(_engine.DigestAt(new LogIndex(40)), engine.DigestAt(new LogIndex(40)));
        Assert.NotEqual(_engine.DigestAt(new LogIndex(30)), _engine.DigestAt(new LogIndex(40)));
        Assert.Null(_engine.DigestAt(new LogIndex(41)));
    }

    [Fact]
    public async Task A_gap_in_the_log_stops_the_member()
    {
        _engine.Apply(
            new LogBatch(new Term(1), new LogIndex(2), 1, TimeSpan.Zero, BatchKind.Marker, default, null),
            null
        );
        await Eventually.Is(
            () => Task.FromResult(_ear.Failure),
            e => e is InvalidOperationException,
            "the engine failed"
        );
    }

    [Fact]
    public async Task A_reopened_engine_continues_after_the_last_batch_with_the_same_membership()
    {
        _feed.Foreign("set a 1", "lease-acquire l me 100000");
        var members = StateFiles.Founders with { Epoch = 7 };
        _feed.Members(members);
        _feed.Marker();
        await _ear.Reaches(4);
        _engine.Dispose();
        var (engine, _) = Make("state.db", new EngineObserver());
        using var second = engine;
        Assert.Equal(new LogPosition(new Term(1), new LogIndex(4)), engine.Opened.Position);
        Assert.Equal(EngineFeed.Time(new LogIndex(4)), engine.Opened.LogTime);
        Assert.Equal(RaftWire.Members.Encode(members), RaftWire.Members.Encode(engine.Opened.Membership));
        var feed = new EngineFeed(engine, after: 4);
        Assert.Equal("$1", await feed.Ask("get a"));
        Assert.Equal(
            [":2"],
            (await feed.Own("incr a")).Select(f => ((KvProtocol.Outcome)f.Outcome!).Replies.Single().ToString())
        );
    }

    [Fact]
    public async Task The_engine_periodically_reports_the_end_of_a_batch_as_persisted()
    {
        var ear = new EngineObserver();
        using var engine = StateFiles.Engine(_folder.Of("kept.db"), ear, "keep.interval = 10ms");
        var feed = new EngineFeed(engine);
        feed.Foreign("set a 1", "set b 2");
        var kept = await Eventually.Is(
            () => Task.FromResult(ear.KeptSnapshots.LastOrDefault()),
            k => k?.Position.Index.Value == 2,
            "the batch is kept"
        );
        Assert.Equal(new Term(1), kept!.Position.Term);
    }

    /// <summary>Nodes depend on their leases, so a slow or temporarily locked file must not delay them.</summary>
    [Fact]
    public async Task While_the_state_file_lags_entries_are_applied_and_leases_are_answered_before_writes()
    {
        var ear = new EngineObserver();
        using var engine = StateFiles.Engine(_folder.Of("slow.db"), ear, "behind-size = 64 KiB");
        using var other = SqliteFile.Open(_folder.Of("slow.db"), create: false, TimeSpan.FromSeconds(5));
        other.Run("BEGIN IMMEDIATE"); // This blocks all other writers of the file.
        var feed = new EngineFeed(engine);
        for (var i = 0; i < 100; i++)
            feed.Own(new KvSubmission(KvBench.Together($"set key{i} {new string('v', 1000)}"), _ => { }));
        await ear.Reaches(100);

        var order = new ConcurrentQueue<string>();
        var written = Answer("write");
        var granted = Answer("lease");
        var lease = new SystemProtocol.Once(
            new OpId(Guid.NewGuid(), 1),
            0,
            new SystemProtocol.AcquireLease("node-session/a", "a", TimeSpan.FromSeconds(3))
        );
        feed.Own(new KvSubmission(KvBench.Together("set a 1"), written), new KvSubmission(lease, granted));
        await Eventually.True(() => order.Count == 2, "both are answered");
        Assert.Equal(["lease", "write"], order);

        other.Run("COMMIT");
        Assert.Equal("$1", await feed.Ask("get a"));
        Assert.Null(ear.Failure);

        Action<KvFate> Answer(string name) =>
            fate =>
            {
                Assert.Equal(KvFateKind.Done, fate.Kind);
                order.Enqueue(name);
            };
    }

    private (KvEngine, EngineFeed) Make(string file, EngineObserver ear)
    {
        var engine = StateFiles.Engine(_folder.Of(file), ear);
        return (engine, new EngineFeed(engine));
    }
}
