using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Specifies the error numbers of the XRootD protocol.</summary>
internal enum RootError
{
    ArgumentInvalid = 3000,
    ArgumentMissing = 3001,
    ArgumentTooLong = 3002,
    FileLocked = 3003,
    FileNotOpen = 3004,
    Filesystem = 3005,
    InvalidRequest = 3006,
    InputOutput = 3007,
    NoMemory = 3008,
    NoSpace = 3009,
    NotAuthorized = 3010,
    NotFound = 3011,
    Server = 3012,
    Unsupported = 3013,
    NoServer = 3014,
    IsDirectory = 3016,
    Exists = 3018,
    ChecksumWrong = 3019,
    InProgress = 3020,
    OverQuota = 3021,
    Overloaded = 3024,
    ReadOnly = 3025,
    NoAttribute = 3027,
    TlsRequired = 3028,
    AuthenticationFailed = 3030,
    TooManyErrors = 3033,
    TimedOut = 3034,
}

/// <summary>Maps between errnos and XRootD errors in the same way as XRootD servers.</summary>
internal static class RootErrors
{
    public static RootError NumberOf(Errno why) =>
        why switch
        {
            Errno.NotPermitted or Errno.AccessDenied or Errno.KeyExpired => RootError.NotAuthorized,
            Errno.NoEntry => RootError.NotFound,
            Errno.InputOutput => RootError.InputOutput,
            Errno.OutOfMemory => RootError.NoMemory,
            // After this error a client may remove the name and retry, so use it only for name conflicts.
            Errno.Exists or Errno.NotEmpty => RootError.Exists,
            Errno.IsADirectory => RootError.IsDirectory,
            Errno.Invalid or Errno.FileTooLarge => RootError.ArgumentInvalid,
            Errno.NameTooLong or Errno.TooBig => RootError.ArgumentTooLong,
            Errno.NoSpace => RootError.NoSpace,
            Errno.QuotaExceeded => RootError.OverQuota,
            Errno.ReadOnly => RootError.ReadOnly,
            Errno.NotSupported or Errno.NotImplemented => RootError.Unsupported,
            Errno.NoData => RootError.NoAttribute,
            Errno.NoNetwork or Errno.NetworkUnreachable => RootError.NoServer,
            Errno.TimedOut => RootError.TimedOut,
            _ => RootError.Filesystem,
        };

    /// <summary>Returns the errno that clients derive from an error, or null if there is no single match.</summary>
    public static Errno? ErrnoOf(RootError number) =>
        number switch
        {
            RootError.ArgumentInvalid or RootError.ArgumentMissing => Errno.Invalid,
            RootError.ArgumentTooLong => Errno.NameTooLong,
            RootError.InputOutput => Errno.InputOutput,
            RootError.NoMemory => Errno.OutOfMemory,
            RootError.NoSpace => Errno.NoSpace,
            RootError.NotAuthorized => Errno.AccessDenied,
            RootError.NotFound => Errno.NoEntry,
            RootError.Unsupported => Errno.NotSupported,
            RootError.NoServer => Errno.NetworkUnreachable,
            RootError.IsDirectory => Errno.IsADirectory,
            RootError.Exists => Errno.Exists,
            RootError.OverQuota => Errno.QuotaExceeded,
            RootError.ReadOnly => Errno.ReadOnly,
            RootError.NoAttribute => Errno.NoData,
            RootError.TimedOut => Errno.TimedOut,
            _ => null,
        };

    /// <summary>Returns the strerror text for an error, or an empty string if none applies.</summary>
    public static string MessageOf(RootError number) =>
        number == RootError.FileNotOpen ? "Bad file descriptor" : ErrnoOf(number)?.Text() ?? "";
}
