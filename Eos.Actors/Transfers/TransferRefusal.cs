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

    /// <summary>Null for a fault of ours, and for what the client's own connection threw.</summary>
    public static TransferRefusal? FromFailure(Exception failure) =>
        failure switch
        {
            EosException refused => new TransferRefusal(refused.Why, refused.Message),
            DiskFault fault => new TransferRefusal(OfStorage(fault.Why), fault.Message),
            PeerFault peer => new TransferRefusal(OfStorage(peer.Why), peer.Message, peer.Fs),
            _ => null,
        };

    /// <summary>
    /// What a client is told when a disk or another data server has failed: an error of the server, whatever errno it
    /// came with. Only the namespace says "no such file" and "not allowed": a program that synchronises would delete
    /// its own copy.
    /// </summary>
    internal static Errno OfStorage(Errno why) =>
        why switch
        {
            Errno.NoSpace or Errno.QuotaExceeded or Errno.FileTooLarge or Errno.Busy => why,
            Errno.Stale => Errno.Busy, // the same open is stored already
            Errno.TryAgain or Errno.NoDevice or Errno.ReadOnly => why,
            Errno.Communication or Errno.NoNetwork or Errno.NetworkUnreachable => why,
            Errno.TimedOut => Errno.Communication, // ETIMEDOUT would blame the client
            _ => Errno.InputOutput,
        };
}

/// <summary>What a step of a transfer gives, or why it gives nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TransferOutcome<T>(T? Value, TransferRefusal? Refusal);

/// <summary>Turns failures that may happen into values; faults stay exceptions.</summary>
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

    /// <summary>Null: it is done.</summary>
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
