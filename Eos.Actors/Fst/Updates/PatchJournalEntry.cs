using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The version of a replica that an update has produced.</summary>
/// <param name="Record">Its record, without block checksums.</param>
/// <param name="CutAt">The length to which the older data was truncated, or null if all of it remains.</param>
/// <param name="Patches">The ranges to merge into the data, including unmerged ones of earlier updates.</param>
[Wire("replica-journal-entry")]
internal sealed partial record PatchJournalEntry(
    [Field(1, As = nameof(ReplicaRecordWire.Codec))] ReplicaRecord Record,
    [Field(2)] BlockOverlay Overlay,
    [Field(3)] long? CutAt,
    [Field(4)] ImmutableArray<Patch> Patches
)
{
    /// <summary>In a series, the <see cref="PendingUpdate.Locations"/>; otherwise empty.</summary>
    [Field(170)]
    public ImmutableArray<FsId> Locations { get; init; } = [];
}
