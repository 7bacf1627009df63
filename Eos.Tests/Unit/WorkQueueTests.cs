using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

/// <summary>Work is never left behind, however few threads are woken for it.</summary>
public class WorkQueueTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task All_work_is_done_once_from_whatever_thread_it_comes(int threads)
    {
        var queue = new WorkQueue(threads);
        var done = 0;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(HopAsync))).WaitAsync(Eventually.Patience);
        Assert.Equal(8 * 5000, done);

        async Task HopAsync()
        {
            for (var i = 0; i < 5000; i++)
            {
                if (i % 7 == 0)
                    await Task.Yield();
                await queue.LendThread();
                await queue.Yield();
                Interlocked.Increment(ref done);
            }
        }
    }

    [Fact]
    public async Task Work_that_blocks_until_its_own_successor_is_done_goes_on()
    {
        var queue = new WorkQueue(mostThreads: 1);
        Assert.True(await BlockAsync(depth: 3));

        async Task<bool> BlockAsync(int depth)
        {
            await queue.Yield();
            if (depth == 0)
                return true;
            var successor = BlockAsync(depth - 1);
            return ((IAsyncResult)successor).AsyncWaitHandle.WaitOne(Eventually.Patience) && await successor;
        }
    }
}
