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
    /// <summary>The epoch of the snapshot, or 0 for <c>.snap</c> itself.</summary>
    public ulong Epoch { get; init; }

    /// <summary>
    /// The directories that must allow the same action: today's, and the home of a hard link's target.
    /// </summary>
    public ImmutableArray<DirectoryRecord> Directories { get; init; } = [];

    /// <summary>A directory's attributes of that time, if its record shows today's bucket policy instead.</summary>
    public ImmutableSortedDictionary<string, string>? PastAttributes { get; init; }

    /// <summary>Today's records of a file, which must allow the same action.</summary>
    public ImmutableArray<FileRecord> Files { get; init; } = [];

    /// <summary>The ancestors of that time that are not on the reader's path. They must allow entering.</summary>
    public ImmutableArray<DirectoryRecord> Ancestors { get; init; } = [];

    /// <summary>The last permissions of the entry. Those of a directory include those of its ancestors.</summary>
    public ImmutableArray<HistoryLimit> Limits { get; init; } = [];

    /// <summary>The number of a file's hard links in the snapshot, or 0 if it had only its name.</summary>
    public int Links { get; init; }

    /// <summary>Null unless the name that was looked up is a hard link.</summary>
    public HardLinkOrigin? Link { get; init; }

    /// <summary>The live or preserved file with the same id, if the lookup has found it.</summary>
    public (DirectoryId Directory, FileRecord File)? Holder { get; init; }
}

/// <summary>What decides on the access that a hard link gives.</summary>
/// <param name="Creator">The user who made the link, or null if that is not recorded.</param>
/// <param name="HomeWay">The file's home and the directories above it, or empty if they are unknown.</param>
internal sealed record HardLinkOrigin(Owner? Creator, ImmutableArray<DirectoryRecord> HomeWay);

/// <summary>Permissions that an entry has had after a snapshot, and that other users need to read it there.</summary>
/// <param name="Owner">The uid of the entry's owner in the snapshot, to whom the limit does not apply.</param>
internal sealed record HistoryLimit(uint Owner)
{
    /// <summary>The record that takes the place of the request's directory, or null to keep that.</summary>
    public DirectoryRecord? Directory { get; init; }

    /// <summary>The record that takes the place of the request's file, or null to keep that.</summary>
    public FileRecord? File { get; init; }

    /// <summary>Whether the directory is an ancestor, which must only allow entering.</summary>
    public bool IsAbove { get; init; }

    /// <summary>
    /// The directory to which the entry itself was moved, if <see cref="Directory"/> is that or above it. Otherwise 0.
    /// </summary>
    public DirectoryId MovedTo { get; init; }

    /// <summary>Whether the permissions are not known, so that they allow nothing.</summary>
    public bool IsUnknown => Directory is null && File is null;

    public static HistoryLimit Unknown(Owner owner) => new(owner.Uid);
}
