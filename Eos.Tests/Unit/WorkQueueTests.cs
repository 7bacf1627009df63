using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

/// <summary>Tests that all queued work runs, however few threads are woken for it.</summary>
public class WorkQueueTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task Every_work_item_runs_exactly_once_regardless_of_the_submitting_thread(int threads)
    {
        var queue = new WorkQueue(threads);
        var done = 0;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(HopAsync))).WaitAsync(Eventually.Timeout);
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
    public async Task Requests_in_a_OneThreadContext_all_complete_and_do_not_leak_it_to_other_work()
    {
        var queue = new WorkQueue(mostThreads: 2);
        var context = new OneThreadContext(queue);
        var requests = Enumerable.Range(0, 8).Select(_ => Task.Run(() => context.RunAsync(AskAsync, 2000)));
        await Task.WhenAll(requests).WaitAsync(Eventually.Timeout);

        async Task AskAsync(int questions)
        {
            for (var i = 0; i < questions; i++)
            {
                var turn = new ContextProbe();
                queue.Add(turn);
                Assert.Null(await turn.Task);
                Assert.Same(context, SynchronizationContext.Current);
            }
        }
    }

    [Fact]
    public async Task Work_that_blocks_on_a_later_work_item_does_not_deadlock()
    {
        var queue = new WorkQueue(mostThreads: 1);
        Assert.True(await BlockAsync(depth: 3));

        async Task<bool> BlockAsync(int depth)
        {
            await queue.Yield();
            if (depth == 0)
                return true;
            var successor = BlockAsync(depth - 1);
            return ((IAsyncResult)successor).AsyncWaitHandle.WaitOne(Eventually.Timeout) && await successor;
        }
    }

    [Fact]
    public async Task Other_work_runs_immediately_while_a_thread_waits_for_the_disk()
    {
        var queue = new WorkQueue(mostThreads: 1) { WatchdogInterval = Timeout.InfiniteTimeSpan };
        for (var round = 0; round < 100; round++) // A wrong thread count would stall the next round.
        {
            await queue.Yield();
            var (before, meanwhile) = (new ContextProbe(), new ContextProbe());
            queue.Add(before);
            using (WorkQueue.EnterBlockingSection())
            {
                Assert.True(((IAsyncResult)before.Task).AsyncWaitHandle.WaitOne(Eventually.Timeout));
                queue.Add(meanwhile);
                Assert.True(((IAsyncResult)meanwhile.Task).AsyncWaitHandle.WaitOne(Eventually.Timeout));
            }
            await Task.Yield();
        }
    }

    [Fact]
    public async Task The_caller_of_a_request_continues_on_the_thread_that_completed_it()
    {
        var context = new OneThreadContext(new WorkQueue(mostThreads: 2));
        for (var round = 0; round < 100; round++)
        {
            var answer = new TaskCompletionSource();
            var last = 0;
            var next = await Task.Run(() => new[] { WaitAsync() });
            answer.SetResult();
            var thread = await next[0].WaitAsync(Eventually.Timeout);
            Assert.Equal(last, thread);

            async Task<int> WaitAsync()
            {
                await context.RunAsync(ServeAsync, answer.Task);
                Assert.Null(SynchronizationContext.Current);
                return Environment.CurrentManagedThreadId;
            }

            async Task ServeAsync(Task question)
            {
                await question;
                last = Environment.CurrentManagedThreadId;
            }
        }
    }

    [Fact]
    public async Task RunLaterAsync_starts_after_the_current_work_item_and_returns_its_result_or_exception()
    {
        var queue = new WorkQueue(mostThreads: 1) { WatchdogInterval = Timeout.InfiniteTimeSpan };
        var context = new OneThreadContext(queue);
        await queue.Yield();
        using var isInTurn = new ThreadLocal<bool> { Value = true };
        var result = context.RunLaterAsync(() => Task.FromResult(isInTurn.Value ? "in the turn" : "later"));
        isInTurn.Value = false;

        Assert.Null(SynchronizationContext.Current);
        Assert.Equal("later", await result.WaitAsync(Eventually.Timeout));
        await Assert.ThrowsAsync<IOException>(() => context.RunLaterAsync<int>(() => throw new IOException()));
    }

    [Fact]
    public async Task A_blocking_request_does_not_run_on_a_thread_borrowed_from_another_request()
    {
        var queue = new WorkQueue(mostThreads: 2);
        // Repeat, because a thread is lent only while the whole process is idle.
        for (var round = 0; round < 200; round++)
        {
            var (answer, disk) = (new TaskCompletionSource(), new TaskCompletionSource());
            var hanging = new OneThreadContext(queue).Begin(HangAsync, answer.Task);
            await Task.Run(() => new OneThreadContext(queue).RunAsync(AnswerAsync, answer))
                .WaitAsync(Eventually.Timeout);
            disk.SetResult();
            await hanging;

            async Task HangAsync(Task question)
            {
                await question;
                ((IAsyncResult)disk.Task).AsyncWaitHandle.WaitOne(2 * Eventually.Timeout);
            }
        }

        static Task AnswerAsync(TaskCompletionSource answer)
        {
            answer.SetResult();
            return Task.CompletedTask;
        }
    }

    /// <summary>A work item that completes with the synchronization context in which it ran.</summary>
    private sealed class ContextProbe()
        : TaskCompletionSource<SynchronizationContext?>(TaskCreationOptions.RunContinuationsAsynchronously),
            IThreadPoolWorkItem
    {
        public void Execute() => SetResult(SynchronizationContext.Current);
    }
}
