using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Describes the error that stops a transfer, as it is reported to the client.</summary>
/// <param name="Failed">The filesystem on another node that failed, if any.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TransferRefusal(Errno Why, string Text, FsId? Failed = null)
{
    internal static readonly TransferRefusal WriteOnly = new(Errno.AccessDenied, "no permission to read");

    internal ErrorReason Reason { get; init; }

    /// <summary>Converts an exception, or returns null for internal faults and client connection errors.</summary>
    public static TransferRefusal? FromFailure(Exception failure) =>
        failure switch
        {
            EosException refused => new TransferRefusal(refused.Why, refused.Message) { Reason = refused.Reason },
            DiskFault fault => new TransferRefusal(MapStorageErrno(fault.Why), fault.Message),
            PeerFault peer => new TransferRefusal(MapStorageErrno(peer.Why), peer.Message, peer.Fs)
            {
                Reason = peer.Reason,
            },
            _ => null,
        };

    internal EosException ToException() => new(Why, Text) { Reason = Reason };

    /// <summary>
    /// Maps the errno of a failed disk or peer to a server error for the client. Only the namespace may return "no such
    /// file" or "permission denied", because a sync tool would then delete its own copy.
    /// </summary>
    internal static Errno MapStorageErrno(Errno why) =>
        why switch
        {
            Errno.NoSpace or Errno.QuotaExceeded or Errno.FileTooLarge or Errno.Busy => why,
            Errno.Stale => Errno.Busy, // The same open is already stored.
            Errno.TryAgain or Errno.NoDevice or Errno.ReadOnly => why,
            Errno.Communication or Errno.NoNetwork or Errno.NetworkUnreachable => why,
            Errno.TimedOut => Errno.Communication, // ETIMEDOUT would blame the client.
            _ => Errno.InputOutput,
        };
}

/// <summary>The result of a transfer step: a value or an error.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TransferOutcome<T>(T? Value, TransferRefusal? Refusal);

/// <summary>Runs a transfer step and returns expected failures as values. Other exceptions propagate.</summary>
internal static class TransferStep
{
    public static async Task<TransferOutcome<T>> Run<T>(Task<T> step)
    {
        try
        {
            return new TransferOutcome<T>(await step, null);
        }
        catch (Exception failure) when (TransferRefusal.FromFailure(failure) is { } refusal)
        {
            return new TransferOutcome<T>(default, refusal);
        }
    }

    public static TransferOutcome<T> Run<T>(Func<T> step)
    {
        try
        {
            return new TransferOutcome<T>(step(), null);
        }
        catch (Exception failure) when (TransferRefusal.FromFailure(failure) is { } refusal)
        {
            return new TransferOutcome<T>(default, refusal);
        }
    }

    /// <summary>Returns null if the step succeeds.</summary>
    public static async Task<TransferRefusal?> Run(Task step)
    {
        try
        {
            await step;
            return null;
        }
        catch (Exception failure) when (TransferRefusal.FromFailure(failure) is { } refusal)
        {
            return refusal;
        }
    }
}
