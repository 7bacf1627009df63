using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>Identifies the data of a file in a snapshot, so that a data server can find it after a move.</summary>
/// <param name="StoredGeneration">
/// The generation of the replicas, or null if they are longer than the file in the snapshot. A client can decode its
/// capability, so that has neither their size nor their checksum.
/// </param>
internal sealed record SnapshotRead(DirectoryId Mark, PreservedName Name, uint? StoredGeneration)
{
    public static readonly Shape<SnapshotRead> Codec = new(
        "snapshot-read",
        (v, w) =>
        {
            w.UInt(1, v.Mark.Value);
            w.Value(2, PreservedName.Codec, v.Name);
            w.Optional(3, v.StoredGeneration);
        },
        r => new(new(r.UInt(1)), r.Part(2, PreservedName.Codec), (uint?)r.Optional(3))
    );

    public bool IsPrefix => StoredGeneration is null;
}
