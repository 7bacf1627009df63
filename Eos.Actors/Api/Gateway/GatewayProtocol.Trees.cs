using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Gateway;

// Requests on whole trees. A walk may take hours. It runs at most a few parts ahead of the client's acknowledgements,
// and stops if the client stops responding. Its order is fixed, so an interrupted walk resumes after the last path
// received.
public static partial class GatewayProtocol
{
    /// <summary>
    /// Removes a directory tree or a single file. Not atomic: entries that cannot be removed are reported and remain.
    /// The response is <see cref="TreeDone"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.rm-tree")]
    public sealed partial record RemoveTree(Head Head, string Path) : IPathRequest
    {
        /// <summary>Whether to bypass the recycle bin. Root only.</summary>
        [Field(12)]
        public bool IsForced { get; init; }

        /// <summary>Whether to suppress workflow events. Sudoers only.</summary>
        [Field(14)]
        internal bool SkipsWorkflows { get; init; }

        /// <summary>Whether to only check that the whole tree may be removed, without changing anything.</summary>
        [Field(16)]
        internal bool IsTrial { get; init; }

        /// <summary>Whether S3 versions are kept even if the tree contains their whole bucket.</summary>
        [Field(15)]
        internal bool KeepsHistory { get; init; }

        /// <summary>The name under which the recycle bin records an entry that was renamed aside, or empty.</summary>
        [Field(17)]
        internal string OriginalName { get; init; } = "";

        string IRequest.Command => "RmTree";
    }

    /// <summary>
    /// Finds the matching entries below a path, depth-first in name order. The response is <see cref="TreeDone"/>.
    /// </summary>
    /// <param name="After">The last path of an earlier part to resume after, or empty to start.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.find")]
    public sealed partial record Find(Head Head, string Path, [Field(3)] string After, [Field(4)] FindQuery Query)
        : ILook,
            IPathRequest
    {
        string IRequest.Command => "Find";
    }

    /// <summary>
    /// Cross-checks all namespace records and reports each inconsistency as a fault. Root only. The response is
    /// <see cref="TreeDone"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.check")]
    public sealed partial record CheckNamespace(Head Head) : IInstanceRequest
    {
        /// <summary>The <see cref="TreePart.At"/> of an earlier run to resume after, or empty to start.</summary>
        [Field(2)]
        internal string After { get; init; } = "";

        string IRequest.Command => "CheckNamespace";
    }

    /// <summary>
    /// Checks whether a request walks a whole tree. A client that stops reading must abandon such a request.
    /// </summary>
    public static bool IsWalk(IRequest request) =>
        request is RemoveTree or Find or CheckNamespace or IOwnershipRequest { Recursive: true };

    /// <summary>Acknowledges that the client has consumed all parts up to this sequence number.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.acknowledge")]
    public sealed partial record Acknowledge([Field(1)] OpId Op, [Field(3)] OpId Run, [Field(2)] uint Sequence);

    /// <summary>Cancels a tree walk whose results the client no longer needs.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.abandon")]
    public sealed partial record Abandon([Field(1)] OpId Op);

    /// <summary>Carries one batch of results of a tree walk.</summary>
    /// <param name="Run">The id of the run. It changes when the walk restarts, on any gateway.</param>
    /// <param name="Sequence">The number of the part within the run, starting at 1.</param>
    /// <param name="At">The position reached. Pass it as <see cref="Find.After"/> to resume.</param>
    /// <param name="Files">The number of files found or processed since the run began.</param>
    [Message("gw.r.tree")]
    public sealed partial record TreePart(
        OpId Op,
        [Field(5)] OpId Run,
        [Field(2)] uint Sequence,
        [Field(6)] string At,
        [Field(3)] ulong Files,
        [Field(4)] ulong Directories,
        [Field(7)] ImmutableArray<TreeRow> Rows,
        [Field(8)] ImmutableArray<TreeFault> Faults
    ) : IReply;

    /// <summary>Indicates that a tree walk has finished.</summary>
    /// <param name="Faults">The number of failures. <paramref name="First"/> is the errno of the first.</param>
    [Message("gw.r.tree-done")]
    public sealed partial record TreeDone(
        OpId Op,
        [Field(2)] ulong Files,
        [Field(3)] ulong Directories,
        [Field(4)] ulong Faults,
        [Field(5)] Errno First
    ) : IMade
    {
        /// <summary>The recycle bin key of the removed tree or file, or empty if it was not recycled.</summary>
        [Field(12)]
        public string RestoreKey { get; init; } = "";

        [Field(13)]
        public string Warning { get; init; } = "";
    }

    /// <summary>Describes an entry that a search has found. The records are set only if requested.</summary>
    /// <param name="Target">The target of a symbolic link.</param>
    [Wire("tree-row")]
    public sealed partial record TreeRow([Field(1)] string Path, [Field(2)] EntryKind Kind, [Field(3)] string Target)
    {
        [Field(4)]
        public FileRecord? File { get; init; }

        [Field(5)]
        public DirectoryRecord? Directory { get; init; }

        /// <summary>The totals of a directory's direct entries.</summary>
        [Field(6)]
        public DirectoryCounts Counts { get; init; }

        /// <summary>The totals of the whole tree below a directory.</summary>
        [Field(8)]
        public TreeCounts Tree { get; init; }

        /// <summary>The directory that contains a file.</summary>
        [Field(7)]
        public DirectoryId Parent { get; init; }

        /// <summary>The filesystems that were ordered to delete the file and have not confirmed it yet.</summary>
        [Field(9)]
        public ImmutableArray<FsId> Unlinked { get; init; } = [];
    }

    [Wire("tree-fault")]
    public sealed partial record TreeFault([Field(1)] string Path, [Field(2)] Errno Why, [Field(3)] string Text)
    {
        [Field(4)]
        internal ErrorReason Reason { get; init; }
    }

    /// <summary>Holds the criteria of a search. An entry must meet all criteria that are specified.</summary>
    [Wire("find-query")]
    public sealed partial record FindQuery
    {
        public static readonly FindQuery Everything = new();

        [Field(1)]
        public bool Files { get; init; } = true;

        [Field(2)]
        public bool Directories { get; init; } = true;

        /// <summary>The max depth to search: 0 for only the path itself, or null for no limit.</summary>
        [Field(3)]
        public uint? MaxDepth { get; init; }

        /// <summary>The amount of information to return for each entry.</summary>
        [Field(4)]
        public FindDetail Detail { get; init; }

        /// <summary>A regular expression that must match part of the name, or empty for any name.</summary>
        [Field(5)]
        public string Name { get; init; } = "";

        [Field(6)]
        public uint? Uid { get; init; }

        [Field(7)]
        public uint? NotUid { get; init; }

        [Field(8)]
        public uint? Gid { get; init; }

        [Field(9)]
        public uint? NotGid { get; init; }

        /// <summary>The mode to match. For values up to 0777, only the lowest nine bits are compared.</summary>
        [Field(10)]
        public uint? Mode { get; init; }

        [Field(11)]
        public uint? NotMode { get; init; }

        [Field(12)]
        public Instant? ChangedBefore { get; init; }

        [Field(13)]
        public Instant? ChangedAfter { get; init; }

        [Field(14)]
        public Instant? ModifiedBefore { get; init; }

        [Field(15)]
        public Instant? ModifiedAfter { get; init; }

        /// <summary>The key of an attribute that entries must have, or empty for no such filter.</summary>
        [Field(16)]
        public string Attribute { get; init; } = "";

        /// <summary>The value that <see cref="Attribute"/> must have, or <c>*</c> for any value.</summary>
        [Field(17)]
        public string Value { get; init; } = "*";

        /// <summary>Whether to match only empty files.</summary>
        [Field(18)]
        public bool Empty { get; init; }

        /// <summary>Whether to match only files with replicas in several groups.</summary>
        [Field(19)]
        public bool MixedGroups { get; init; }

        /// <summary>Whether to match only files with more or fewer replicas than their layout requires.</summary>
        [Field(20)]
        public bool WrongStripes { get; init; }

        /// <summary>Whether to match only entries whose ACLs cannot be parsed.</summary>
        [Field(21)]
        public bool FaultyAcl { get; init; }

        /// <summary>Whether to skip file versions.</summary>
        [Field(22)]
        public bool SkipVersions { get; init; }
    }

    /// <summary>Specifies what a search returns for each entry. New values may only be appended.</summary>
    public enum FindDetail
    {
        /// <summary>Only the path.</summary>
        Paths = 0,

        /// <summary>The full metadata.</summary>
        Records = 1,

        /// <summary>Nothing; the entries are only counted.</summary>
        Counts = 2,
    }
}
