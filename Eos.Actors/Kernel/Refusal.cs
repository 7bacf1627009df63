namespace Eos.Kernel;

/// <summary>Describes why a request was rejected without any change, with an errno and a readable message.</summary>
public sealed record Refusal(Errno Why, string Text)
{
    internal ErrorReason Reason { get; init; }

    /// <summary>Returns this error with the path prefixed to its message.</summary>
    internal Refusal At(object path) => this with { Text = $"{path}: {Text}" };

    internal EosException ToException() => new(Why, Text) { Reason = Reason };
}

/// <summary>Distinguishes errors that have the same errno. New values may only be appended.</summary>
internal enum ErrorReason
{
    None = 0,
    WebDavLock = 1,
    ObjectLock = 2,

    /// <summary>The tree is read-only. Unlike with a read-only disk, a retry does not help.</summary>
    ReadOnlyTree = 3,

    /// <summary>The caller's credentials are invalid, so every request with them fails.</summary>
    Credentials = 4,

    /// <summary>
    /// The file is being copied for a snapshot. The client repeats the request until the copy is done.
    /// </summary>
    CopyPending = 5,

    /// <summary>A recipient cannot move an entry out of a share, but may be able to copy and delete it.</summary>
    ShareBoundary = 6,
}

/// <summary>
/// Represents a rejected request or an unknown outcome, as reported by <see cref="Client.EosClient"/> and the
/// endpoints.
/// </summary>
public class EosException(Errno why, string text) : Exception(text)
{
    public Errno Why { get; } = why;

    internal ErrorReason Reason { get; init; }
}
