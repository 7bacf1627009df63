using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <remarks>
/// A replaced or removed file may move to another directory, as a version or into the recycle bin. The event that
/// replaces or removes the file also puts it into the outbox, where it stays until the target has stored it
/// (<see cref="Adopt"/>). Until then the request is retried. A file is therefore always in exactly one place, and is
/// visible in the target before the caller gets a reply.
/// </remarks>
public static partial class DirectoryProtocol
{
    // Commands.

    /// <summary>
    /// Takes over a file from another directory. If the name is taken, the file id is appended. The operation id comes
    /// from the source's outbox, so retries are deduplicated.
    /// </summary>
    /// <param name="Keep">
    /// The number of versions to keep, plus those that <see cref="VersionRules"/> retains by age, or
    /// <see cref="VersionRules.All"/> to purge nothing.
    /// </param>
    public sealed record Adopt(DirectoryId Directory, Call Call, string Name, FileRecord File, int Keep) : INamedCommand
    {
        /// <summary>If set, an existing file with the same name becomes a version.</summary>
        public VersionPlan? Versions { get; init; }

        /// <inheritdoc cref="Handover.Unlinked" />
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        /// <summary>Whether the target may reply first, and store the file when the command is repeated.</summary>
        internal bool MayDefer { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            Versions is null ? [Name] : [Name, HiddenNames.VersionsOf(Name)];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => HandoverRules.Adopt(directory, this, facts);
    }

    /// <summary>
    /// Moves a file to a directory that cannot reject it, if the caller may remove the file. Fails with EAGAIN if
    /// another file has the name now.
    /// </summary>
    /// <param name="Changes">The attributes to set. Existing <see cref="RecycleNames"/> attributes are removed.</param>
    public sealed record HandOverFile(
        DirectoryId Directory,
        Call Call,
        string Name,
        FileId File,
        Destination To,
        ImmutableSortedDictionary<string, string> Changes
    ) : IFileCommand
    {
        /// <inheritdoc cref="RemoveFile.Unwritten"/>
        internal OpenId? Unwritten { get; init; }

        /// <inheritdoc cref="Adopt.MayDefer"/>
        internal bool MayDefer { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            HandoverRules.HandOverFile(directory, this, facts);
    }

    /// <summary>Sets or removes an application lock on a file. Fails with EBUSY if another holds one.</summary>
    /// <param name="Audience">Who may use the locked file, or null to remove the lock.</param>
    public sealed record LockFile(
        DirectoryId Directory,
        Call Call,
        string Name,
        LockRules.Audience? Audience,
        TimeSpan Lifetime
    ) : IFileCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => LockRules.LockFile(directory, this, facts);
    }

    // Events.

    /// <param name="Dropped">The old versions that are purged to make way for the new one.</param>
    public sealed record FileAdopted(Stamp Stamp, string Name, FileRecord File, ImmutableArray<string> Dropped)
        : IDoneEvent
    {
        /// <summary>The handover of the file that had the name, or null if there was none.</summary>
        public Handover? Leaves { get; init; }

        /// <inheritdoc cref="Handover.Unlinked" />
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAdopted(this).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            var entry = Touched.Entry(Name, Leaves);
            return entry with { Names = entry.Names.AddRange(Dropped), Detached = [File.Id] };
        }
    }

    /// <summary>Records that a handover has arrived, or that its file is lost with the removed target.</summary>
    public sealed record HandoverEnded(Stamp Stamp, ulong Number, bool Lost) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithHandoverEnded(this);

        Touched IEvent.TouchedIn(DirectoryState before) =>
            Lost && before.Outbox.TryGetValue(Number, out var handover)
                ? new() { Detached = [handover.File.Id] }
                : Touched.Nothing;
    }

    /// <param name="Lock">The lock's attribute value, or empty if the lock was removed.</param>
    public sealed record FileLocked(Stamp Stamp, string Name, string Lock) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithLock(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    // Local signals, which never leave the process.

    /// <summary>A timer message that resends the pending handovers.</summary>
    public sealed record RepeatHandovers;

    /// <summary>A timer message that makes both directories store the deferred steps of handovers.</summary>
    internal sealed record StoreHandovers;

    // Values.

    /// <summary>An outbox item: a file for another directory, a hard link removal notice, or a tape notice.</summary>
    /// <param name="Number">The sequence number in this directory's outbox, which is never reused.</param>
    /// <param name="Op">The operation that started the handover.</param>
    /// <param name="Name">The file's name in the target directory.</param>
    /// <param name="Begins">The seed of the target directory, if it is created for this file.</param>
    public sealed record Handover(
        ulong Number,
        OpId Op,
        DirectoryId To,
        string Name,
        FileRecord File,
        int Keep,
        DirectoryRecord? Begins
    )
    {
        /// <summary>The filesystems that must delete an old replica of the file before accepting a new one.</summary>
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        /// <summary>The file that replaced this one, or 0 if none did.</summary>
        public FileId Successor { get; init; }

        /// <summary>If set, an existing file with the same name in the target becomes a version.</summary>
        public VersionPlan? Versions { get; init; }
    }

    /// <summary>The target directory and name of a handover.</summary>
    /// <param name="Versions">
    /// If set, an existing file with the name becomes a version. Otherwise the incoming file gets another name.
    /// </param>
    public sealed record Destination(DirectoryId Directory, string Name, VersionPlan? Versions);

    /// <summary>Specifies what happens to a file that a rename replaces. A link never becomes a version.</summary>
    /// <param name="Versions">If set, the file becomes a version.</param>
    /// <param name="Bin">If set, the file goes to the recycle bin, unless it becomes a version.</param>
    public sealed record Displacement(VersionPlan? Versions, BinPlan? Bin)
    {
        /// <summary>Whether a file from another directory becomes as private as the one that had the name.</summary>
        internal bool KeepsPrivacy { get; init; }

        /// <inheritdoc cref="OpenPlan.Bucket"/>
        internal BucketRules? Bucket { get; init; }
    }

    /// <summary>Specifies how a file is moved to the recycle bin.</summary>
    /// <param name="File">The file that was looked up. EAGAIN if another file has the name now.</param>
    /// <param name="To">The destination, or null if there was no file.</param>
    /// <param name="Changes">The attributes to set on the file.</param>
    public sealed record BinPlan(FileId File, Destination? To, ImmutableSortedDictionary<string, string> Changes);

    /// <summary>Specifies how a replaced file is kept as a version.</summary>
    /// <param name="Directory">The id for the version directory, if the file has none yet.</param>
    /// <param name="Keep">The number of versions to keep.</param>
    public sealed record VersionPlan(DirectoryId Directory, int Keep);
}
