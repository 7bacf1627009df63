using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The codecs of the rows of a <see cref="PackIndex"/>, except for the file rows.</summary>
internal static class PackRows
{
    private static readonly Shape<UnsettledItem> Item = new(
        "unsettled-item",
        (v, w) =>
        {
            w.UInt(1, v.File.Value);
            w.Value(2, KernelShapes.Open, v.Open);
            w.Bytes(3, v.Place.ToBytes());
        },
        r => new UnsettledItem(new FileId(r.UInt(1)), r.Part(2, KernelShapes.Open), ItemPlace.Read(r.Bytes(3).Span))
    );

    public static readonly Shape<IndexSummary> Summary = new(
        "pack-summary",
        (v, w) =>
        {
            w.UInt(1, v.Position.Pack);
            w.UInt(2, (ulong)v.Position.Offset);
            w.Parts(3, Item, v.Unsettled);
            w.Flag(4, v.Digest is not null);
            w.UInt(5, v.Digest ?? 0);
        },
        r => new IndexSummary(
            new PackPosition(r.UInt32(1), (long)r.UInt(2)),
            r.Parts(3, Item),
            r.Flag(4) ? r.UInt32(5) : null
        )
    );

    public static readonly Shape<PackUse> Use = new(
        "pack-use",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Items);
            w.UInt(2, (ulong)v.Living);
            w.UInt(3, (ulong)v.Length);
            w.UInt(4, v.Tag);
            w.UInt(5, (ulong)v.Frames);
        },
        r => new PackUse((int)r.UInt(1), (long)r.UInt(2), (long)r.UInt(3)) { Tag = r.UInt(4), Frames = (int)r.UInt(5) }
    );
}

/// <param name="Digest">See <see cref="IndexDigest.Value"/>.</param>
internal sealed record IndexSummary(PackPosition Position, ImmutableArray<UnsettledItem> Unsettled, uint? Digest);
