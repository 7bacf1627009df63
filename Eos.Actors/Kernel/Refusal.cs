namespace Eos.Kernel;

/// <summary>Describes why a request was rejected without any change, with an errno and a readable message.</summary>
public sealed record Refusal(Errno Why, string Text)
{
    internal ErrorReason Reason { get; init; }

    /// <summary>Whether the caller's credentials are invalid, so that every request with them fails.</summary>
    internal bool RejectsCredentials { get; init; }

    /// <summary>Returns this error with the path prefixed to its message.</summary>
    internal Refusal At(object path) => this with { Text = $"{path}: {Text}" };

    internal EosException ToException() => new(Why, Text) { Reason = Reason, RejectsCredentials = RejectsCredentials };
}

/// <summary>
/// Distinguishes errors that have the same errno. New values may only be appended. A peer of a newer release may send
/// a value that is not listed here.
/// </summary>
internal enum ErrorReason
{
    None = 0,
    WebDavLock = 1,
    ObjectLock = 2,

    /// <summary>The tree is read-only. Unlike with a read-only disk, a retry does not help.</summary>
    ReadOnlyTree = 3,

    /// <summary>Encodes <see cref="Refusal.RejectsCredentials"/> in a gateway's response.</summary>
    Credentials = 4,

    /// <summary>
    /// The file is being copied for a snapshot. The client repeats the request until the copy is done.
    /// </summary>
    CopyPending = 5,

    /// <summary>A recipient cannot move an entry out of a share, but may be able to copy and delete it.</summary>
    ShareBoundary = 6,

    /// <summary>An earlier attempt of the upload has stored the file, so the upload has succeeded.</summary>
    AlreadyStored = 7,

    /// <summary>No other disk can replace those that an update wants to avoid.</summary>
    NoTakeover = 8,

    /// <summary>The request rests on cached settings of a bucket that has changed since.</summary>
    BucketChanged = 9,

    /// <summary>The disk's queue is full. Unlike with other EAGAIN errors, waiting for the same disk helps.</summary>
    DiskBusy = 10,

    /// <summary>The uploaded data does not have the announced Adler-32 checksum.</summary>
    Adler32Mismatch = 11,

    /// <summary>The writer's tree has a new snapshot or role, so the request must be decided again.</summary>
    TreeChanged = 12,

    /// <summary>A move or restore would give an entry new readers, and the caller has ruled that out.</summary>
    NewReaders = 13,

    /// <summary>The ticket has expired or belongs to another connection, so a new ticket may be accepted.</summary>
    TicketOutdated = 14,

    /// <summary>The instance does not serve anonymous callers.</summary>
    AnonymousCaller = 15,

    WrongPassword = 16,

    /// <summary>The browser's login has expired or was logged out.</summary>
    SessionEnded = 17,

    Revoked = 18,
    UserDisabled = 19,
    DeletionPaused = 20,

    /// <summary>A resent open of an update has met its first attempt, whose locations are outdated.</summary>
    ReplicasMoved = 21,
}

/// <summary>
/// Represents a rejected request or an unknown outcome, as reported by <see cref="Client.EosClient"/> and the
/// endpoints.
/// </summary>
public class EosException(Errno why, string text) : Exception(text)
{
    public Errno Why { get; } = why;

    internal ErrorReason Reason { get; init; }

    /// <inheritdoc cref="Refusal.RejectsCredentials"/>
    internal bool RejectsCredentials { get; init; }
}

/// <summary>A writer of a command's errors that also keeps the reason, which the text does not convey.</summary>
internal interface IErrorReasonSink
{
    /// <summary>The reason of the last error that was written.</summary>
    ErrorReason Reason { get; set; }
}
