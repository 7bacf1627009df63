namespace Eos.Kernel;

/// <summary>The error of a disk whose queue is full. Unlike other EAGAIN errors, it means that waiting helps.</summary>
internal static class DiskBusy
{
    private const string Reason = "has too many waiting requests";

    public static EosException CreateError(FsId fs) => new(Errno.TryAgain, $"filesystem {fs} {Reason}; try again");

    /// <summary>Recognizes the error by its text, which is all that every protocol passes on.</summary>
    public static bool Matches(Errno why, string text) =>
        why == Errno.TryAgain && text.Contains(Reason, StringComparison.Ordinal);
}

/// <summary>Paces the retries of one step that busy disks refuse: once a second, for half a minute.</summary>
internal sealed class DiskBusyRetries
{
    private int _left = 30;

    public bool Covers(Errno why, string text) => _left > 0 && DiskBusy.Matches(why, text);

    public async Task WaitAsync(CancellationToken cancel)
    {
        _left--;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        await timer.WaitForNextTickAsync(cancel);
    }
}
