using Eos.Api;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The input of an authorization decision.</summary>
/// <param name="Caller">The identity that acts, with the token or S3 grant through which the principal has it.</param>
/// <param name="Directory">The entry's directory, or null to check only the path and leave the rest to it.</param>
/// <param name="Entry">The entry, or null for the directory itself or a name that does not exist.</param>
internal readonly record struct AccessRequest(
    Caller Caller,
    EntryAction Action,
    DirectoryRecord? Directory,
    DirectoryEntry? Entry
)
{
    /// <summary>The resolved path and its ancestors, or null if a directory actor makes the decision.</summary>
    public (EosPath Real, PathContext Context)? Path { get; init; }

    /// <summary>The current time. By default, no lock has expired.</summary>
    public Instant Now { get; init; }

    /// <summary>The time that retention periods are compared with, which is the epoch while expiry is paused.</summary>
    public Instant ExpiryTime { get; init; }

    public FileRecord? File => (Entry as FileEntry)?.File;
}
