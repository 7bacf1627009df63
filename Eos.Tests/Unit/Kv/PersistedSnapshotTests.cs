using System.Text;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit.Kv;

public class PersistedSnapshotTests
{
    private readonly KvBench _kv = new();
    private readonly Fence _fence;

    public PersistedSnapshotTests()
    {
        _fence = new Fence("s", _kv.Give<LeaseGranted>(new AcquireLease("s", "a", TimeSpan.FromMinutes(1))).Token);
        _kv.Give<Claimed>(new ClaimJournal("d", _fence));
    }

    private PutSnapshot Chunk(long number, long time, int chunk, int chunks, string bytes = "x") =>
        new("d", _fence, number, time, chunk, chunks, Encoding.UTF8.GetBytes(bytes));

    private (long, long, int) Find(long max = long.MaxValue, long maxTime = long.MaxValue)
    {
        var found = _kv.Ask<SnapshotFound>(new FindSnapshot("d", 0, max, long.MinValue, maxTime));
        return (found.SequenceNr, found.Timestamp, found.Chunks);
    }

    [Theory]
    [InlineData(1, "x")]
    [InlineData(2, "")]
    public void A_search_returns_the_bytes_of_a_snapshot_with_one_chunk(int chunks, string expected)
    {
        for (var chunk = 0; chunk < chunks; chunk++)
            _kv.Give<Done>(Chunk(5, 1, chunk, chunks));

        var found = _kv.Ask<SnapshotFound>(new FindSnapshot("d", 0, 5, 0, 1) { WithBytes = true });

        Assert.Equal((chunks, expected), (found.Chunks, Encoding.UTF8.GetString(found.Bytes.Span)));
    }

    private string? Read(long number, int chunk) =>
        _kv.Ask<SnapshotBytes>(new ReadSnapshot("d", number, chunk)).Bytes is { } bytes
            ? Encoding.UTF8.GetString(bytes.Span)
            : null;

    [Fact]
    public void A_snapshot_exists_once_all_its_chunks_have_arrived_even_out_of_order_or_repeated()
    {
        _kv.Give<Done>(Chunk(5, 100, 2, 3, "c"));
        _kv.Give<Done>(Chunk(5, 100, 0, 3, "a"));
        _kv.Give<Done>(Chunk(5, 100, 0, 3, "a"));
        Assert.Equal((0, 0, 0), Find());
        Assert.Null(Read(5, 0));
        _kv.Give<Done>(Chunk(5, 100, 1, 3, ""));
        Assert.Equal((5, 100, 3), Find());
        Assert.Equal(("a", "", "c", null), (Read(5, 0), Read(5, 1), Read(5, 2), Read(5, 3)));
    }

    [Fact]
    public void The_newest_snapshot_within_the_bounds_is_found()
    {
        foreach (var (number, time) in new[] { (3L, 30L), (7, 70), (5, -50) })
            _kv.Give<Done>(Chunk(number, time, 0, 1));
        Assert.Equal((7, 70, 1), Find());
        Assert.Equal((5, -50, 1), Find(max: 6));
        Assert.Equal((3, 30, 1), Find(max: 4));
        Assert.Equal((5, -50, 1), Find(maxTime: 29));
        _kv.Give<Done>(new DropSnapshots("d", _fence, 4, 7, 0, 100));
        Assert.Equal((5, -50, 1), Find());
        _kv.Give<Done>(new DropSnapshots("d", _fence, 0, long.MaxValue, long.MinValue, long.MaxValue));
        Assert.Equal((0, 0, 0), Find());
    }

    [Fact]
    public void A_snapshot_with_the_same_number_replaces_the_older_one_only_when_complete()
    {
        _kv.Give<Done>(Chunk(5, 100, 0, 1, "old"));
        _kv.Give<Done>(Chunk(5, 200, 0, 2, "new"));
        Assert.Equal("old", Read(5, 0));
        _kv.Give<Done>(Chunk(5, 200, 1, 2));
        Assert.Equal("new", Read(5, 0));
        Assert.Equal((0, 0, 0), Find(maxTime: 199));
    }

    [Fact]
    public void An_incomplete_snapshot_is_deleted_by_the_next_snapshot()
    {
        _kv.Give<Done>(Chunk(4, 1, 0, 1));
        var rows = _kv.Store.Count;
        _kv.Give<Done>(Chunk(5, 1, 0, 3));
        _kv.Give<Done>(Chunk(5, 1, 2, 3));
        _kv.Give<Done>(Chunk(6, 1, 0, 1));
        Assert.Equal(rows + 2, _kv.Store.Count);
        Assert.Equal((4, 1, 1), Find(max: 5));
    }

    [Fact]
    public void Only_the_claim_holder_can_write_snapshots_and_invalid_chunks_are_rejected()
    {
        var other = new Fence("t", _kv.Give<LeaseGranted>(new AcquireLease("t", "a", TimeSpan.FromMinutes(1))).Token);
        Assert.Equal(Errno.Stale, _kv.Give<Refused>(Chunk(1, 1, 0, 1) with { Fence = other }).Why);
        Assert.Equal(Errno.Stale, _kv.Give<Refused>(new DropSnapshots("d", other, 0, 9, 0, 9)).Why);
        Assert.Equal(Errno.Invalid, _kv.Give<Refused>(Chunk(1, 1, 1, 1)).Why);
        Assert.Equal(Errno.Invalid, _kv.Give<Refused>(Chunk(-1, 1, 0, 1)).Why);
        _kv.Give<Done>(Chunk(1, 1, 0, 2));
        Assert.Equal(Errno.Invalid, _kv.Give<Refused>(Chunk(1, 1, 0, 3)).Why);
    }
}
