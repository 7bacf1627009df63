using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>The failure of a transfer to or from one filesystem.</summary>
internal sealed class TransferFault(FsId fs, Errno why, string text) : Exception(text)
{
    public FsId Fs { get; } = fs;

    public Errno Why { get; } = why;

    public ErrorReason Reason { get; init; }

    /// <summary>Whether the error is specific to the server, so that another server may succeed.</summary>
    public bool IsServerFault =>
        Why
            is Errno.Communication
                or Errno.TimedOut
                or Errno.TryAgain
                or Errno.NoDevice
                or Errno.NoSpace
                or Errno.InputOutput
                or Errno.ReadOnly
                or Errno.NetworkUnreachable
                or Errno.NoEntry
                or Errno.AccessDenied;

    /// <summary>Whether an update failed before its last change was sent.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>Whether the data may be stored despite the error. A conflict proves that it is not.</summary>
    public bool MayBeCommitted => !IsIncomplete && Why is not (Errno.Busy or Errno.Stale);

    public EosException ToEosException(string more = "") => new(Why, Message + more) { Reason = Reason };
}
