using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>An operation of a filesystem on a replica or stripe. New values may only be appended.</summary>
internal enum OrderKind
{
    /// <summary>Compares the size and record with the namespace, without reading data.</summary>
    Look = 1,

    /// <summary>Reads and verifies all data, without repairing it.</summary>
    Verify = 2,

    /// <summary>Copies the data from the capability's locations, and registers the copy with the directory.</summary>
    Copy = 3,

    /// <summary>Verifies the local copy, and restores it if it is bad.</summary>
    Repair = 4,

    /// <summary>Stores the file in another layout, acting as the head of the new locations.</summary>
    Convert = 5,

    /// <summary>Lists the records of files with ids above the given one. Needs no capability.</summary>
    List = 6,

    /// <summary>Computes missing stripes and sends them to their new locations.</summary>
    Rebuild = 7,

    /// <summary>Completes the capability's fill, and registers the copy with the directory.</summary>
    Fill = 8,
}

/// <summary>The kind of fault found in a replica or stripe. New values may only be appended.</summary>
internal enum CopyFault
{
    None = 0,
    Missing = 1,

    /// <summary>The length of the data differs from its record.</summary>
    DiskSize = 2,

    /// <summary>The checksum of the data differs from its record, or the data is unreadable.</summary>
    DiskChecksum = 3,

    /// <summary>The size in the record differs from the namespace.</summary>
    NamespaceSize = 4,

    /// <summary>The checksum in the record differs from the namespace.</summary>
    NamespaceChecksum = 5,

    /// <summary>Only the block checksums differ.</summary>
    BlockChecksum = 6,

    /// <summary>The stripe is corrupt or belongs to another layout.</summary>
    Stripe = 7,

    /// <summary>The filesystem is offline, so the copy could not be checked.</summary>
    Offline = 8,
}

/// <summary>
/// A command for one replica or stripe. The sender repeats it until it receives the <see cref="OrderResult"/>; a repeat
/// does not start the work again.
/// </summary>
/// <param name="Capability">A read capability that lists all sources of the file.</param>
[Message("fst.order")]
internal sealed partial record ReplicaOrder(
    FsId Fs,
    [Field(2)] OpId Id,
    [Field(3)] OrderKind Kind,
    [Field(4)] FileId File,
    [Field(5)] string Capability
) : FstProtocol.IOrder
{
    /// <summary>The master's fencing token; older tokens are rejected. 0 if sent by an admin command.</summary>
    [Field(6)]
    public ulong Token { get; init; }

    /// <summary>The work is canceled if the command is not repeated within this time. Zero means never.</summary>
    [Field(7)]
    public TimeSpan Lease { get; init; }

    /// <summary>For a copy, the location that it replaces.</summary>
    [Field(8)]
    public FsId? Replaces { get; init; }

    /// <summary>The zero-based index among the missing stripes, when several are requested at once.</summary>
    [Field(9)]
    public uint Ordinal { get; init; }

    /// <summary>For a copy, the condition under which the directory accepts it.</summary>
    [Field(10)]
    public PlaceCondition? Condition { get; init; }

    /// <summary>
    /// The write capability of a conversion, or one line per stripe of a rebuild or source of a fill.
    /// </summary>
    [Field(11)]
    public string Target { get; init; } = "";

    /// <summary>For a list, the max number of records.</summary>
    [Field(14)]
    public uint Limit { get; init; }

    /// <summary>For a list, whether to return <see cref="OrderResult.PendingUpdates"/> too.</summary>
    [Field(170)]
    public bool ListsPending { get; init; }

    /// <summary>For a check or verification, whether the filesystem starts to repair a bad copy.</summary>
    [Field(15)]
    public bool IsRepair { get; init; }

    /// <summary>For a verification, the max read rate in bytes per second, or 0 for unlimited.</summary>
    [Field(16)]
    public ulong Rate { get; init; }

    /// <summary>For a verification, the metadata to correct from the data found.</summary>
    [Field(17)]
    public FstProtocol.Correction Corrects { get; init; }

    /// <summary>Whether the filesystem only forgets that its copy was bad, because the metadata was wrong.</summary>
    [Field(130)]
    public bool ClearsFault { get; init; }
}

/// <summary>The condition under which a directory lets background work change a file's locations.</summary>
/// <param name="Places">The exact locations that the file must still have, so that no job applies twice.</param>
/// <param name="YieldFor">An update that started less than this long ago takes priority.</param>
[Wire("place-condition")]
internal sealed partial record PlaceCondition([Field(1)] ImmutableArray<FsId> Places, [Field(2)] TimeSpan YieldFor)
{
    public bool Equals(PlaceCondition? other) =>
        other is not null && YieldFor == other.YieldFor && Places.SequenceEqual(other.Places);

    public override int GetHashCode() => HashCode.Combine(Places.Length, YieldFor);
}

/// <summary>The response to a <see cref="ReplicaOrder"/>.</summary>
/// <param name="Why">The errno, or <c>None</c> on success. Finding a bad copy is not an error.</param>
[Message("fst.order-result")]
internal sealed partial record OrderResult(
    [Field(1)] FsId Fs,
    [Field(2)] OpId Id,
    [Field(3)] FileId File,
    [Field(4)] Errno Why,
    [Field(5)] string Text
)
{
    /// <summary>Whether this only acknowledges the command, and the result is still to come.</summary>
    [Field(6)]
    public bool IsPending { get; init; }

    [Field(7)]
    public CopyFault Fault { get; init; }

    /// <summary>The index of the stripe found, or null for a replica or missing data.</summary>
    [Field(8)]
    public int? Stripe { get; init; }

    /// <summary>The length of the data found, in bytes.</summary>
    [Field(9)]
    public ulong Length { get; init; }

    /// <summary>The bytes of the length that are holes, for which a copy needs no space.</summary>
    [Field(14)]
    public ulong HoleBytes { get; init; }

    /// <summary>For a list, the records, without block checksums.</summary>
    [Field(12, As = nameof(ReplicaRecordWire.Codec))]
    public ImmutableArray<ReplicaRecord> Listed { get; init; } = [];

    /// <summary>For a list, the pending updates of the listed replicas, if the order has asked for them.</summary>
    [Field(170)]
    public ImmutableArray<PendingUpdate> PendingUpdates { get; init; } = [];

    /// <summary>For a list, the total replica count, including those being written.</summary>
    [Field(13)]
    public ulong Replicas { get; init; }

    public bool IsDone => Why == Errno.None && !IsPending;

    public bool IsGood => IsDone && Fault == CopyFault.None;

    public static OrderResult Of(ReplicaOrder order, Errno why = Errno.None, string text = "") =>
        new(order.Fs, order.Id, order.File, why, text);
}
