using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// Specifies why a request failed, using Linux error numbers as EOS does. New values may only be appended, because the
/// numbers are part of the interface and are the CLI's exit codes.
/// </summary>
public enum Errno
{
    None = 0,
    NotPermitted = 1,
    NoEntry = 2,
    Interrupted = 4,
    InputOutput = 5,
    TooBig = 7,
    TryAgain = 11,
    OutOfMemory = 12,
    AccessDenied = 13,
    Fault = 14,
    Busy = 16,
    Exists = 17,
    CrossDevice = 18,
    NoDevice = 19,
    NotADirectory = 20,
    IsADirectory = 21,
    Invalid = 22,
    FileTooLarge = 27,
    NoSpace = 28,
    ReadOnly = 30,
    TooManyLinks = 31,
    NameTooLong = 36,
    NoLocks = 37,
    NotImplemented = 38,
    NotEmpty = 39,
    Loop = 40,
    NoData = 61,
    NoNetwork = 64,
    Remote = 66,
    Communication = 70,
    BadMessage = 74,
    Stale = 116,
    TooManyUsers = 87,
    NotSupported = 95,
    NetworkUnreachable = 101,
    TimedOut = 110,
    QuotaExceeded = 122,
    NoMedium = 123,
    KeyExpired = 127,
}

/// <summary>Provides the Linux <c>strerror</c> texts, which EOS prints.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Errnos
{
    public static string Text(this Errno errno) =>
        errno switch
        {
            Errno.None => "Success",
            Errno.NotPermitted => "Operation not permitted",
            Errno.NoEntry => "No such file or directory",
            Errno.InputOutput => "Input/output error",
            Errno.TooBig => "Argument list too long",
            Errno.TryAgain => "Resource temporarily unavailable",
            Errno.OutOfMemory => "Cannot allocate memory",
            Errno.AccessDenied => "Permission denied",
            Errno.Fault => "Bad address",
            Errno.Busy => "Device or resource busy",
            Errno.Exists => "File exists",
            Errno.CrossDevice => "Invalid cross-device link",
            Errno.NoDevice => "No such device",
            Errno.NotADirectory => "Not a directory",
            Errno.IsADirectory => "Is a directory",
            Errno.Invalid => "Invalid argument",
            Errno.FileTooLarge => "File too large",
            Errno.NoSpace => "No space left on device",
            Errno.ReadOnly => "Read-only file system",
            Errno.TooManyLinks => "Too many links",
            Errno.NoLocks => "No locks available",
            Errno.NameTooLong => "File name too long",
            Errno.NotImplemented => "Function not implemented",
            Errno.NotEmpty => "Directory not empty",
            Errno.Loop => "Too many levels of symbolic links",
            Errno.NoData => "No data available",
            Errno.NoNetwork => "Machine is not on the network",
            Errno.Remote => "Object is remote",
            Errno.Communication => "Communication error on send",
            Errno.BadMessage => "Bad message",
            Errno.Stale => "Stale file handle",
            Errno.NotSupported => "Operation not supported",
            Errno.NetworkUnreachable => "Network is unreachable",
            Errno.TimedOut => "Connection timed out",
            Errno.QuotaExceeded => "Disk quota exceeded",
            Errno.NoMedium => "No medium found",
            Errno.TooManyUsers => "Too many users",
            Errno.Interrupted => "Interrupted system call",
            Errno.KeyExpired => "Key has expired",
            _ => $"Unknown error {(int)errno}",
        };
}
