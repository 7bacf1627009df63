using Eos.Raft;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftProtocol;
using static Eos.Tests.Support.Raft.OneMember;

namespace Eos.Tests.Unit.Raft;

/// <summary>Tests that a lagging follower receives older entries from the leader's log on disk.</summary>
public sealed class LogCatchUpTests
{
    [Fact]
    public void Sixteen_append_messages_are_in_flight_per_round_trip()
    {
        var leader = new OneMember();
        leader.Leads();
        var has = leader.State.Log.Last;
        var payload = new byte[leader.State.Settings.MessageBytes - 100];
        var stored = Enumerable
            .Range(0, 300)
            .SelectMany(i => leader.Do(now => new Propose(now, (ulong)i, 1, payload)).OfType<Persist>())
            .SelectMany(persist => persist.Batches)
            .ToList();
        leader.Store();
        leader.AcknowledgedBy(Second, leader.Last);

        var read = Assert.Single(leader.AcknowledgedBy(Third, has.Index).OfType<ReadLog>());
        for (var round = 0; round < 3; round++)
        {
            var batches = stored.SkipWhile(batch => batch.First < read.From).Take((int)(read.MaxBytes >> 20));
            var sent = leader.Do(now => new LogRead(now, Third, has, [.. batches])).OfType<Send>().ToList();
            Assert.Equal(16, sent.Count);
            var reads = new List<ReadLog>();
            foreach (var append in sent.Select(send => Assert.IsType<Append>(send.Message)))
            {
                Assert.Equal(has, append.Previous);
                has = append.Batches[^1].Position;
                reads.AddRange(leader.AcknowledgedBy(Third, has.Index).OfType<ReadLog>());
            }
            read = Assert.Single(reads);
            Assert.Equal(has.Index.Next, read.From);
        }
    }
}
