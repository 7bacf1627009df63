using Akka.Actor;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Namespace.IdProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Checks that each block of ids is allocated only once.</summary>
public sealed class IdAllocatorTests() : ActorTest(FusedDisk.Config)
{
    [Fact]
    public async Task A_retried_request_gets_the_same_block_and_no_id_is_allocated_twice()
    {
        var disk = new FusedDisk(new Random(1));
        disk.In(Sys);
        var ops = OpSource.Fresh();
        var given = new HashSet<ulong>();
        for (var life = 0; life < 3; life++)
        {
            var answers = new Collector(Sys);
            var allocator = Sys.ActorOf(IdAllocator.Props());
            for (var i = 0; i < 5; i++)
            {
                var question = new TakeBlock(Counter.File, 10, ops.Next());
                allocator.Tell(question, answers.Ref);
                allocator.Tell(question, answers.Ref);
                var block = await answers.Next<BlockTaken>();
                Assert.Equal(block, await answers.Next<BlockTaken>());
                for (var number = block.First; number < block.First + block.Count; number++)
                    Assert.True(given.Add(number), $"{number} was given twice");
            }
            await allocator.GracefulStop(TimeSpan.FromSeconds(60), PoisonPill.Instance);
        }
        Assert.Equal(150ul, given.Max());
    }

    /// <summary>Files are created faster than blocks arrive; the parameter is the creates per round trip.</summary>
    [Theory]
    [InlineData(14)]
    [InlineData(700)]
    [InlineData(5_000)]
    public void At_most_one_and_a_half_blocks_of_ids_are_allocated_beyond_those_used(int createsPerAnswer)
    {
        const uint block = 1_000;
        const int creates = 20_000;
        var stock = new NumberStock(block);
        var ops = OpSource.Fresh();
        var first = 1ul;
        var asked = new Queue<(int Due, OpId Op)>();
        var used = new HashSet<ulong>();
        for (var now = 0; used.Count < creates && now < 1_000_000; now++)
        {
            if ((now % 3 == 0 ? stock.AskAgain(ops) : stock.Ask(ops)) is { } op)
                asked.Enqueue((now + createsPerAnswer, op));
            while (asked.TryPeek(out var next) && next.Due <= now)
            {
                asked.Dequeue();
                stock.Add(Answer(next.Op));
            }
            if (stock.TakeNext() is { } number)
                Assert.True(used.Add(number), $"{number} was given twice");
        }
        Assert.Equal(creates, used.Count);
        Assert.InRange(first, (ulong)creates, creates + (block * 3 / 2) + 1);

        BlockTaken Answer(OpId op)
        {
            if (_given.TryGetValue(op, out var earlier))
                return earlier;
            var taken = new BlockTaken(Counter.File, first, block, op);
            first += block;
            return _given[op] = taken;
        }
    }

    private readonly Dictionary<OpId, BlockTaken> _given = [];
}
