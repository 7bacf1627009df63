using System.Collections.Immutable;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests the size-based retention of log entries before a snapshot.</summary>
public sealed class LogKeepTests
{
    [Fact]
    public void Entries_before_a_snapshot_are_trimmed_once_enough_bytes_are_stored_after_it()
    {
        var keep = new LogRetention(1000);
        Store(keep, 900);
        Assert.Equal(0ul, keep.RecordSnapshot(new LogIndex(10)).Value);
        Store(keep, 999);
        Assert.Equal(0ul, keep.RecordSnapshot(new LogIndex(20)).Value);
        Store(keep, 1);
        Assert.Equal(10ul, keep.RecordSnapshot(new LogIndex(21)).Value);
        Store(keep, 5000);
        Assert.Equal(20ul, keep.RecordSnapshot(new LogIndex(30)).Value);
    }

    [Fact]
    public void A_log_below_the_size_limit_is_not_trimmed_regardless_of_the_number_of_snapshots()
    {
        var keep = new LogRetention(1000);
        for (var i = 1ul; i <= 900; i++)
        {
            Store(keep, 1);
            Assert.Equal(0ul, keep.RecordSnapshot(new LogIndex(i)).Value);
        }
    }

    private static void Store(LogRetention keep, int bytes) =>
        keep.RecordWrite(
            new Persist(
                new Term(1),
                null,
                null,
                ImmutableArray.Create(
                    new LogBatch(new Term(1), new LogIndex(1), 1, default, BatchKind.Commands, new byte[bytes], null)
                )
            )
        );
}
