using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Represents a failed disk operation, with an errno and a human-readable message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DiskFault(Errno why, string text, Exception? inner = null) : IOException(text, inner)
{
    /// <summary>ENFILE and EMFILE, which are transient and do not indicate a disk failure.</summary>
    private const int SystemHasNoHandles = 23,
        ProcessHasNoHandles = 24;

    public Errno Why { get; } = why;

    /// <summary>The fault of the replica being updated, or null if the update itself failed.</summary>
    internal ReplicaFault? BasisFault { get; init; }

    /// <summary>Whether the data was read but is corrupt, so that a retry would not help.</summary>
    internal bool IsDamage { get; init; }

    /// <summary>Converts an I/O exception to a disk fault with the operating system's errno, or else EIO.</summary>
    public static DiskFault From(Exception failure) =>
        failure switch
        {
            DiskFault fault => fault,
            FileNotFoundException or DirectoryNotFoundException => new DiskFault(
                Errno.NoEntry,
                ErrorText.Of(failure),
                failure
            ),
            UnauthorizedAccessException => new DiskFault(Errno.AccessDenied, ErrorText.Of(failure), failure),
            PathTooLongException => new DiskFault(Errno.NameTooLong, ErrorText.Of(failure), failure),
            IOException { HResult: SystemHasNoHandles or ProcessHasNoHandles } => new DiskFault(
                Errno.TryAgain,
                "the server has too many open files",
                failure
            ),
            IOException { HResult: > 0 and < 4096 } => new DiskFault(
                (Errno)failure.HResult,
                ErrorText.Of(failure),
                failure
            ),
            _ => new DiskFault(Errno.InputOutput, ErrorText.Of(failure), failure),
        };

    /// <summary>Checks whether the exception is an I/O error.</summary>
    public static bool Covers(Exception failure) => failure is IOException or UnauthorizedAccessException;

    /// <summary>Runs a disk operation, and rethrows its I/O errors as disk faults.</summary>
    internal static T Guard<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception failure) when (Covers(failure))
        {
            throw From(failure);
        }
    }

    internal static void Guard(Action work) =>
        Guard(() =>
        {
            work();
            return 0;
        });
}
