using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>The codecs of file and directory records, used by messages, events and snapshots.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RecordShapes
{
    public static readonly Shape<Owner> Owner = new(
        "owner",
        (v, w) =>
        {
            w.UInt(1, v.Uid);
            w.UInt(2, v.Gid);
        },
        r => new Owner(r.UInt32(1), r.UInt32(2))
    );

    public static readonly Shape<Times> Times = new(
        "times",
        (v, w) =>
        {
            w.At(1, v.Changed);
            w.At(2, v.Modified);
            w.At(3, v.Born);
        },
        r => new Times(r.At(1), r.At(2), r.At(3))
    );

    public static readonly Shape<Content> Content = new(
        "content",
        (v, w) =>
        {
            w.UInt(1, v.Size);
            w.Part(2, KernelShapes.Sum, v.Checksum);
            w.UInt(3, v.Layout.Value);
            w.Filesystems(4, v.Locations);
            w.UInt(5, v.Generation);
            w.Flag(6, v.AwaitsReplicas);
            w.Flag(9, v.IsEvicted);
            w.UInt(10, v.Drops);
            if (v.Lineage is { } lineage)
                w.Value(70, PreservedName.Codec, lineage);
        },
        r => new Content(r.UInt(1), r.Part(2, KernelShapes.Sum), new LayoutId(r.UInt32(3)), r.Filesystems(4))
        {
            Generation = r.UInt32(5),
            AwaitsReplicas = r.Flag(6),
            IsEvicted = r.Flag(9),
            Drops = r.UInt32(10),
            Lineage = r.OptionalValue(70, PreservedName.Codec),
        }
    );

    public static readonly Shape<FileRecord> File = new(
        "file",
        (v, w) =>
        {
            w.UInt(1, v.Id.Value);
            w.Value(2, KernelShapes.Open, v.Open);
            w.Value(3, Owner, v.Owner);
            w.UInt(4, v.Mode);
            w.Value(5, Times, v.Times);
            w.Part(6, Content, v.Content);
            w.Map(7, v.Attributes);
            w.Text(8, v.Link);
            w.At(9, v.Accessed);
            w.Flag(30, v.IsHardLink);
            w.UInt(31, v.Origin.Value);
            w.UInt(32, v.Special.Type);
            w.UInt(33, v.Special.Device);
            w.UInt(40, v.SetIds);
            w.Text(41, v.Appends);
            w.Text(43, v.Holes);
            w.Text(44, v.Mirrored);
            w.UInt(45, v.Snapshots.Value);
            w.Part(42, OpenState.Codec, v.Opened);
        },
        r => new FileRecord(
            new FileId(r.UInt(1)),
            r.Part(2, KernelShapes.Open),
            r.Part(3, Owner),
            r.UInt32(4),
            r.Part(5, Times),
            r.Part(6, Content),
            r.Map(7)
        )
        {
            Link = r.Text(8),
            Accessed = r.At(9),
            IsHardLink = r.Flag(30),
            Origin = new FileId(r.UInt(31)),
            Special = new SpecialFile(r.UInt32(32), r.UInt32(33)),
            SetIds = r.UInt32(40),
            Appends = r.Text(41),
            Holes = r.Text(43),
            Mirrored = r.Text(44),
            Snapshots = new DirectoryId(r.UInt(45)),
            Opened = r.OptionalPart(42, OpenState.Codec),
        }
    );

    public static readonly Shape<DirectoryRecord> Directory = new(
        "directory",
        (v, w) =>
        {
            w.UInt(1, v.Id.Value);
            w.UInt(2, v.Parent.Value);
            w.Value(3, Owner, v.Owner);
            w.UInt(4, v.Mode);
            w.Value(5, Times, v.Times);
            w.Map(6, v.Attributes);
            w.Flag(8, v.IsQuotaNode);
            w.UInt(40, v.SetIds);
            w.At(41, v.Accessed);
            w.UInt(42, v.Tree.Value);
            w.Text(43, v.Mirrored);
            w.UInt(44, v.Snapshots.Value);
            w.Flag(45, v.HoldsProc);
            w.UInt(50, v.Exclusion.After);
            w.UInt(51, v.Exclusion.Until);
        },
        r => new DirectoryRecord(
            new DirectoryId(r.UInt(1)),
            new DirectoryId(r.UInt(2)),
            r.Part(3, Owner),
            r.UInt32(4),
            r.Part(5, Times),
            r.Map(6)
        )
        {
            IsQuotaNode = r.Flag(8),
            SetIds = r.UInt32(40),
            Accessed = r.At(41),
            Tree = new DirectoryId(r.UInt(42)),
            Mirrored = r.Text(43),
            Snapshots = new DirectoryId(r.UInt(44)),
            HoldsProc = r.Flag(45),
            Exclusion = new(r.UInt(50), r.UInt(51)),
        }
    );

    public static readonly Shape<DirectoryCounts> Counts = new(
        "counts",
        (v, w) =>
        {
            w.UInt(1, v.Files);
            w.UInt(2, v.Directories);
            w.UInt(3, v.Bytes);
        },
        r => new DirectoryCounts(r.UInt(1), r.UInt(2), r.UInt(3))
    );

    public static readonly Shape<TreeCounts> Tree = new(
        "tree-counts",
        (v, w) =>
        {
            w.UInt(1, v.Files);
            w.UInt(2, v.Directories);
            w.UInt(3, v.Bytes);
            w.At(4, v.Modified);
        },
        r => new TreeCounts(r.UInt(1), r.UInt(2), r.UInt(3), r.At(4))
    );
}
