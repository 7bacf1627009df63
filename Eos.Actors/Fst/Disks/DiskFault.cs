using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Represents a failed disk operation, with an errno and a human-readable message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DiskFault(Errno why, string text, Exception? inner = null) : IOException(text, inner)
{
    /// <summary>ENFILE and EMFILE: they say nothing of the disk, and pass when others close their files.</summary>
    private const int SystemHasNoHandles = 23,
        ProcessHasNoHandles = 24;

    public Errno Why { get; } = why;

    /// <summary>What is wrong with the replica that an update changes; null: the failure is the update's own.</summary>
    internal ReplicaFault? OfBasis { get; init; }

    /// <summary>The bytes were read and are wrong: another try would not help.</summary>
    internal bool IsDamage { get; init; }

    /// <summary>
    /// Any failure of file input or output as a disk fault; the operating system's number where there is one, else EIO.
    /// </summary>
    public static DiskFault From(Exception failure) =>
        failure switch
        {
            DiskFault fault => fault,
            FileNotFoundException or DirectoryNotFoundException => new DiskFault(
                Errno.NoEntry,
                failure.Message,
                failure
            ),
            UnauthorizedAccessException => new DiskFault(Errno.AccessDenied, failure.Message, failure),
            PathTooLongException => new DiskFault(Errno.NameTooLong, failure.Message, failure),
            IOException { HResult: SystemHasNoHandles or ProcessHasNoHandles } => new DiskFault(
                Errno.TryAgain,
                "the server has too many open files",
                failure
            ),
            IOException { HResult: > 0 and < 4096 } => new DiskFault((Errno)failure.HResult, failure.Message, failure),
            _ => new DiskFault(Errno.InputOutput, failure.Message, failure),
        };

    /// <summary>Whether the exception is about input or output at all.</summary>
    public static bool Covers(Exception failure) => failure is IOException or UnauthorizedAccessException;

    /// <summary>Runs disk work, and throws its failures as disk faults.</summary>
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
