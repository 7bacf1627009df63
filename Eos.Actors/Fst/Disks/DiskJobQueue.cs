using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Runs disk jobs one at a time, outside message handlers and without blocking actors. This is the only place that
/// converts disk errors to messages.
/// </summary>
internal sealed class DiskJobQueue
{
    private readonly Lock _appending = new();
    private Task _last = Task.CompletedTask;

    /// <summary>
    /// Queues a job. Returns its result, or the message that <paramref name="failed"/> creates for a disk error. Any
    /// other exception faults the task.
    /// </summary>
    public Task<object> Run(DiskLane lane, Func<object> job, Func<Refusal, object> failed)
    {
        using var alone = _appending.EnterScope();
        var next = RunAfterAsync(_last, lane, job, failed);
        _last = next;
        return next;
    }

    public static Refusal ToRefusal(Exception failure)
    {
        var fault = DiskFault.From(failure);
        return new Refusal(fault.Why, fault.Message);
    }

    private static async Task<object> RunAfterAsync(
        Task previous,
        DiskLane lane,
        Func<object> job,
        Func<Refusal, object> failed
    )
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            return await lane.Start(job).ConfigureAwait(false);
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return failed(ToRefusal(failure));
        }
    }
}
