using System.Collections.Immutable;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>The version of a replica that an update has produced.</summary>
/// <param name="Record">Its record, without block checksums.</param>
/// <param name="CutAt">The length to which the older data was truncated, or null if all of it remains.</param>
/// <param name="Patches">The ranges that are copied into the data when the update is finalized.</param>
internal sealed record JournalEntry(
    ReplicaRecord Record,
    BlockOverlay Overlay,
    long? CutAt,
    ImmutableArray<Patch> Patches
)
{
    private static readonly Shape<Patch> PatchCodec = new(
        "replica-patch",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Start);
            w.UInt(2, (ulong)v.Length);
            w.UInt(3, (ulong)v.Position);
        },
        r => new Patch((long)r.UInt(1), (long)r.UInt(2), (long)r.UInt(3))
    );

    public static readonly Shape<JournalEntry> Codec = new(
        "replica-journal-entry",
        (v, w) =>
        {
            w.Part(1, ReplicaRecordWire.Codec, v.Record);
            w.Part(2, BlockOverlay.Codec, v.Overlay);
            w.Optional(3, (ulong?)v.CutAt);
            w.Parts(4, PatchCodec, v.Patches);
        },
        r => new JournalEntry(
            r.Part(1, ReplicaRecordWire.Codec),
            r.Part(2, BlockOverlay.Codec),
            (long?)r.Optional(3),
            r.Parts(4, PatchCodec)
        )
    );
}
