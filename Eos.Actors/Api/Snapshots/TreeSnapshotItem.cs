using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Marks the record of an entry as seen in a snapshot, and lists the other records whose permissions a reader needs. It
/// never leaves the gateway.
/// </summary>
/// <param name="Mark">The mark of the snapshot's tree.</param>
internal sealed record TreeSnapshotItem(DirectoryId Mark)
{
    /// <summary>
    /// The directories that must allow the same action: today's, and the home of a hard link's target.
    /// </summary>
    public ImmutableArray<DirectoryRecord> Directories { get; init; } = [];

    /// <summary>Today's records of a file, which must allow the same action.</summary>
    public ImmutableArray<FileRecord> Files { get; init; } = [];

    /// <summary>The ancestors of that time that are not on the reader's path. They must allow entering.</summary>
    public ImmutableArray<DirectoryRecord> Ancestors { get; init; } = [];
}
