using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Gateway;

// Requests that manage the replicas of a file. Root only.
public static partial class GatewayProtocol
{
    /// <summary>
    /// Creates the replicas that a file's layout requires, and drops excess and lost ones. Root only. The response is
    /// <see cref="Arranged"/>.
    /// </summary>
    /// <param name="KeepsAll">Whether to keep all existing locations.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.adjust")]
    public sealed partial record AdjustReplicas(Head Head, string Path, [Field(3)] bool KeepsAll) : IPathRequest
    {
        /// <summary>The filesystems that must not receive a new replica.</summary>
        [Field(4)]
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        string IRequest.Command => "AdjustReplica";
    }

    /// <summary>
    /// Reads the replicas of a file and repairs bad ones. Root only. The response is <see cref="Arranged"/>.
    /// </summary>
    /// <param name="Fs">The location to verify, or null for all.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.verify")]
    public sealed partial record VerifyReplicas(Head Head, string Path, [Field(3)] FsId? Fs) : IPathRequest
    {
        /// <summary>Whether to check only that the replicas exist.</summary>
        [Field(4)]
        public bool Glance { get; init; }

        /// <summary>The metadata to correct from the specified replica, or from the first available one.</summary>
        [Field(5)]
        public FstProtocol.Correction Corrects { get; init; }

        /// <summary>The max read rate of each filesystem in bytes per second, or 0 for no limit.</summary>
        [Field(6)]
        public ulong Rate { get; init; }

        string IRequest.Command => "VerifyStripe";
    }

    /// <summary>
    /// Copies the replica on <paramref name="Source"/> to another filesystem. Root only. The response is
    /// <see cref="Arranged"/>.
    /// </summary>
    /// <param name="Moves">Whether to drop the source replica once the new one exists.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.copy-replica")]
    public sealed partial record CopyReplica(
        Head Head,
        string Path,
        [Field(3)] FsId Source,
        [Field(4)] FsId Target,
        [Field(5)] bool Moves
    ) : IPathRequest
    {
        string IRequest.Command => Moves ? "MoveStripe" : "ReplicateStripe";
    }

    /// <summary>Changes a file's layout without moving data. Null values stay unchanged. Root only.</summary>
    /// <param name="Type">The layout id that supplies the type and block size, like EOS's <c>-type</c>.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.layout")]
    public sealed partial record ChangeLayout(
        Head Head,
        string Path,
        [Field(3)] int? Stripes,
        [Field(4)] LayoutId? Type,
        [Field(5)] ChecksumType? Checksum
    ) : IPathRequest
    {
        string IRequest.Command => "SetLayout";
    }

    /// <summary>
    /// Rewrites a file in another layout, keeping its id, times, owner, attributes and checksum. A concurrent write
    /// wins. Root only. The response is <see cref="Arranged"/>, or EBUSY while the file is being written.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.convert")]
    public sealed partial record ConvertFile(Head Head, string Path, [Field(3)] LayoutId Layout) : IPathRequest
    {
        string IRequest.Command => "Convert";
    }

    /// <summary>Drops the replica of a file on one filesystem. Root only.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.drop-replica")]
    public sealed partial record DropReplica(Head Head, string Path, [Field(3)] FsId Fs) : IPathRequest
    {
        string IRequest.Command => "DropStripe";
    }

    /// <summary>Lists the replica work that was scheduled and will run shortly.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.arranged")]
    public sealed partial record Arranged(OpId Op, [Field(2)] ImmutableArray<ReplicaWork> Work) : IFinal;

    /// <param name="Source">The filesystem to copy from, if a replica is to be created.</param>
    [Wire("replica-work")]
    public readonly partial record struct ReplicaWork(
        [Field(1)] ReplicaDeed Deed,
        [Field(2)] FsId Fs,
        [Field(3)] FsId? Source
    )
    {
        /// <summary>The service and file of a pending job, in the form that <c>eos service queue</c> takes.</summary>
        [Field(4)]
        public string? Job { get; init; }

        /// <summary>The reason why the work is unfinished if no job will complete it; otherwise null.</summary>
        [Field(5)]
        public string? Unfinished { get; init; }
    }

    /// <summary>An action on a replica. New values may only be appended.</summary>
    public enum ReplicaDeed
    {
        Make = 1,
        Drop = 2,
        Verify = 3,

        /// <summary>Creates the replica, then drops the source.</summary>
        Move = 4,
    }
}
