using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Namespace;

// Uploading, removing and renaming files, and their replicas.
public static partial class DirectoryProtocol
{
    // commands

    /// <summary>
    /// Opens a file for writing. Answered <see cref="FileOpened"/>. The latest open of a name is the current one.
    /// </summary>
    public sealed record OpenFile(DirectoryId Directory, Call Call, string Name, bool Overwrite, OpenPlan Plan)
        : IFileCommand
    {
        /// <summary>Its commit is about to follow, and is stored together with it.</summary>
        internal bool IsSmall { get; init; }

        /// <summary>A hard link has led here: ENOENT if its file has gone elsewhere.</summary>
        internal bool MustExist { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => OpenRules.OpenFile(directory, this, facts);
    }

    /// <summary>
    /// What the gateway has prepared for a new file: its number, where its bytes go and how they are checked.
    /// </summary>
    /// <param name="Size">What the client promised, if it did.</param>
    public sealed record OpenPlan(FileId File, LayoutId Layout, ImmutableArray<FsId> Locations, ulong? Size)
    {
        /// <summary>What is replaced becomes a version; null: it is removed.</summary>
        public VersionPlan? Versions { get; init; }

        /// <summary>Bytes that quota left for the file when it was opened; null: any number.</summary>
        public ulong? Limit { get; init; }

        /// <summary>Bytes that are accounted for until it is known how many come.</summary>
        public ulong Booking { get; init; }

        /// <summary>The file that must have the name, at open and commit, else ESTALE; null: any, or none.</summary>
        public FileId? Replaces { get; init; }

        /// <summary>
        /// The open whose bytes are changed in place: the file stays the same; null: a new one is stored.
        /// </summary>
        public OpenId? Updates { get; init; }

        /// <summary>
        /// The bytes are those that this open wrote, in another layout, and the file stays what it is; null: they are a
        /// client's.
        /// </summary>
        public OpenId? Converts { get; init; }

        /// <summary>Permission bits of a new file; null: the default ones.</summary>
        internal uint? Mode { get; init; }

        /// <summary>The caller has the file open already: his rights were judged then.</summary>
        internal bool IsHeldOpen { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.OpenWrite.Continues"/>
        internal bool Continues { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.OpenUpdate.IsAppend"/>
        internal bool IsAppend { get; init; }

        /// <inheritdoc cref="FileImport"/>
        internal FileImport? Import { get; init; }

        /// <inheritdoc cref="OpenHandle.Unwritten"/>
        internal string Unwritten { get; init; } = "";

        /// <summary>See <see cref="Gateway.GatewayProtocol.OpenWrite.OfNewKey"/>; null: it is a plain file.</summary>
        internal ImmutableSortedDictionary<string, string>? OfNewKey { get; init; }

        /// <summary>Null: the file does not lie in a versioned bucket.</summary>
        internal BucketRules? Bucket { get; init; }

        /// <summary>
        /// Of an update: the staged copy that keeps the S3 version which it changes. Null: there is none.
        /// </summary>
        internal FileId? Preserves { get; init; }

        /// <summary>The attributes for the content type and encoding of an HTTP upload; null: it has none.</summary>
        internal ImmutableSortedDictionary<string, string>? Headers { get; init; }

        /// <inheritdoc cref="OpenHandle.Settings"/>
        internal FileSettings? Settings { get; init; }

        /// <summary>Of an erasure-coded file: the places that have not got their stripes.</summary>
        public ImmutableArray<FsId> WithoutStripes(ImmutableArray<FsId> stored) =>
            Layout.IsCoded ? LeftBehind(stored) : [];

        /// <summary>The places that have not got the bytes.</summary>
        internal ImmutableArray<FsId> LeftBehind(ImmutableArray<FsId> stored) => [.. Locations.Except(stored)];
    }

    /// <summary>
    /// The transfer of an open still runs: the open does not expire. Answered <see cref="Done"/>; EPERM: the caller
    /// may commit no more.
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
        /// <summary>ENOTEMPTY if the file has versions.</summary>
        public bool IsAlone { get; init; }

        /// <summary>The file that must have the name, unless it is a link, else ESTALE; null: any.</summary>
        public FileId? Only { get; init; }

        /// <summary>EBUSY if the file is being written, or has other bytes than this open's; null: any.</summary>
        internal OpenId? Unwritten { get; init; }

        /// <summary>A sudoer wants no workflows, so a copy on tape stays there.</summary>
        internal bool SkipsWorkflows { get; init; }

        /// <summary>
        /// It is an editor's backup, and becomes a version of its <see cref="FormerName"/>. Null: it goes.
        /// </summary>
        internal VersionPlan? AsVersion { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            EntryRules.RemoveFile(directory, this, facts);
    }

    /// <summary>Gives up one place of a file; its bytes there go. Root only; EBUSY for the last place.</summary>
    public sealed record DropReplica(DirectoryId Directory, Call Call, string Name, FsId Fs) : IFileCommand
    {
        /// <summary>EAGAIN if the file has other bytes now, or has lost one of these.</summary>
        internal VerifiedReplicas? Keeping { get; init; }

        /// <inheritdoc cref="FstProtocol.AttachReplica.Condition"/>
        internal PlaceCondition? Condition { get; init; }

        /// <summary>
        /// The filesystem has bytes of the file, and is no place of it. EAGAIN if it is, or may become one.
        /// </summary>
        internal bool IsUnregistered { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            ReplicaRules.DropReplica(directory, this, facts);
    }

    /// <summary>The filesystems that have read one version of a file whole, and found it right.</summary>
    internal sealed record VerifiedReplicas(FileId File, OpenId Open, uint Generation, ImmutableArray<FsId> Good);

    /// <summary>
    /// Gives an entry another name here. <paramref name="Overwrite"/>: a file of the new name is replaced.
    /// </summary>
    public sealed record Rename(DirectoryId Directory, Call Call, string From, string To, bool Overwrite) : ICommand
    {
        /// <summary>What becomes of the file that is replaced; null: it is removed.</summary>
        public Displacement? Displaces { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            Displaces is { Versions: not null } ? [From, To, HiddenNames.VersionsOf(To)] : [From, To];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.Rename(directory, this, facts);
    }

    // replies

    public sealed record FileOpened(DirectoryId Directory, OpId Op, OpenRecord Open) : IRememberedReply
    {
        /// <inheritdoc cref="FstProtocol.CommitFile.Receipt"/>
        internal string Receipt { get; init; } = "";
    }

    // events

    public sealed record OpenStored(Stamp Stamp, OpenRecord Open) : IEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOpen(Open);

        /// <summary>The entry is the same until the commit, which is likely to come next.</summary>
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
        /// <summary>Where the file goes that is replaced; null: it is removed.</summary>
        public Handover? Leaves { get; init; }

        /// <summary>Of an update: its client has this open now.</summary>
        public OpenRecord? Next { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithCommit(this);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            if (!before.Opens.TryGetValue(Open, out var open))
                return Touched.Nothing;
            // the file itself may have bytes at places that it has no more
            var leaves = open.Plan.Converts is not null || !open.Plan.LeftBehind(Locations).IsEmpty;
            return Touched.Entry(open.Name, Leaves) with { Detached = leaves ? [open.File] : [] };
        }
    }

    /// <summary>Opens ended without a file: abandoned by the server or out of time.</summary>
    public sealed record OpensEnded(Stamp Stamp, ImmutableArray<OpenId> Opens) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithOpensEnded(this);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Nothing;
    }

    public sealed record FileRemoved(Stamp Stamp, string Name) : IDoneEvent
    {
        /// <summary>Where the file goes; null: nowhere.</summary>
        public Handover? Leaves { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithoutFile(Name, Leaves, Stamp.At).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entry(Name, Leaves);
    }

    public sealed record EntryRenamed(Stamp Stamp, string From, string To) : IDoneEvent
    {
        /// <summary>Where the file goes that is replaced; null: it is removed.</summary>
        public Handover? Leaves { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithRenamed(this).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            var target = Touched.Entry(To, Leaves);
            return target with { Names = target.Names.Add(From) };
        }
    }

    /// <summary>
    /// A filesystem has a replica of the file from now on, and another one, if one is named, has it no more.
    /// </summary>
    public sealed record ReplicaAttached(Stamp Stamp, string Name, FileId File, FsId Fs, FsId? Replaced)
        : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithReplicaMoved(Name, File, added: Fs, removed: Replaced);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    /// <summary>A filesystem has no replica of the file any more.</summary>
    public sealed record ReplicaDetached(Stamp Stamp, string Name, FileId File, FsId Fs) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithReplicaMoved(Name, File, added: null, removed: Fs);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    /// <summary>The filesystem has deleted the bytes.</summary>
    public sealed record ReplicasForgotten(Stamp Stamp, FsId Fs, ImmutableArray<FileId> Files) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithDeletionsForgotten(Fs, Files);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Detached = [.. Files.Distinct()] };
    }

    // values that events and replies share

    /// <summary>A granted intention to write: what becomes the file's record at commit.</summary>
    /// <param name="Fresh">True: the name must not be taken by another file at commit.</param>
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
        /// <summary>Its data server has stopped renewing it, so it reserves no quota.</summary>
        internal bool IsIdle { get; init; }
    }
}
