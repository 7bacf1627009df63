namespace Eos.Tests.Support;

/// <summary>Polls until a condition holds.</summary>
public static class Eventually
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Repeats a query until its result satisfies <paramref name="good"/>. A query that throws is retried. The timeout
    /// message includes the last result.
    /// </summary>
    public static async Task<T> Is<T>(Func<Task<T>> question, Func<T, bool> good, string what, TimeSpan? within = null)
    {
        var limit = within ?? Timeout;
        using var timeout = new CancellationTokenSource(limit);
        var clock = System.Diagnostics.Stopwatch.StartNew();
        object last = "nothing";
        try
        {
            do
            {
                try
                {
                    var answer = await question();
                    if (good(answer))
                        return answer;
                    last = answer is System.Collections.IEnumerable and not string
                        ? string.Join(", ", ((System.Collections.IEnumerable)answer).Cast<object?>())
                        : answer!;
                }
                catch (Exception e) when (e is not OperationCanceledException || !timeout.IsCancellationRequested)
                {
                    last = e.Message;
                }
            } while (await PauseAsync(clock.Elapsed, timeout.Token));
        }
        catch (OperationCanceledException) { }
        throw new TimeoutException($"{what}: not within {limit.TotalSeconds:N0} s; last seen: {last}");
    }

    /// <summary>Polls for the given time and asserts that the condition holds throughout.</summary>
    public static async Task Stays(Func<Task<bool>> condition, TimeSpan time, string otherwise)
    {
        var clock = System.Diagnostics.Stopwatch.StartNew();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(25));
        do Assert.True(await condition(), otherwise);
        while (clock.Elapsed < time && await pace.WaitForNextTickAsync());
    }

    public static Task Stays(Func<bool> condition, TimeSpan time, string otherwise) =>
        Stays(() => Task.FromResult(condition()), time, otherwise);

    public static Task True(Func<bool> condition, string what) =>
        Is(() => Task.FromResult(condition()), ok => ok, what);

    /// <summary>Pauses between polls. The pause grows with the wait, to leave the CPU to the awaited work.</summary>
    private static async Task<bool> PauseAsync(TimeSpan waited, CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(
            TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 10, 25, 500))
        );
        return await timer.WaitForNextTickAsync(cancel);
    }
}
