using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Namespace;

// Messages for removing and renaming files, and for changing their replicas.
public static partial class DirectoryProtocol
{
    // Commands.

    [Message("dir.remove-file")]
    public sealed partial record RemoveFile(DirectoryId Directory, Call Call, string Name) : IFileCommand
    {
        /// <summary>Whether to fail with ENOTEMPTY if the file has versions.</summary>
        [Field(12)]
        public bool IsAlone { get; init; }

        /// <summary>The file that must have the name (else ESTALE, except for links), or null for any.</summary>
        [Field(13)]
        public FileId? Only { get; init; }

        /// <summary>If set, fails with EBUSY if the file is being written or its data is not this open's.</summary>
        [Field(14)]
        internal OpenId? Unwritten { get; init; }

        /// <summary>Whether a sudoer has disabled workflows, so that a copy on tape is kept.</summary>
        [Field(15)]
        internal bool SkipsWorkflows { get; init; }

        /// <summary>
        /// If set, the file is an editor's backup and becomes a version of its <see cref="FormerName"/>.
        /// </summary>
        [Field(16)]
        internal VersionPlan? AsVersion { get; init; }

        /// <inheritdoc cref="Gateway.GatewayProtocol.RemoveFile.OnlyTag"/>
        [Field(170)]
        internal string OnlyTag { get; init; } = "";

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            EntryRules.RemoveFile(directory, this, facts);
    }

    /// <summary>Removes a location of a file and deletes its data. Root only; EBUSY for the last location.</summary>
    [Message("dir.drop-replica")]
    public sealed partial record DropReplica(DirectoryId Directory, Call Call, string Name, [Field(4)] FsId Fs)
        : IFileCommand
    {
        /// <summary>If set, the drop fails with EAGAIN if the file has changed or lost one of these replicas.</summary>
        [Field(5)]
        internal VerifiedReplicas? Keeping { get; init; }

        /// <inheritdoc cref="FstProtocol.AttachReplica.Condition"/>
        [Field(6)]
        internal PlaceCondition? Condition { get; init; }

        /// <summary>
        /// Whether the replica is unregistered. Fails with EAGAIN if its filesystem is, or may become, a location of
        /// the file.
        /// </summary>
        [Field(7)]
        internal bool IsUnregistered { get; init; }

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            ReplicaRules.DropReplica(directory, this, facts);
    }

    /// <summary>The filesystems that have read one generation of a file in full and found it intact.</summary>
    [Wire("verified-replicas")]
    internal sealed partial record VerifiedReplicas(
        [Field(1)] FileId File,
        [Field(2)] OpenId Open,
        [Field(3)] uint Generation,
        [Field(4)] ImmutableArray<FsId> Good
    );

    /// <summary>
    /// Renames an entry within the directory. If <c>Overwrite</c> is set, it replaces an existing file.
    /// </summary>
    [Message("dir.rename")]
    public sealed partial record Rename(
        DirectoryId Directory,
        Call Call,
        [Field(3)] string From,
        [Field(4)] string To,
        [Field(5)] bool Overwrite
    ) : ICommand
    {
        /// <summary>Where the replaced file goes, or null if it is deleted.</summary>
        [Field(12)]
        public Displacement? Displaces { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            Displaces is { Versions: not null } ? [From, To, HiddenNames.VersionsOf(To)] : [From, To];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => EntryRules.Rename(directory, this, facts);
    }

    // Replies.

    // Events.

    [Message("dir.e.file-removed")]
    public sealed partial record FileRemoved(Stamp Stamp, [Field(2)] string Name) : IDoneEvent
    {
        /// <summary>The handover of the removed file, or null if it is deleted.</summary>
        [Field(12)]
        public Handover? Leaves { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithoutFile(Name, Leaves, Stamp.At).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entry(Name, Leaves);
    }

    [Message("dir.e.renamed")]
    public sealed partial record EntryRenamed(Stamp Stamp, [Field(2)] string From, [Field(3)] string To) : IDoneEvent
    {
        /// <summary>The handover of the replaced file, or null if it is deleted.</summary>
        [Field(12)]
        public Handover? Leaves { get; init; }

        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithRenamed(this).ModifiedAt(Stamp.At);

        Touched IEvent.TouchedIn(DirectoryState before)
        {
            var target = Touched.Entry(To, Leaves);
            return target with { Names = target.Names.Add(From) };
        }
    }

    /// <summary>Records that a file gained a location, optionally in place of another one.</summary>
    [Message("dir.e.replica-attached")]
    public sealed partial record ReplicaAttached(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] FileId File,
        [Field(4)] FsId Fs,
        [Field(5)] FsId? Replaced
    ) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithReplicaMoved(Name, File, added: Fs, removed: Replaced);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    [Message("dir.e.replica-detached")]
    public sealed partial record ReplicaDetached(
        Stamp Stamp,
        [Field(2)] string Name,
        [Field(3)] FileId File,
        [Field(4)] FsId Fs
    ) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) =>
            directory.WithReplicaMoved(Name, File, added: null, removed: Fs);

        Touched IEvent.TouchedIn(DirectoryState before) => Touched.Entries(Name);
    }

    /// <summary>Records that replica deletions on a filesystem are no longer pending.</summary>
    [Message("dir.e.forgotten")]
    public sealed partial record ReplicasForgotten(
        Stamp Stamp,
        [Field(2)] FsId Fs,
        [Field(3)] ImmutableArray<FileId> Files
    ) : IRepeatableEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithDeletionsForgotten(Fs, Files);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Detached = [.. Files.Distinct()] };
    }

    // Values shared by events and replies.
}
