using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>The requests with which clients and mirrors read a tree and its change feed.</summary>
internal static partial class FeedProtocol
{
    public const int MaxNames = 256;

    /// <summary>The cursor that selects the oldest change in the feed.</summary>
    public const string Oldest = "oldest";

    /// <summary>Returns <see cref="Changes"/>, or ESTALE if the feed lacks some changes since the cursor.</summary>
    /// <param name="Path">The root of a tree, or a directory in it.</param>
    /// <param name="Since">The cursor to read from, or empty to get only the newest cursor.</param>
    [Message("gw.read-changes")]
    public sealed partial record ReadChanges(Head Head, string Path, [Field(3)] string Since) : ILook, IPathRequest
    {
        /// <summary>Whether the response contains raw feed rows instead of changes with paths.</summary>
        [Field(4)]
        public bool WantsRows { get; init; }

        /// <summary>
        /// If set, the path is a bucket, and changes are left out in the folders that this user cannot list. A user who
        /// is not in the bucket's team stands for its owner.
        /// </summary>
        [Field(5)]
        public uint? Viewer { get; init; }

        string IRequest.Command => "Changes";
    }

    /// <param name="Store">The id of the metadata store and the number of times it was restored.</param>
    [Message("gw.changes")]
    public sealed partial record Changes(
        OpId Op,
        [Field(2, 3, 4)] ChangePage Page,
        [Field(5)] DirectoryId Tree,
        [Field(6)] string Store
    ) : IFinal
    {
        [Field(7)]
        public ImmutableArray<FeedRow> Rows { get; init; } = [];

        /// <summary>The tree's term, which increases with each failover.</summary>
        [Field(8)]
        public ulong Term { get; init; }

        /// <summary>Whether the tree is demoted, so no change follows those committed before the request.</summary>
        [Field(9)]
        public bool IsDemoted { get; init; }
    }

    /// <summary>Returns <see cref="Described"/> for as many of the names as fit into one message.</summary>
    /// <param name="Path">The root of the tree.</param>
    [Message("gw.describe")]
    public sealed partial record Describe(Head Head, string Path, [Field(3)] ImmutableArray<TreeName> Names)
        : ILook,
            IPathRequest
    {
        /// <summary>Whether to list the entries that follow the single specified name.</summary>
        [Field(4)]
        public bool IsListing { get; init; }

        /// <summary>
        /// The digest of the <see cref="Described.Site"/> that the caller has, or any other text if it has none. A
        /// mirror of format 5 leaves it empty, and gets neither the site nor earlier S3 versions.
        /// </summary>
        [Field(5)]
        public string KnownSite { get; init; } = "";

        /// <summary>Whether the response includes <see cref="Described.Applied"/>.</summary>
        [Field(6)]
        public bool WantsApplied { get; init; }

        /// <summary>The wanted part of <see cref="Described.Site"/>, counted from 1, or 0 for all of it.</summary>
        [Field(7)]
        public uint SitePart { get; init; }

        string IRequest.Command => "Describe";
    }

    /// <param name="Next">The name after which to continue the listing, or empty if it is complete.</param>
    [Message("gw.described")]
    public sealed partial record Described(
        OpId Op,
        [Field(2)] ImmutableArray<Description> Entries,
        [Field(3)] string Next
    ) : IFinal
    {
        /// <summary>The site's accounts as JSON, or empty if they are those that the caller has.</summary>
        [Field(4)]
        public string Site { get; init; } = "";

        /// <summary>The changes that the tree had applied as a mirror, as JSON, or empty if that is unknown.</summary>
        [Field(5)]
        public string Applied { get; init; } = "";

        /// <summary>The digest of the whole text if <see cref="Site"/> is a part of it, otherwise empty.</summary>
        [Field(6)]
        public string SiteDigest { get; init; } = "";
    }

    /// <param name="Entry">The entry. Null without an error means that the name does not exist.</param>
    /// <param name="Why">ENOENT if the directory was removed or moved out of the tree.</param>
    [Wire("tree-description")]
    public sealed partial record Description(
        [Field(1)] TreeEntry? Entry,
        [Field(2)] Errno Why = Errno.None,
        [Field(3)] string Text = ""
    );
}
