using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Identifies the data of a file in a snapshot, so that a data server can find it after a move.</summary>
/// <param name="StoredGeneration">
/// The generation of the replicas, or null if they are longer than the file in the snapshot. A client can decode its
/// capability, so that has neither their size nor their checksum.
/// </param>
[Wire("snapshot-read")]
internal sealed partial record SnapshotRead(
    [Field(1)] DirectoryId Mark,
    [Field(2)] PreservedName Name,
    [Field(3)] uint? StoredGeneration
)
{
    public bool IsPrefix => StoredGeneration is null;
}
