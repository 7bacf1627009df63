using System.Collections.Immutable;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The codecs of the rows of a <see cref="PackIndex"/>, except for the file rows.</summary>
internal static class PackRows
{
    public static readonly Shape<IndexSummary> Summary = new(
        "pack-summary",
        (v, w) =>
        {
            w.UInt(1, v.Position.Pack);
            w.UInt(2, (ulong)v.Position.Offset);
            w.Parts(3, UnsettledItem.Codec, v.Unsettled);
            w.Flag(4, v.Digest is not null);
            w.UInt(5, v.Digest ?? 0);
        },
        r => new IndexSummary(
            new PackPosition(r.UInt32(1), (long)r.UInt(2)),
            r.Parts(3, UnsettledItem.Codec),
            r.Flag(4) ? r.UInt32(5) : null
        )
    );
}

/// <param name="Digest">See <see cref="IndexDigest.Value"/>.</param>
internal sealed record IndexSummary(PackPosition Position, ImmutableArray<UnsettledItem> Unsettled, uint? Digest);
