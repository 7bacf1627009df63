using System.Threading.Channels;
using Eos.Kernel;
using Eos.Raft;
using Eos.Tests.Support;
using static Eos.Tests.Support.RaftLogs;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests the Raft log on a disk where fsync fails temporarily.</summary>
public sealed class RaftLogSyncTests : IDisposable
{
    private static readonly Func<RaftLog, Task>[] Steps =
    [
        log => log.StoreAsync(Persist(1, null, null, Batch(1, 1, 3), Batch(1, 4))),
        log => log.StoreAsync(Persist(2, "b:7777", null)),
        log => log.StoreAsync(Persist(3, "b:7777", 4, Batch(3, 4), Change(3, 5, "a:7777", "b:7777"))),
        log => log.StartAfterAsync(new LogPosition(new Term(1), new LogIndex(3)), TimeSpan.FromTicks(30)),
        log =>
            Task.WhenAll(
                log.StoreAsync(Persist(3, "b:7777", null, Batch(3, 6, 100))),
                log.StoreAsync(Persist(4, null, null, Batch(4, 106, bytes: 90_000)))
            ),
    ];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(7)]
    public async Task Repeated_fsync_failures_leave_the_same_log_contents_as_a_healthy_disk(int times)
    {
        var file = _folder.Of("log.db");
        var whole = _folder.Of("whole.db");
        using var faults = new SqliteFaults(file);
        var health = Channel.CreateUnbounded<Exception?>();
        using (var log = Open(file, health: e => health.Writer.TryWrite(e)))
        using (var model = Open(whole))
        {
            foreach (var step in Steps)
            {
                await step(model);
                faults.FailNext(times);
                await step(log);
                Assert.False(Assert.IsType<SqliteFailure>(await SaidAsync()).IsDamage);
                Assert.Null(await SaidAsync());
            }
        }
        Assert.Equal(await ContentsAsync(whole), await ContentsAsync(file));

        Task<Exception?> SaidAsync() => health.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout);
    }

    private static async Task<string> ContentsAsync(string file)
    {
        using var log = Open(file, create: false);
        var c = log.Contents;
        var read = await log.ReadAsync(log.Contents.View.Base.Index.Value + 1);
        var terms = string.Join(' ', c.View.Terms.Select(t => $"{t.Term}:{t.First}"));
        var batches = string.Join(' ', read.Batches.Select(b => $"{b.Term}:{b.First}+{b.Count}/{Crc(b)}"));
        return $"{c.Term} {c.Vote} {c.View.Base} {c.View.Last} {c.LogTime} {c.Expected} {terms} "
            + $"{c.Memberships.Length} {batches}";

        static uint Crc(LogBatch batch) => Castagnoli.Compute(batch.Payload.Span);
    }
}
