namespace Eos.Kernel;

/// <summary>The error of a disk whose queue is full. Unlike other EAGAIN errors, it means that waiting helps.</summary>
internal static class DiskBusy
{
    public static EosException CreateError(FsId fs) =>
        new(Errno.TryAgain, $"filesystem {fs} has too many waiting requests; try again")
        {
            Reason = ErrorReason.DiskBusy,
        };
}

/// <summary>Paces the retries of one step that busy disks refuse: once a second, for half a minute.</summary>
internal sealed class DiskBusyRetries
{
    private int _left = 30;

    public bool Covers(ErrorReason reason) => _left > 0 && reason == ErrorReason.DiskBusy;

    public async Task WaitAsync(CancellationToken cancel)
    {
        _left--;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        await timer.WaitForNextTickAsync(cancel);
    }
}
