using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>An update of a series that a replica has not finalized, although it may be acknowledged.</summary>
/// <param name="Record">The header of the record that results from the update.</param>
/// <param name="Locations">The filesystems that all had to store the update before its commit.</param>
/// <param name="IsUsable">Whether an earlier run has left the update, and its patches are intact.</param>
[Wire("pending-update")]
internal sealed partial record PendingUpdate(
    [Field(1, As = nameof(ReplicaRecordWire.Codec))] ReplicaRecord Record,
    [Field(2)] ImmutableArray<FsId> Locations,
    [Field(3)] bool IsUsable
);
