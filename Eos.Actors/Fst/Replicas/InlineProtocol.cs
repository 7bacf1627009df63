using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Defines the messages with which a gateway stores and reads small files. They carry the data over the connections of
/// the cluster, and are never resent.
/// </summary>
internal static partial class InlineProtocol
{
    /// <summary>A request whose response is <see cref="Response"/>.</summary>
    public interface IRequest : FstProtocol.IOrder
    {
        OpId Op { get; }
    }

    /// <summary>Stores and syncs a replica, which is then held until the outcome of its upload is known.</summary>
    /// <param name="Op">Identifies the attempt. Retries of one request may have the same file and open.</param>
    [Message("fst.store")]
    public sealed partial record StoreReplica(
        FsId Fs,
        [Field(2)] OpId Op,
        [Field(3, As = nameof(ReplicaRecordWire.Codec))] ReplicaRecord Record,
        [Field(4)] ReadOnlyMemory<byte> Bytes
    ) : IRequest
    {
        /// <summary>The earlier attempts that were committed, which saves a <see cref="SettleReplicas"/>.</summary>
        [Field(5)]
        public ImmutableArray<OpId> Keeps { get; init; } = [];
    }

    /// <summary>Keeps or drops the replicas of attempts. There is no response.</summary>
    [Message("fst.settle")]
    public sealed partial record SettleReplicas(
        FsId Fs,
        [Field(2)] ImmutableArray<OpId> Attempts,
        [Field(3)] Settlement Settlement
    ) : FstProtocol.IOrder;

    /// <summary>Reads and verifies a whole small file, as the data port would.</summary>
    [Message("fst.read")]
    public sealed partial record ReadFile(FsId Fs, [Field(2)] OpId Op, [Field(3)] string Capability) : IRequest;

    /// <remarks>A failure has no reason, because the gateway then uses the data port, which reports its own.</remarks>
    [Message("fst.response")]
    public sealed partial record Response([Field(1)] FsId Fs, [Field(2)] OpId Op, [Field(3)] bool IsSuccess)
    {
        /// <summary>The data of a read.</summary>
        [Field(4)]
        public ReadOnlyMemory<byte> Bytes { get; init; }
    }
}
