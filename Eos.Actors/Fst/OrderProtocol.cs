using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>What a filesystem does with one replica or stripe. Append only.</summary>
internal enum OrderKind
{
    /// <summary>Compares size and record with the namespace, and reads no byte.</summary>
    Look = 1,

    /// <summary>Reads all bytes and compares them. Nothing is repaired.</summary>
    Verify = 2,

    /// <summary>Makes a copy from the places that the capability names, and has the directory add it.</summary>
    Copy = 3,

    /// <summary>Verifies its own copy, and makes a bad one again.</summary>
    Repair = 4,

    /// <summary>Stores the file in another layout, as the head of the new places.</summary>
    Convert = 5,

    /// <summary>Tells the records of the files with higher numbers than the order's. It has no capability.</summary>
    List = 6,

    /// <summary>Computes missing stripes, and sends them to their new places. Accepted from format 5 on.</summary>
    Rebuild = 7,
}

/// <summary>What is wrong with a replica or stripe. Append only.</summary>
internal enum CopyFault
{
    None = 0,
    Missing = 1,

    /// <summary>The bytes have another length than their record.</summary>
    DiskSize = 2,

    /// <summary>The bytes have another checksum than their record, or can't be read.</summary>
    DiskChecksum = 3,

    /// <summary>The record has another size than the namespace.</summary>
    NamespaceSize = 4,

    /// <summary>The record has another checksum than the namespace.</summary>
    NamespaceChecksum = 5,

    /// <summary>Only the checksums of the blocks differ.</summary>
    BlockChecksum = 6,

    /// <summary>A stripe is damaged, or belongs to another layout.</summary>
    Stripe = 7,

    /// <summary>Its filesystem is offline, so nobody could look.</summary>
    Offline = 8,
}

/// <summary>
/// An order that has one result. Its sender repeats it until the <see cref="OrderResult"/> comes; a repetition starts
/// nothing twice.
/// </summary>
/// <param name="Capability">For reading the file. It names all sources.</param>
internal sealed record ReplicaOrder(FsId Fs, OpId Id, OrderKind Kind, FileId File, string Capability)
    : FstProtocol.IOrder
{
    /// <summary>Of the master's lease: orders of an earlier master are refused. 0: a command gives the order.</summary>
    public ulong Token { get; init; }

    /// <summary>The work is given up when the order is not repeated for this long. Zero: it runs to its end.</summary>
    public TimeSpan Lease { get; init; }

    /// <summary>Of a copy: the place that it takes over.</summary>
    public FsId? Replaces { get; init; }

    /// <summary>Of several stripes that are ordered at once: which of the missing ones, from 0.</summary>
    public uint Ordinal { get; init; }

    /// <summary>Of a copy: the directory accepts it only on this condition.</summary>
    public PlaceCondition? Condition { get; init; }

    /// <summary>Of a conversion: a capability to write the file. Of a rebuild: a line with one per stripe.</summary>
    public string Target { get; init; } = "";

    /// <summary>Of a list: how many records at most.</summary>
    public uint Limit { get; init; }

    /// <summary>Of a look or a verification: the filesystem begins to repair what it finds bad.</summary>
    public bool IsRepair { get; init; }

    /// <summary>Of a verification: bytes a second at most; 0: as fast as it goes.</summary>
    public ulong Rate { get; init; }

    /// <summary>Of a verification: what of the bytes that are found counts from now on.</summary>
    public FstProtocol.Correction Corrects { get; init; }
}

/// <summary>When a directory lets background work change the places of a file.</summary>
/// <param name="Places">The file must still have exactly these, so that no job has its effect twice.</param>
/// <param name="YieldFor">An update that began less than this ago goes first.</param>
internal sealed record PlaceCondition(ImmutableArray<FsId> Places, TimeSpan YieldFor)
{
    public bool Equals(PlaceCondition? other) =>
        other is not null && YieldFor == other.YieldFor && Places.SequenceEqual(other.Places);

    public override int GetHashCode() => HashCode.Combine(Places.Length, YieldFor);
}

/// <summary>Answers a <see cref="ReplicaOrder"/>.</summary>
/// <param name="Why">None: it is done. A copy that is found bad is no failure of the order.</param>
internal sealed record OrderResult(FsId Fs, OpId Id, FileId File, Errno Why, string Text)
{
    /// <summary>Not the result yet: the filesystem has the order.</summary>
    public bool IsPending { get; init; }

    public CopyFault Fault { get; init; }

    /// <summary>Which stripe lies there; null: a replica, or nothing.</summary>
    public int? Stripe { get; init; }

    /// <summary>Bytes that lie there.</summary>
    public ulong Length { get; init; }

    /// <summary>The part of the length for which a copy needs no free space. 0 from older nodes.</summary>
    public ulong HoleBytes { get; init; }

    /// <summary>Of a list: without the checksums of their blocks.</summary>
    public ImmutableArray<ReplicaRecord> Listed { get; init; } = [];

    /// <summary>Of a list: all replicas of the filesystem, with those being written. 0 from older nodes.</summary>
    public ulong Replicas { get; init; }

    public bool IsDone => Why == Errno.None && !IsPending;

    public bool IsGood => IsDone && Fault == CopyFault.None;

    public static OrderResult Of(ReplicaOrder order, Errno why = Errno.None, string text = "") =>
        new(order.Fs, order.Id, order.File, why, text);
}
