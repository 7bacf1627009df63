using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

// Messages for uploading, removing and renaming files, and for changing their replicas.
public static partial class DirectoryProtocol
{
    // Commands.

    /// <summary>Opens a file for writing. The reply is <see cref="FileOpened"/>.</summary>
    public sealed record OpenFile(DirectoryId Directory, Call Call, string Name, bool Overwrite, OpenPlan Plan)
        : IFileCommand
    {
        /// <summary>Whether the commit will follow shortly, so that the open can be stored together with it.</summary>
        internal bool IsSmall { get; init; }

        /// <summary>Whether a missing file is ENOENT. Set if a hard link was followed, as its file may move.</summary>
        internal bool MustExist { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.OpenWrite.IsConcurrent"/>
        internal bool IsConcurrent { get; init; }

        /// <summary>The commit of replicas that are stored already, or null if a data server commits later.</summary>
        internal InlineCommit? Inline { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => OpenRules.OpenFile(directory, this, facts);
    }

    /// <summary>Commits an open at once; see <see cref="InlineCommitRules"/>.</summary>
    /// <param name="Epoch">The directory's epoch from before the replicas were written.</param>
    /// <param name="BucketDigest">The digest that the directory must have as a bucket, or null for no check.</param>
    internal sealed record InlineCommit(ulong Epoch, Checksum Checksum, Instant Modified, ulong? BucketDigest)
    {
        public static readonly Shape<InlineCommit> Codec = new(
            "inline-commit",
            (v, w) =>
            {
                w.UInt(1, v.Epoch);
                w.Part(2, KernelShapes.Sum, v.Checksum);
                w.At(3, v.Modified);
                w.Optional(4, v.BucketDigest);
            },
            r => new(r.UInt(1), r.Part(2, KernelShapes.Sum), r.At(3), r.Optional(4))
        );
    }

    /// <summary>The gateway's plan for an upload: the file id, layout and locations.</summary>
    /// <param name="Size">The size that the client announced, if any.</param>
    public sealed record OpenPlan(FileId File, LayoutId Layout, ImmutableArray<FsId> Locations, ulong? Size)
    {
        /// <summary>How the replaced file is kept as a version, or null if it is deleted.</summary>
        public VersionPlan? Versions { get; init; }

        /// <summary>The quota left for the file when it was opened, in bytes, or null if unlimited.</summary>
        public ulong? Limit { get; init; }

        /// <summary>The quota reserved until the actual size is known, in bytes.</summary>
        public ulong Booking { get; init; }

        /// <summary>The file that must have the name at open and commit (else ESTALE), or null for no check.</summary>
        public FileId? Replaces { get; init; }

        /// <summary>The open whose data is updated in place, or null if a new file is stored.</summary>
        public OpenId? Updates { get; init; }

        /// <summary>
        /// The open whose data is copied into another layout of the same file, or null for a client's upload.
        /// </summary>
        public OpenId? Converts { get; init; }

        /// <summary>The permission bits of a new file, or null for the default.</summary>
        internal uint? Mode { get; init; }

        /// <summary>Whether the caller already has the file open, so that permissions were checked earlier.</summary>
        internal bool IsHeldOpen { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.OpenWrite.Continues"/>
        internal bool Continues { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.OpenUpdate.IsAppend"/>
        internal bool IsAppend { get; init; }

        /// <inheritdoc cref="FileImport"/>
        internal FileImport? Import { get; init; }

        /// <inheritdoc cref="OpenHandle.Unwritten"/>
        internal string Unwritten { get; init; } = "";

        /// <summary>See <see cref="Gateway.GatewayProtocol.OpenWrite.OfNewKey"/>. Null for a plain file.</summary>
        internal ImmutableSortedDictionary<string, string>? OfNewKey { get; init; }

        /// <summary>The bucket's rules, or null if the file is not in a versioned bucket.</summary>
        internal BucketRules? Bucket { get; init; }

        /// <summary>The staged copy that preserves the S3 version which an update changes, or null.</summary>
        internal FileId? Preserves { get; init; }

        /// <summary>The attributes for the content type and encoding of an HTTP upload, or null.</summary>
        internal ImmutableSortedDictionary<string, string>? Headers { get; init; }

        /// <summary>Whether the open is stored together with its commit.</summary>
        internal bool IsInline { get; init; }

        /// <summary>The epoch of the tree's latest snapshot when an update was opened, or 0 if it had none.</summary>
        internal ulong SnapshotEpoch { get; init; }

        /// <summary>Whether the tree's preserved files have a copy of the data that an update changes.</summary>
        internal bool IsPreserved { get; init; }

        /// <inheritdoc cref="Capability.Lineage"/>
        internal PreservedName? Lineage { get; init; }

        /// <summary>The properties of a file that is restored from a snapshot, which the gateway has checked.</summary>
        internal FileImport? Restored { get; init; }

        /// <inheritdoc cref="OpenHandle.Settings"/>
        internal FileSettings? Settings { get; init; }

        /// <summary>Returns the locations of an erasure-coded file that did not store their stripes.</summary>
        public ImmutableArray<FsId> WithoutStripes(ImmutableArray<FsId> stored) =>
            Layout.IsCoded ? LeftBehind(stored) : [];

        /// <summary>Returns the planned locations that did not store the data.</summary>
        internal ImmutableArray<FsId> LeftBehind(ImmutableArray<FsId> stored) => [.. Locations.Except(stored)];
    }

    /// <summary>
    /// Extends an open whose transfer is still running. The reply is <see cref="Done"/>, or EPERM if the caller may no
    /// longer commit.
    /// </summary>
    internal sealed record RenewOpen(DirectoryId Directory, Call Call, OpenId Open) : ICommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            directory.Opens.TryGetValue(Open, out var open) ? [open.Name] : [];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => OpenRules.Renew(directory, this, facts);
    }

    public sealed record RemoveFile(DirectoryId Directory, Call Call, string Name) : IFileCommand
    {
        /// <summary>Whether to fail with ENOTEMPTY if the file has versions.</summary>
        public bool IsAlone { get; init; }

        /// <summary>The file that must have the name (else ESTALE, except for links), or null for any.</summary>
        public FileId? Only { get; init; }

        /// <summary>If set, fails with EBUSY if the file is being written or its data is not this open's.</summary>
        internal OpenId? Unwritten { get; init; }

        /// <summary>Whether a sudoer has disabled workflows, so that a copy on tape is kept.</summary>
        internal bool SkipsWorkflows { get; init; }

        /// <summary>
        /// If set, the file is an editor's backup and becomes a version of its <see cref="FormerName"/>.
        /// </summary>
        internal VersionPlan? AsVersion { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            EntryRules.RemoveFile(directory, this, facts);
    }

    /// <summary>Removes a location of a file and deletes its data. Root only; EBUSY for the last location.</summary>
    public sealed record DropReplica(DirectoryId Directory, Call Call, string Name, FsId Fs) : IFileCommand
    {
        /// <summary>If set, the drop fails with EAGAIN if the file has changed or lost one of these replicas.</summary>
        internal VerifiedReplicas? Keeping { get; init; }

        /// <inheritdoc cref="FstProtocol.AttachReplica.Condition"/>
        internal PlaceCondition? Condition { get; init; }

        /// <summary>
        /// Whether the replica is unregistered. Fails with EAGAIN if its filesystem is, or may become, a location of
        /// the file.
        /// </summary>
        internal bool IsUnregistered { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            ReplicaRules.DropReplica(directory, this, facts);
    }

    /// <summary>The filesystems that have read one generation of a file in full and found it intact.</summary>
    internal sealed record VerifiedReplicas(FileId File, OpenId Open, uint Generation, ImmutableArray<FsId> Good);

    /// <summary>
    /// Renames an entry within the directory. If <c>Overwrite</c> is set, it replaces an existing file.
    /// </summary>
    public sealed record Rename(DirectoryId Directory, Call Call, string From, string To, bool Overwrite) : ICommand
    {
        /// <summary>Where the replaced file goes, or null if it is deleted.</summary>
        public Displacement? Displaces { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            Displaces is { Versions: not null } ? [From, To, HiddenNames.VersionsOf(To)] : [From, To];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.Rename(directory, this, facts);
    }

    // Replies.

    public sealed record FileOpened(DirectoryId Directory, OpId Op, OpenRecord Open) : IRememberedReply
    {
        /// <inheritdoc cref="FstProtocol.CommitFile.Receipt"/>
        [NotEncoded("remembered")]
        internal string Receipt { get; init; } = "";

        /// <summary>The file that an inline open has committed. Null for other opens, and for a retry.</summary>
        [NotEncoded("remembered")]
        internal FileRecord? Stored { get; init; }
    }

    /// <summary>Rejects an inline commit, which may succeed as a regular upload.</summary>
    internal sealed record OpenNeeded(DirectoryId Directory, OpId Op) : IReply;

    // Events.

    public sealed record OpenStored(Stamp Stamp, OpenRecord Open) : IEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOpen(Open);

        /// <summary>Names the entry although it is unchanged, because its commit is likely to come next.</summary>
        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Open.Name);

        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new FileOpened(directory, Stamp.Op, Open);
    }

    internal sealed record OpenRenewed(Stamp Stamp, OpenId Open, Instant Expires) : IRepeatableEvent
    {
        /// <inheritdoc cref="OpenRecord.IsIdle"/>
        public bool IsIdle { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.Opens.TryGetValue(Open, out var open)
                ? directory.WithOpen(open with { Expires = Expires, IsIdle = IsIdle })
                : directory;

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record FileCommitted(
        Stamp Stamp,
        OpenId Open,
        ulong Size,
        Checksum Checksum,
        ImmutableArray<FsId> Locations,
        Instant Modified
    ) : IRepeatableEvent
    {
        /// <summary>The handover of the replaced file, or null if it is deleted.</summary>
        public Handover? Leaves { get; init; }

        /// <summary>The follow-up open that the client holds after an update, if any.</summary>
        public OpenRecord? Next { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithCommit(this);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            if (!before.Opens.TryGetValue(Open, out var open))
                return Touched.Nothing;
            // The file itself may have data to delete at locations that it no longer uses.
            var leaves = open.Plan.Converts is not null || !open.Plan.LeftBehind(Locations).IsEmpty;
            return Touched.Entry(open.Name, Leaves) with { Detached = leaves ? [open.File] : [] };
        }
    }

    /// <summary>Records that opens expired or were abandoned by their data server.</summary>
    public sealed record OpensEnded(Stamp Stamp, ImmutableArray<OpenId> Opens) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOpensEnded(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record FileRemoved(Stamp Stamp, string Name) : IDoneEvent
    {
        /// <summary>The handover of the removed file, or null if it is deleted.</summary>
        public Handover? Leaves { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithoutFile(Name, Leaves, Stamp.At).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entry(Name, Leaves);
    }

    public sealed record EntryRenamed(Stamp Stamp, string From, string To) : IDoneEvent
    {
        /// <summary>The handover of the replaced file, or null if it is deleted.</summary>
        public Handover? Leaves { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithRenamed(this).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            var target = Touched.Entry(To, Leaves);
            return target with { Names = target.Names.Add(From) };
        }
    }

    /// <summary>Records that a file gained a location, optionally in place of another one.</summary>
    public sealed record ReplicaAttached(Stamp Stamp, string Name, FileId File, FsId Fs, FsId? Replaced)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithReplicaMoved(Name, File, added: Fs, removed: Replaced);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    public sealed record ReplicaDetached(Stamp Stamp, string Name, FileId File, FsId Fs) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithReplicaMoved(Name, File, added: null, removed: Fs);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    /// <summary>Records that replica deletions on a filesystem are no longer pending.</summary>
    public sealed record ReplicasForgotten(Stamp Stamp, FsId Fs, ImmutableArray<FileId> Files) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithDeletionsForgotten(Fs, Files);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Detached = [.. Files.Distinct()] };
    }

    // Values shared by events and replies.

    /// <summary>A grant to write a file, with the values that become its record at commit.</summary>
    /// <param name="Fresh">Whether the name must still be free at commit.</param>
    public sealed record OpenRecord(
        OpenId Id,
        string Name,
        FileId File,
        Owner Owner,
        uint Mode,
        OpenPlan Plan,
        bool Fresh,
        Instant Expires
    )
    {
        /// <summary>Whether the data server has stopped renewing the open, which then reserves no quota.</summary>
        internal bool IsIdle { get; init; }

        /// <summary>
        /// The position among the concurrent uploads of the name; a later one has a higher rank. An open of rank 0
        /// ended all earlier ones.
        /// </summary>
        internal ulong Rank { get; init; }
    }
}
