using System.ComponentModel;
using Eos.Wire;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Defines the encoding of the messages between Raft members, and of the memberships in their logs.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RaftWire
{
    /// <summary>The codec of a membership, also used for the payload of its row in the log.</summary>
    public static readonly Shape<Membership> Members = Membership.Codec;

    public static readonly Shape<LogBatch> Batch = LogBatch.Codec;

    public static readonly Shape<SnapshotInfo> Info = SnapshotInfo.Codec;

    public static IEnumerable<Manifest> Manifests => [.. RaftNodeProtocol.Manifests, .. RaftProtocol.Manifests];
}
