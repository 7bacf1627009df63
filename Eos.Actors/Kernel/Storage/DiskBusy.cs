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
