using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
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
    [Message("dir.adopt")]
    public sealed partial record Adopt(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FileRecord File,
        [Field(5)] int Keep
    ) : INamedCommand
    {
        /// <summary>If set, an existing file with the same name becomes a version.</summary>
        [Field(6)]
        public VersionPlan? Versions { get; init; }

        /// <inheritdoc cref="Handover.Unlinked" />
        [Field(7)]
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        /// <summary>Whether the target may reply first, and store the file when the command is repeated.</summary>
        [Field(20)]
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
    [Message("dir.let-go")]
    public sealed partial record HandOverFile(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] FileId File,
        [Field(5)] Destination To,
        [Field(6)] ImmutableSortedDictionary<string, string> Changes
    ) : IFileCommand
    {
        /// <inheritdoc cref="RemoveFile.Unwritten"/>
        [Field(7)]
        internal OpenId? Unwritten { get; init; }

        /// <inheritdoc cref="Adopt.MayDefer"/>
        [Field(20)]
        internal bool MayDefer { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.RemoveFile.OnlyTag"/>
        [Field(170)]
        internal string OnlyTag { get; init; } = "";

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            HandoverRules.HandOverFile(directory, this, facts);
    }

    /// <summary>Sets or removes an application lock on a file. Fails with EBUSY if another holds one.</summary>
    /// <param name="Audience">Who may use the locked file, or null to remove the lock.</param>
    [Message("dir.lock")]
    public sealed partial record LockFile(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] LockRules.Audience? Audience,
        [Field(5)] TimeSpan Lifetime
    ) : IFileCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => LockRules.LockFile(directory, this, facts);
    }

    // Events.

    /// <param name="Dropped">The old versions that are purged to make way for the new one.</param>
    [Message("dir.e.adopted")]
    public sealed partial record FileAdopted(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] FileRecord File,
        [Field(4, As = nameof(CallerWire.NameShape))] ImmutableArray<string> Dropped
    ) : IDoneEvent
    {
        /// <summary>The handover of the file that had the name, or null if there was none.</summary>
        [Field(12)]
        public Handover? Leaves { get; init; }

        /// <inheritdoc cref="Handover.Unlinked" />
        [Field(13)]
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithAdopted(this).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            var entry = Touched.Entry(Name, Leaves);
            return entry with { Names = entry.Names.AddRange(Dropped), Detached = [File.Id] };
        }
    }

    /// <summary>Records that a handover has arrived, or that its file is lost with the removed target.</summary>
    [Message("dir.e.handover-ended")]
    public sealed partial record HandoverEnded(Stamp Stamp, [Field(2)] ulong Number, [Field(3)] bool Lost)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithHandoverEnded(this);

        Touched IEvent.TouchedIn(DirectoryState before) =>
            Lost && before.Outbox.TryGetValue(Number, out var handover)
                ? new() { Detached = [handover.File.Id] }
                : Touched.Nothing;
    }

    /// <param name="Lock">The lock's attribute value, or empty if the lock was removed.</param>
    [Message("dir.e.locked")]
    public sealed partial record FileLocked(Stamp Stamp, [Field(2)] string Name, [Field(3)] string Lock) : IDoneEvent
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

    /// <summary>An outbox item: a file for another directory, a notice about hard links, or a tape notice.</summary>
    /// <param name="Number">The sequence number in this directory's outbox, which is never reused.</param>
    /// <param name="Op">The operation that started the handover.</param>
    /// <param name="Name">The file's name in the target directory.</param>
    /// <param name="Begins">The seed of the target directory, if it is created for this file.</param>
    [Wire("handover")]
    public sealed partial record Handover(
        [Field(1)] ulong Number,
        [Field(2)] OpId Op,
        [Field(3)] DirectoryId To,
        [Field(4)] string Name,
        [Field(5)] FileRecord File,
        [Field(6)] int Keep,
        [Field(7)] DirectoryRecord? Begins
    )
    {
        /// <summary>The filesystems that must delete an old replica of the file before accepting a new one.</summary>
        [Field(10)]
        public ImmutableArray<FsId> Unlinked { get; init; } = [];

        /// <summary>The file that replaced this one, or 0 if none did.</summary>
        [Field(8)]
        public FileId Successor { get; init; }

        /// <summary>If set, an existing file with the same name in the target becomes a version.</summary>
        [Field(9)]
        public VersionPlan? Versions { get; init; }

        /// <summary>The links that one of the <see cref="LinkNotices"/> is for, or empty for any other item.</summary>
        [Field(410)]
        internal ImmutableArray<FileId> ChangedLinks { get; init; } = [];
    }

    /// <summary>The target directory and name of a handover.</summary>
    /// <param name="Versions">
    /// If set, an existing file with the name becomes a version. Otherwise the incoming file gets another name.
    /// </param>
    [Wire("destination")]
    public sealed partial record Destination(
        [Field(1)] DirectoryId Directory,
        [Field(2)] string Name,
        [Field(3)] VersionPlan? Versions
    );

    /// <summary>Specifies what happens to a file that a rename replaces. A link never becomes a version.</summary>
    /// <param name="Versions">If set, the file becomes a version.</param>
    /// <param name="Bin">If set, the file goes to the recycle bin, unless it becomes a version.</param>
    [Wire("displacement")]
    public sealed partial record Displacement([Field(1)] VersionPlan? Versions, [Field(2)] BinPlan? Bin)
    {
        /// <summary>Whether a file from another directory becomes as private as the one that had the name.</summary>
        [Field(5)]
        internal bool KeepsPrivacy { get; init; }

        /// <summary>The user whose file from a temporary folder takes over the name's shares, or null.</summary>
        [Field(6)]
        internal uint? Saver { get; init; }

        /// <inheritdoc cref="OpenPlan.Bucket"/>
        [Field(4)]
        internal BucketRules? Bucket { get; init; }
    }

    /// <summary>Specifies how a file is moved to the recycle bin.</summary>
    /// <param name="File">The file that was looked up. EAGAIN if another file has the name now.</param>
    /// <param name="To">The destination, or null if there was no file.</param>
    /// <param name="Changes">The attributes to set on the file.</param>
    [Wire("bin-plan")]
    public sealed partial record BinPlan(
        [Field(1)] FileId File,
        [Field(2)] Destination? To,
        [Field(3)] ImmutableSortedDictionary<string, string> Changes
    );

    /// <summary>Specifies how a replaced file is kept as a version.</summary>
    /// <param name="Directory">The id for the version directory, if the file has none yet.</param>
    /// <param name="Keep">The number of versions to keep.</param>
    [Wire("version-plan")]
    public sealed partial record VersionPlan([Field(1)] DirectoryId Directory, [Field(2)] int Keep);
}
