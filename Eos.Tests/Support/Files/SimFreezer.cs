using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Support.Files;

/// <summary>
/// Suspends the head of a transfer at one of its steps, makes its client give up, and wakes it at a later point. The
/// head keeps the complete request. Does nothing until it is armed.
/// </summary>
internal sealed class SimFreezer(SimLoop loop)
{
    /// <summary>The time after which a client gives up on a silent head.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly TaskCompletionSource _givenUp = new();
    private readonly TaskCompletionSource _woken = new();
    private bool _isArmed;
    private FsId? _head;
    private int _stepsLeft;
    private int _pointsLeft;

    public bool HasFrozen { get; private set; }

    public bool HasWoken => _woken.Task.IsCompleted;

    /// <summary>Chooses the step of the next transfer's head, and the point after the client has given up.</summary>
    public void Arm(int step, int wakePoint)
    {
        _isArmed = true;
        _stepsLeft = step;
        _pointsLeft = wakePoint;
    }

    public bool IsFrozen(FsId? fs) => HasFrozen && !HasWoken && fs == _head;

    /// <summary>Runs a transfer to a head. Throws ETIMEDOUT if the head is frozen for too long.</summary>
    public Task<T> SendAsync<T>(FsId head, Func<Task<T>> transfer)
    {
        if (!_isArmed || HasWoken)
            return transfer();

        _head ??= head;
        return head == _head ? AwaitAsync(head, transfer()) : transfer();
    }

    /// <summary>Counts a step of a node, and completes when the node may take it.</summary>
    public Task StepAsync(FsId? fs)
    {
        if (fs is not null && fs == _head && !HasFrozen && --_stepsLeft == 0)
        {
            HasFrozen = true;
            loop.After(Timeout, _givenUp.SetResult);
        }
        return IsFrozen(fs) ? _woken.Task : Task.CompletedTask;
    }

    /// <inheritdoc cref="StepAsync"/>
    public void Step(FsId fs, Action step)
    {
        _ = StepAsync(fs);
        WhenAwake(fs, step);
    }

    public void WhenAwake(FsId fs, Action act)
    {
        if (!IsFrozen(fs))
        {
            act();
            return;
        }

        loop.Start(async () =>
        {
            await _woken.Task;
            act();
        });
    }

    /// <summary>Counts a point at which the head may wake, and then race with the others.</summary>
    /// <returns>Whether it wakes here.</returns>
    public bool PassWakePoint()
    {
        if (!_givenUp.Task.IsCompleted || --_pointsLeft != 0)
            return false;

        loop.After(TimeSpan.Zero, Wake);
        return true;
    }

    /// <summary>Counts a point at which the head may wake, and then finish before the caller goes on.</summary>
    public Task PassWakePointAsync() => PassWakePoint() ? loop.PauseAsync(TimeSpan.FromSeconds(1)) : Task.CompletedTask;

    public void Wake() => _woken.TrySetResult();

    private async Task<T> AwaitAsync<T>(FsId head, Task<T> transfer)
    {
        await Task.WhenAny(transfer, _givenUp.Task);
        if (!HasFrozen)
            _stepsLeft = 0; // The transfer has fewer steps.
        return transfer.IsCompleted ? await transfer : throw new PeerFault(head, Errno.TimedOut, "the head is silent");
    }
}
