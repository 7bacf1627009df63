using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Says for how long an error is retried.</summary>
internal enum ErrorClass
{
    /// <summary>The error is not retried.</summary>
    Permanent,

    /// <summary>A node is unavailable. The error is retried until the timeout.</summary>
    Outage,

    /// <summary>Another writer or a service was faster. The error is retried until the conflict timeout.</summary>
    Conflict,

    /// <summary>The error looks permanent, but one server or a rename may cause it. It gets a few retries.</summary>
    Ambiguous,

    /// <summary>A disk is full. The error is retried once for each filesystem.</summary>
    FullDisk,
}

/// <summary>The table of the errors after which a commit or a mount's read is retried.</summary>
internal static class TransientErrors
{
    /// <param name="isFromDataServer">False if a gateway has returned the error.</param>
    public static ErrorClass ClassOf(Errno why, bool isFromDataServer) =>
        (why, isFromDataServer) switch
        {
            (Errno.Busy or Errno.Stale, _) => ErrorClass.Conflict,
            (Errno.TryAgain or Errno.Communication or Errno.TimedOut, _) => ErrorClass.Outage,
            (Errno.NetworkUnreachable or Errno.NoNetwork, _) => ErrorClass.Outage,
            (Errno.NoSpace, true) => ErrorClass.FullDisk,
            (Errno.InputOutput or Errno.ReadOnly or Errno.NoDevice, true) => ErrorClass.Ambiguous,

            // A server may lack another writer's changes or a new key, or have taken over another server's port.
            (Errno.NoEntry or Errno.Exists, true) => ErrorClass.Ambiguous,
            (Errno.AccessDenied or Errno.NotPermitted or Errno.KeyExpired, true) => ErrorClass.Ambiguous,

            // A file that is being moved is briefly in neither directory.
            (Errno.NoEntry or Errno.NotADirectory or Errno.IsADirectory, false) => ErrorClass.Ambiguous,
            _ => ErrorClass.Permanent,
        };

    /// <summary>Checks whether a gateway may return this error because too many filesystems were excluded.</summary>
    public static bool MayLackFilesystems(Errno why) =>
        why is Errno.NetworkUnreachable or Errno.NoSpace or Errno.NoNetwork or Errno.TryAgain;
}
