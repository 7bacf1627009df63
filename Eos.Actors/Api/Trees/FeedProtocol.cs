using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>The requests with which clients and mirrors read a tree and its change feed. Requires format 5.</summary>
internal static class FeedProtocol
{
    public const int MaxNames = 256;

    /// <summary>The cursor that selects the oldest change in the feed.</summary>
    public const string Oldest = "oldest";

    private static readonly Shape<TreeChange> ChangeCodec = new(
        "tree-change",
        (v, w) =>
        {
            w.Text(1, v.Cursor);
            w.UInt(2, (ulong)v.Kind);
            w.Text(3, v.Path);
            w.Flag(4, v.IsDirectory);
            w.UInt(5, v.Id);
            w.UInt(6, v.Size);
            w.Int(7, v.Time.UtcTicks);
            w.Text(8, v.From);
            w.UInt(9, v.Generation);
            w.Text(10, v.ETag);
            w.UInt(11, (ulong)v.Effect);
            w.Text(12, v.Version);
            w.Text(20, v.DerivedETag);
        },
        r => new TreeChange(
            r.Text(1),
            (ChangeKind)r.UInt(2),
            r.Text(3),
            r.Flag(4),
            r.UInt(5),
            r.UInt(6),
            new DateTimeOffset(Math.Clamp(r.Int(7), 0, DateTime.MaxValue.Ticks), TimeSpan.Zero)
        )
        {
            From = r.Text(8),
            Generation = r.UInt32(9),
            ETag = r.Text(10),
            Effect = (KeyEffect)r.UInt(11),
            Version = r.Text(12),
            DerivedETag = r.Text(20),
        }
    );

    private static readonly Shape<Description> DescriptionCodec = new(
        "tree-description",
        (v, w) =>
        {
            w.Part(1, TreeEntry.Codec, v.Entry);
            w.UInt(2, (ulong)v.Why);
            w.Text(3, v.Text);
        },
        r => new Description(r.OptionalPart(1, TreeEntry.Codec), (Errno)r.UInt(2), r.Text(3))
    );

    /// <summary>Returns <see cref="Changes"/>, or ESTALE if the feed lacks some changes since the cursor.</summary>
    /// <param name="Path">The root of a tree, or a directory in it.</param>
    /// <param name="Since">The cursor to read from, or empty to get only the newest cursor.</param>
    public sealed record ReadChanges(Head Head, string Path, string Since) : ILook, IPathRequest
    {
        /// <summary>Whether the response contains raw feed rows instead of changes with paths.</summary>
        public bool WantsRows { get; init; }

        string IRequest.Command => "Changes";
    }

    /// <param name="Store">The id of the metadata store and the number of times it was restored.</param>
    public sealed record Changes(OpId Op, ChangePage Page, DirectoryId Tree, string Store) : IFinal
    {
        public ImmutableArray<FeedRow> Rows { get; init; } = [];

        /// <summary>The tree's term, which increases with each failover.</summary>
        public ulong Term { get; init; }

        /// <summary>Whether the tree is demoted, so no change follows those committed before the request.</summary>
        public bool IsDemoted { get; init; }
    }

    /// <summary>Returns <see cref="Described"/> for as many of the names as fit into one message.</summary>
    /// <param name="Path">The root of the tree.</param>
    public sealed record Describe(Head Head, string Path, ImmutableArray<TreeName> Names) : ILook, IPathRequest
    {
        /// <summary>Whether to list the entries that follow the single specified name.</summary>
        public bool IsListing { get; init; }

        /// <summary>
        /// The digest of the <see cref="Described.Site"/> that the caller has, or any other text if it has none. A
        /// mirror of format 5 leaves it empty, and gets neither the site nor earlier S3 versions.
        /// </summary>
        public string KnownSite { get; init; } = "";

        /// <summary>Whether the response includes <see cref="Described.Applied"/>.</summary>
        public bool WantsApplied { get; init; }

        string IRequest.Command => "Describe";
    }

    /// <param name="Next">The name after which to continue the listing, or empty if it is complete.</param>
    public sealed record Described(OpId Op, ImmutableArray<Description> Entries, string Next) : IFinal
    {
        /// <summary>The site's accounts as JSON, or empty if they are those that the caller has.</summary>
        public string Site { get; init; } = "";

        /// <summary>The changes that the tree had applied as a mirror, as JSON, or empty if that is unknown.</summary>
        public string Applied { get; init; } = "";
    }

    /// <param name="Entry">The entry. Null without an error means that the name does not exist.</param>
    /// <param name="Why">ENOENT if the directory was removed or moved out of the tree.</param>
    public sealed record Description(TreeEntry? Entry, Errno Why = Errno.None, string Text = "");

    public static IEnumerable<Manifest> Manifests =>
        [
            GatewayWire.Request<ReadChanges>(
                "gw.read-changes",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Text(3, m.Since);
                    w.Flag(4, m.WantsRows);
                },
                r => new ReadChanges(GatewayWire.HeadOf(r), r.Text(2), r.Text(3)) { WantsRows = r.Flag(4) }
            ),
            GatewayWire.Reply<Changes>(
                "gw.changes",
                (m, w) =>
                {
                    w.Parts(2, ChangeCodec, m.Page.Changes);
                    w.Text(3, m.Page.Cursor);
                    w.Flag(4, m.Page.HasMore);
                    w.UInt(5, m.Tree.Value);
                    w.Text(6, m.Store);
                    w.Parts(7, FeedRow.Codec, m.Rows);
                    w.UInt(8, m.Term);
                    w.Flag(9, m.IsDemoted);
                },
                r => new Changes(
                    GatewayWire.OpOf(r),
                    new ChangePage(r.Parts(2, ChangeCodec), r.Text(3), r.Flag(4)),
                    new DirectoryId(r.UInt(5)),
                    r.Text(6)
                )
                {
                    Rows = r.Parts(7, FeedRow.Codec),
                    Term = r.UInt(8),
                    IsDemoted = r.Flag(9),
                }
            ),
            GatewayWire.Request<Describe>(
                "gw.describe",
                (m, w) =>
                {
                    w.Text(2, m.Path);
                    w.Parts(3, TreeName.Codec, m.Names);
                    w.Flag(4, m.IsListing);
                    w.Text(5, m.KnownSite);
                    w.Flag(6, m.WantsApplied);
                },
                r => new Describe(GatewayWire.HeadOf(r), r.Text(2), r.Parts(3, TreeName.Codec))
                {
                    IsListing = r.Flag(4),
                    KnownSite = r.Text(5),
                    WantsApplied = r.Flag(6),
                }
            ),
            GatewayWire.Reply<Described>(
                "gw.described",
                (m, w) =>
                {
                    w.Parts(2, DescriptionCodec, m.Entries);
                    w.Text(3, m.Next);
                    w.Text(4, m.Site);
                    w.Text(5, m.Applied);
                },
                r => new Described(GatewayWire.OpOf(r), r.Parts(2, DescriptionCodec), r.Text(3))
                {
                    Site = r.Text(4),
                    Applied = r.Text(5),
                }
            ),
        ];
}
