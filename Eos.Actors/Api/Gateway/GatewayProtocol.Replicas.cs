using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Gateway;

// Where the replicas of a file lie. Root only.
public static partial class GatewayProtocol
{
    /// <summary>
    /// Brings a file to the replicas that its layout wants: missing ones are made, superfluous and lost ones given up.
    /// Root only. Answered <see cref="Arranged"/>.
    /// </summary>
    /// <param name="KeepsAll">No place is given up.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record AdjustReplicas(Head Head, string Path, bool KeepsAll) : IPathRequest
    {
        /// <summary>Filesystems that get no new replica.</summary>
        public ImmutableArray<FsId> Excluded { get; init; } = [];

        string IRequest.Command => "AdjustReplica";
    }

    /// <summary>
    /// Lets filesystems read what they have of a file; bad replicas are made again. Root only. Answered
    /// <see cref="Arranged"/>.
    /// </summary>
    /// <param name="Fs">One of its places; null: all.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record VerifyReplicas(Head Head, string Path, FsId? Fs) : IPathRequest
    {
        /// <summary>See only whether they are there.</summary>
        public bool Glance { get; init; }

        /// <summary>
        /// What of the bytes counts from now on: of the filesystem that is named, else of the first that serves.
        /// </summary>
        public FstProtocol.Correction Corrects { get; init; }

        /// <summary>Bytes a second that each filesystem reads at most; 0: as fast as it goes.</summary>
        public ulong Rate { get; init; }

        string IRequest.Command => "VerifyStripe";
    }

    /// <summary>
    /// Makes a further replica of a file from the one on <paramref name="Source"/>. Root only. Answered
    /// <see cref="Arranged"/>.
    /// </summary>
    /// <param name="Moves">The source is given up when the new one is there.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record CopyReplica(Head Head, string Path, FsId Source, FsId Target, bool Moves) : IPathRequest
    {
        string IRequest.Command => Moves ? "MoveStripe" : "ReplicateStripe";
    }

    /// <summary>Gives a file another layout; no byte is moved. Root only. What is null stays.</summary>
    /// <param name="Type">As EOS's `-type`: the hexadecimal layout id to take type and block size from.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ChangeLayout(Head Head, string Path, int? Stripes, LayoutId? Type, ChecksumType? Checksum)
        : IPathRequest
    {
        string IRequest.Command => "SetLayout";
    }

    /// <summary>
    /// Has the bytes of a file stored in another layout. It stays the same file, with its times, owner, attributes and
    /// checksum; whoever writes it meanwhile wins. Root only. Answered <see cref="Arranged"/>; EBUSY while it is being
    /// written.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record ConvertFile(Head Head, string Path, LayoutId Layout) : IPathRequest
    {
        string IRequest.Command => "Convert";
    }

    /// <summary>Gives up one place of a file. Root only.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record DropReplica(Head Head, string Path, FsId Fs) : IPathRequest
    {
        string IRequest.Command => "DropStripe";
    }

    // replies

    /// <summary>What was ordered; it happens soon.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Arranged(OpId Op, ImmutableArray<ReplicaWork> Work) : IFinal;

    // values

    /// <param name="Source">Of a replica to be made: where its bytes are.</param>
    public readonly record struct ReplicaWork(ReplicaDeed Deed, FsId Fs, FsId? Source)
    {
        /// <summary>Of work that is not done yet: its service and file, as `eos service queue` takes them.</summary>
        public string? Job { get; init; }

        /// <summary>Of work that no job sees through: why it is not done. Null: it is.</summary>
        public string? Unfinished { get; init; }
    }

    /// <summary>What is done with a replica. Append only.</summary>
    public enum ReplicaDeed
    {
        Make = 1,
        Drop = 2,
        Verify = 3,

        /// <summary>Make, and give up the source.</summary>
        Move = 4,
    }
}
