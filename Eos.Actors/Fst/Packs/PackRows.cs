using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The bytes of the rows of a <see cref="PackIndex"/>, but for those of files.</summary>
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

    public static readonly Shape<(PackPosition Position, ImmutableArray<UnsettledItem> Unsettled)> Summary = new(
        "pack-summary",
        (v, w) =>
        {
            w.UInt(1, v.Position.Pack);
            w.UInt(2, (ulong)v.Position.Offset);
            w.Parts(3, Item, v.Unsettled);
        },
        r => (new PackPosition(r.UInt32(1), (long)r.UInt(2)), r.Parts(3, Item))
    );

    public static readonly Shape<PackUse> Use = new(
        "pack-use",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Items);
            w.UInt(2, (ulong)v.Living);
            w.UInt(3, (ulong)v.Length);
        },
        r => new PackUse((int)r.UInt(1), (long)r.UInt(2), (long)r.UInt(3))
    );
}
