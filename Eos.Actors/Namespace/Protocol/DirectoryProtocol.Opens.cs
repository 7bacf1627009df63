using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

// Messages for uploading files.
public static partial class DirectoryProtocol
{
    /// <summary>Opens a file for writing. The reply is <see cref="FileOpened"/>.</summary>
    [Message("dir.open")]
    public sealed partial record OpenFile(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] bool Overwrite,
        [Field(5)] OpenPlan Plan
    ) : IFileCommand
    {
        /// <summary>Whether the commit will follow shortly, so that the open can be stored together with it.</summary>
        [Field(6)]
        internal bool IsSmall { get; init; }

        /// <summary>Whether a missing file is ENOENT. Set if a hard link was followed, as its file may move.</summary>
        [Field(7)]
        internal bool MustExist { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.EarlierUploads.IsConcurrent"/>
        [Field(8)]
        internal bool IsConcurrent { get; init; }

        /// <summary>The commit of replicas that are stored already, or null if a data server commits later.</summary>
        [Field(9)]
        internal InlineCommit? Inline { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.EarlierUploads.Resends"/>
        [Field(140)]
        internal FileId Resends { get; init; }

        /// <summary>The file id with which a client opened the draft that this upload stores, or 0.</summary>
        [Field(141)]
        internal FileId DraftOf { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.Publication.ReplacedTag"/>
        [Field(170)]
        internal string ReplacedTag { get; init; } = "";

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => OpenRules.OpenFile(directory, this, facts);
    }

    /// <summary>Commits an open at once; see <see cref="InlineCommitRules"/>.</summary>
    /// <param name="Epoch">The directory's epoch from before the replicas were written.</param>
    /// <param name="BucketDigest">The digest that the directory must have as a bucket, or null for no check.</param>
    [Wire("inline-commit")]
    internal sealed partial record InlineCommit(
        [Field(1)] ulong Epoch,
        [Field(2)] Checksum Checksum,
        [Field(3)] Instant Modified,
        [Field(4)] ulong? BucketDigest
    ) { }

    /// <summary>The gateway's plan for an upload: the file id, layout and locations.</summary>
    /// <param name="Size">The size that the client announced, if any.</param>
    [Wire("plan")]
    public sealed partial record OpenPlan(
        [Field(1)] FileId File,
        [Field(2)] LayoutId Layout,
        [Field(3)] ImmutableArray<FsId> Locations,
        [Field(4)] ulong? Size
    )
    {
        /// <summary>How the replaced file is kept as a version, or null if it is deleted.</summary>
        [Field(12)]
        public VersionPlan? Versions { get; init; }

        /// <summary>The quota left for the file when it was opened, in bytes, or null if unlimited.</summary>
        [Field(14)]
        public ulong? Limit { get; init; }

        /// <summary>The quota reserved until the actual size is known, in bytes.</summary>
        [Field(15)]
        public ulong Booking { get; init; }

        /// <summary>The file that must have the name at open and commit (else ESTALE), or null for no check.</summary>
        [Field(16)]
        public FileId? Replaces { get; init; }

        /// <summary>The open whose data is updated in place, or null if a new file is stored.</summary>
        [Field(17)]
        public OpenId? Updates { get; init; }

        /// <summary>
        /// The open whose data is copied into another layout of the same file, or null for a client's upload.
        /// </summary>
        [Field(18)]
        public OpenId? Converts { get; init; }

        /// <summary>The permission bits of a new file, or null for the default.</summary>
        [Field(19)]
        internal uint? Mode { get; init; }

        /// <summary>Whether the caller already has the file open, so that permissions were checked earlier.</summary>
        [Field(20)]
        internal bool IsHeldOpen { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.UploadMetadata.Continues"/>
        [Field(30)]
        internal bool Continues { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.OpenUpdate.IsAppend"/>
        [Field(45)]
        internal bool IsAppend { get; init; }

        /// <inheritdoc cref="FileImport"/>
        [Field(50, After = 49)]
        internal FileImport? Import { get; init; }

        /// <inheritdoc cref="OpenHandle.Unwritten"/>
        [Field(49, After = 45)]
        internal string Unwritten { get; init; } = "";

        /// <summary>See <see cref="Gateway.GatewayProtocol.UploadMetadata.OfNewKey"/>. Null for a plain file.</summary>
        [Field(21, After = 48)]
        internal ImmutableSortedDictionary<string, string>? OfNewKey { get; init; }

        /// <summary>The bucket's rules, or null if the file is not in a versioned bucket.</summary>
        [Field(47)]
        internal BucketRules? Bucket { get; init; }

        /// <summary>The staged copy that preserves the S3 version which an update changes, or null.</summary>
        [Field(48)]
        internal FileId? Preserves { get; init; }

        /// <summary>The attributes for the content type and encoding of an HTTP upload, or null.</summary>
        [Field(60)]
        internal ImmutableSortedDictionary<string, string>? Headers { get; init; }

        /// <summary>Whether the open is stored together with its commit.</summary>
        [Field(61)]
        internal bool IsInline { get; init; }

        /// <summary>The epoch of the tree's latest snapshot when an update was opened, or 0 if it had none.</summary>
        [Field(62)]
        internal ulong SnapshotEpoch { get; init; }

        /// <summary>Whether the tree's preserved files have a copy of the data that an update changes.</summary>
        [Field(63)]
        internal bool IsPreserved { get; init; }

        /// <inheritdoc cref="Capability.Lineage"/>
        [Field(70)]
        internal PreservedName? Lineage { get; init; }

        /// <summary>The properties of a file that is restored from a snapshot, which the gateway has checked.</summary>
        [Field(64, After = 70)]
        internal FileImport? Restored { get; init; }

        /// <inheritdoc cref="OpenHandle.Settings"/>
        [Field(46)]
        internal FileSettings? Settings { get; init; }

        /// <summary>Whether the update is added to <see cref="RecentUpdates"/>. False in events of format 7.</summary>
        [Field(100)]
        internal bool IsRecorded { get; init; }

        /// <summary>Whether the update gets its mount's mark in <see cref="AppendMarks"/>, append or not.</summary>
        [Field(101)]
        internal bool MarksMount { get; init; }

        /// <summary>For an update, the fill that it starts, or else the file's active one, or null.</summary>
        [Field(90)]
        internal Fill? Fill { get; init; }

        /// <summary>Whether <see cref="Fill"/> is new. The file gets it with the commit.</summary>
        [Field(91)]
        internal bool StartsFill { get; init; }

        /// <summary>The grant under which a mount's commits may open follow-ups, or null.</summary>
        [Field(170)]
        internal SeriesGrant? Series { get; init; }

        /// <inheritdoc cref="Content.FirstEpoch"/>
        [Field(120)]
        internal ulong FirstEpoch { get; init; }

        /// <summary>How the replaced file moves to the recycle bin, or null if it does not.</summary>
        [Field(300)]
        internal BinPlan? Bin { get; init; }

        /// <summary>Whether one replica is enough for the update, because a single server has no other disk.</summary>
        [Field(380)]
        internal bool IsOnLastDisk { get; init; }

        /// <summary>For a sync client's save, an unused id for the replaced file. Otherwise 0.</summary>
        [Field(410)]
        internal FileId SpareId { get; init; }

        /// <summary>Whether the new file takes over the inode, and so the mounts' open descriptors.</summary>
        internal bool InheritsInode => Continues && SpareId == default;

        /// <summary>Returns the content of the new file that this plan stores.</summary>
        internal Content ContentOf(FileCommitted commit) =>
            new(commit.Size, commit.Checksum, Layout, commit.Locations) { Lineage = Lineage, FirstEpoch = FirstEpoch };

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
    [Message("dir.renew-open")]
    internal sealed partial record RenewOpen(DirectoryId Directory, Call Call, [Field(3)] OpenId Open) : ICommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            directory.Opens.TryGetValue(Open, out var open) ? [open.Name] : [];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => OpenRules.Renew(directory, this, facts);
    }

    [Message("dir.opened")]
    public sealed partial record FileOpened(DirectoryId Directory, OpId Op, [Field(3)] OpenRecord Open)
        : IRememberedReply
    {
        /// <inheritdoc cref="FstProtocol.CommitFile.Receipt"/>
        [NotEncoded("remembered")]
        [Field(4)]
        internal string Receipt { get; init; } = "";

        /// <summary>The file that an inline open has committed. Null for other opens, and for a retry.</summary>
        [NotEncoded("remembered")]
        [Field(5)]
        internal FileRecord? Stored { get; init; }
    }

    /// <summary>Rejects an inline commit, which may succeed as a regular upload.</summary>
    [Message("dir.open-needed")]
    internal sealed partial record OpenNeeded(DirectoryId Directory, OpId Op) : IReply;

    [Message("dir.e.opened")]
    public sealed partial record OpenStored(Stamp Stamp, [Field(2)] OpenRecord Open) : IEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOpen(Open);

        /// <summary>Names the entry although it is unchanged, because its commit is likely to come next.</summary>
        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Open.Name);

        IRememberedReply? IEvent.ReplyOf(DirectoryId directory) => new FileOpened(directory, Stamp.Op, Open);
    }

    [Message("dir.e.open-renewed")]
    internal sealed partial record OpenRenewed(
        Stamp Stamp,
        [Field(2)] OpenId Open,
        [Field(3, Signed = false)] Instant Expires
    ) : IRepeatableEvent
    {
        /// <inheritdoc cref="OpenRecord.IsIdle"/>
        [Field(4)]
        public bool IsIdle { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.Opens.TryGetValue(Open, out var open)
                ? directory.WithOpen(open with { Expires = Expires, IsIdle = IsIdle })
                : directory;

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    [Message("dir.e.committed")]
    public sealed partial record FileCommitted(
        Stamp Stamp,
        [Field(2)] OpenId Open,
        [Field(3)] ulong Size,
        [Field(4)] Checksum Checksum,
        [Field(5)] ImmutableArray<FsId> Locations,
        [Field(6)] Instant Modified
    ) : IRepeatableEvent
    {
        /// <summary>The handover of the replaced file, or null if it is deleted.</summary>
        [Field(12)]
        public Handover? Leaves { get; init; }

        /// <summary>The follow-up open that the client holds after an update, if any.</summary>
        [Field(13)]
        public OpenRecord? Next { get; init; }

        /// <summary>The fills of the file after an update.</summary>
        [Field(90)]
        internal ImmutableArray<Fill> Fills { get; init; } = [];

        /// <inheritdoc cref="FstProtocol.CommitFile.Unwritten"/>
        [Field(170)]
        internal string? Unwritten { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithCommit(this);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            if (!before.Opens.TryGetValue(Open, out var open))
                return Touched.Nothing;
            // The file itself may have data to delete at locations that it no longer uses.
            var leaves =
                open.Plan is { Converts: not null } or { Fill: not null } || !open.Plan.LeftBehind(Locations).IsEmpty;
            return Touched.Entry(open.Name, Leaves) with { Detached = leaves ? [open.File] : [] };
        }
    }

    /// <summary>Records that opens expired or were abandoned by their data server.</summary>
    [Message("dir.e.opens-ended")]
    public sealed partial record OpensEnded(Stamp Stamp, [Field(2)] ImmutableArray<OpenId> Opens) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOpensEnded(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    /// <summary>A grant to write a file, with the values that become its record at commit.</summary>
    /// <param name="Fresh">Whether the name must still be free at commit.</param>
    [Wire("open-record")]
    public sealed partial record OpenRecord(
        [Field(1)] OpenId Id,
        [Field(2)] string Name,
        [Field(3)] FileId File,
        [Field(4)] Owner Owner,
        [Field(5)] uint Mode,
        [Field(6)] OpenPlan Plan,
        [Field(7)] bool Fresh,
        [Field(8)] Instant Expires
    )
    {
        /// <summary>Whether the data server has stopped renewing the open, which then reserves no quota.</summary>
        [Field(9)]
        internal bool IsIdle { get; init; }

        /// <summary>
        /// The position among the concurrent uploads of the name; a later one has a higher rank. An open of rank 0
        /// ended all earlier ones.
        /// </summary>
        [Field(10)]
        internal ulong Rank { get; init; }
    }
}
