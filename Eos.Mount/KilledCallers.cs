using Eos.Kernel;

namespace Eos.Mount;

/// <summary>
/// Lets killed programs end while their requests wait. The calls return EINTR, but the requests continue, so the data
/// of such a program is still committed when a node responds.
/// </summary>
internal sealed class KilledCallers(PendingFuseRequests requests)
{
    /// <summary>The ticks for which a killed program waits for its commit. Most commits are done sooner.</summary>
    private const int TicksBeforeRelease = 4;

    /// <summary>The threads that were released from a request since the previous tick, or at that tick.</summary>
    private readonly HashSet<uint> _released = [];

    public void Tick()
    {
        _released.Clear();
        foreach (var request in requests.Running.Where(one => !one.IsAnswered).ToList())
        {
            request.Ticks++;
            if (request.IsInterrupted && CallerState.HasFatalSignal(request.Pid))
                Release(request);
            else if (request.Ticks > TicksBeforeRelease)
                ReleaseIfExiting(request);
        }
    }

    /// <summary>Spares a killed program that has many open files the wait for each of them.</summary>
    public void OnStarted(FuseRequest request)
    {
        if (!request.IsAnswered && _released.Contains(request.Pid))
            ReleaseIfExiting(request);
    }

    /// <summary>
    /// The kernel never interrupts the requests of an exiting process. Reads, writes and releases may run in the
    /// background under its id without blocking it, and a failed write would lose data.
    /// </summary>
    private void ReleaseIfExiting(FuseRequest request)
    {
        var mayBlockExit = request.Opcode is not (Opcode.Read or Opcode.Write or Opcode.Release or Opcode.AwaitLock);
        if (mayBlockExit && CallerState.IsExitingBySignal(request.Pid))
            Release(request);
    }

    private void Release(FuseRequest request)
    {
        _released.Add(request.Pid);
        request.Fail(Errno.Interrupted);
    }
}
