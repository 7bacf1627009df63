using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Layouts;
using Eos.Traffic;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>Specifies the operation that a capability allows. New values may only be appended.</summary>
public enum CapabilityOperation
{
    Read = 1,
    Write = 2,
    Delete = 3,

    /// <summary>
    /// Rebuilds a server's replica from the others, as a write without a client. Signed only for a server that sends a
    /// rebuilt stripe.
    /// </summary>
    Restore = 4,

    /// <summary>Stores a temporary copy of the data of a draft. Signed only by the server that has the draft.</summary>
    CopyDraft = 5,
}

/// <summary>
/// Describes the access to the contents of one file that a directory grants to the bearer. A data server has no notion
/// of users and authorizes by capability alone. The capability is signed (<see cref="SignedCapability"/>) and sent in
/// the URL to which the client is redirected.
/// </summary>
/// <param name="Open">The open to commit for a write, or the open that wrote the contents for a read.</param>
/// <param name="Directory">The directory that receives the commit.</param>
/// <param name="Path">The path, used only in logs and listings.</param>
/// <param name="Places">The filesystems of the file, starting with the head.</param>
/// <remarks>Field 6 is reserved; it held the filesystems without their addresses.</remarks>
[Wire("capability")]
public sealed partial record Capability(
    [Field(1)] CapabilityOperation Operation,
    [Field(2)] OpenId Open,
    [Field(3)] FileId File,
    [Field(4)] DirectoryId Directory,
    [Field(5)] string Path,
    [Field(9)] ImmutableArray<ReplicaPlace> Places,
    [Field(7)] CapabilityContent Content,
    [Field(8)] CapabilityGrant Grant
)
{
    /// <summary>The max size of a file that takes the small-file path, in bytes.</summary>
    internal const int SmallBytes = Gateway.GatewayProtocol.SmallBytes;

    private const int BackgroundField = 30;

    [Field(10)]
    public CapabilityPace Pace { get; init; } = CapabilityPace.None;

    /// <summary>
    /// For a write, the modification time to set, or null for the upload time. For a read, the file's
    /// modification time, which applies if no replica stores that of its version.
    /// </summary>
    [Field(11)]
    public Instant? Modified { get; init; }

    /// <summary>For an update, the open that wrote the data being changed. Null if a whole file is written.</summary>
    [Field(12)]
    public OpenId? Updates { get; init; }

    /// <summary>Whether the write stores the file's existing data in another layout.</summary>
    [Field(14, After = 11)]
    public bool IsConversion { get; init; }

    /// <summary>For a conversion, the open that wrote the data being replaced.</summary>
    [Field(18, After = 12)]
    internal OpenId? Converts { get; init; }

    /// <summary>Whether a read fails with ESTALE after an overwrite, instead of returning the new data.</summary>
    [Field(42)]
    internal bool IsExactVersion { get; init; }

    /// <summary>Whether the bearer may write the file but not read it.</summary>
    [Field(15)]
    internal bool IsWriteOnly { get; init; }

    /// <summary>Whether the body lists files to copy locally at each location, one read capability per line.</summary>
    [Field(31, After = BackgroundField)]
    internal bool IsJoin { get; init; }

    /// <summary>Whether the files of a join are parts that will be removed, whose data the result takes over.</summary>
    [Field(50, After = 31)]
    internal bool LinksParts { get; init; }

    /// <summary>Whether the body lists read capabilities of files for the head to fetch and store.</summary>
    [Field(40)]
    internal bool IsPull { get; init; }

    /// <summary>For a restore, the rebuilt stripe that the bearer sends; otherwise null.</summary>
    [Field(41)]
    internal RebuiltStripe? Rebuilt { get; init; }

    /// <summary>Whether this is a transfer of the servers themselves, rather than a client's.</summary>
    [Field(BackgroundField, After = 17)]
    internal bool IsBackground => IoClass != IoClass.Client;

    /// <summary>The class in which the disks schedule this transfer.</summary>
    [Field(43, 44, As = nameof(IoClassField))]
    internal IoClass IoClass { get; init; }

    /// <summary>The max file size that the owner's quota allows, in bytes, or null if unlimited.</summary>
    [Field(16)]
    internal ulong? Allowed { get; init; }

    /// <summary>The options of a client's write, which is reauthorized at each commit. Null for servers.</summary>
    [Field(17)]
    internal HandleTerms? Handle { get; init; }

    /// <summary>The client that opened the file, or null for a server's own work.</summary>
    [Field(24)]
    internal TransferClient? Client { get; init; }

    /// <summary>For the update of an open file, its <see cref="Api.RecentUpdates"/>. Empty for a mount.</summary>
    [Field(100)]
    internal string RecentUpdates { get; init; } = "";

    /// <inheritdoc cref="FstProtocol.CommitFile.Receipt"/>
    [Field(32)]
    internal string Receipt { get; init; } = "";

    /// <summary>Whether the head sends this small upload to all other locations at once, at the end.</summary>
    [Field(33)]
    internal bool IsSmall { get; init; }

    /// <summary>Whether the bearer sends to each replica and commits, while all locations hold their data.</summary>
    [Field(80, After = 33)]
    internal bool IsHeld { get; init; }

    /// <summary>Set for every upload, because a node of 0.7.0 otherwise forwards it to the next replica.</summary>
    [Field(160)]
    internal bool FansOut { get; init; }

    /// <summary>For a replica of an inline upload, the gateway's attempt; otherwise null.</summary>
    [Field(81, After = 80)]
    internal OpId? Attempt { get; init; }

    /// <summary>Whether writes go to a draft, at any offset, instead of directly to the file's locations.</summary>
    internal bool HasDraft => Handle is { IsDirect: false };

    /// <summary>Whether the write changes an existing file, which stays intact unless the write is accepted.</summary>
    public bool ChangesFile => Updates is not null || IsConversion;

    /// <summary>Whether the target filesystems may have held the file before and been asked to delete it.</summary>
    public bool MayReturn => Operation == CapabilityOperation.Restore || IsConversion;

    /// <summary>The file's number of updates; see <see cref="ReplicaRecord.Generation"/>.</summary>
    [Field(13)]
    public uint Generation { get; init; }

    /// <summary>
    /// The <see cref="Api.Content.Lineage"/> of the data that is read or written. An update with one can only append.
    /// </summary>
    [Field(70, After = 13)]
    internal PreservedName? Lineage { get; init; }

    /// <summary>Set if a client reads from a snapshot. The content then describes what the snapshot shows.</summary>
    [Field(71, After = 70)]
    internal SnapshotRead? Snapshot { get; init; }

    /// <summary>Whether an update stores <see cref="ReplicaRecord.Appends"/>. Gateways always set it.</summary>
    [Field(120)]
    internal bool CountsAppends { get; init; }

    /// <summary>For an update that the head passes on, the head's <see cref="ReplicaRecord.Appends"/>.</summary>
    [Field(121)]
    internal uint Appends { get; init; }

    /// <summary>
    /// For an update, the fill whose target is the last location. For a read, the fill that the data is read for: any
    /// version since its basis will do.
    /// </summary>
    [Field(90)]
    internal Fill? Fill { get; init; }

    /// <summary>For a read of the log of <see cref="Fill"/> instead of the file, the last update to return.</summary>
    [Field(91)]
    internal OpenId? LogEnd { get; init; }

    /// <summary>Whether a mount may ask for a follow-up of this update. The head passes it on only if so.</summary>
    [Field(170)]
    internal bool IsInSeries { get; init; }

    /// <summary>Whether a commit has opened this update of a mount, so that its locations may be outdated.</summary>
    [Field(171)]
    internal bool IsFollowUp { get; init; }

    /// <summary>The data of the draft that is committed or copied. Only the draft's server sets it.</summary>
    [Field(190)]
    internal DraftSource? Draft { get; init; }

    public ImmutableArray<FsId> Locations => [.. Places.Select(place => place.Fs)];

    /// <summary>Returns the capability to read the version that this update changes.</summary>
    internal Capability ToReadBasis() =>
        this with
        {
            Operation = CapabilityOperation.Read,
            Open = Updates!.Value,
            Updates = null,
            Handle = null,
            Client = null,
            Fill = null,
            Draft = null,
            Places = Places.RemoveAll(place => place.Fs == Fill?.Target),
            Generation = Generation - 1,
        };

    public bool Equals(Capability? other) =>
        other is not null
        && Operation == other.Operation
        && Open == other.Open
        && File == other.File
        && Directory == other.Directory
        && Path == other.Path
        && Places.SequenceEqual(other.Places)
        && Content == other.Content
        && Grant == other.Grant
        && Pace == other.Pace
        && Modified == other.Modified
        && Updates == other.Updates
        && IsConversion == other.IsConversion
        && Converts == other.Converts
        && IsWriteOnly == other.IsWriteOnly
        && IsExactVersion == other.IsExactVersion
        && IsJoin == other.IsJoin
        && LinksParts == other.LinksParts
        && IsPull == other.IsPull
        && Rebuilt == other.Rebuilt
        && IoClass == other.IoClass
        && Allowed == other.Allowed
        && Handle == other.Handle
        && Client == other.Client
        && Receipt == other.Receipt
        && IsSmall == other.IsSmall
        && IsHeld == other.IsHeld
        && FansOut == other.FansOut
        && Attempt == other.Attempt
        && Lineage == other.Lineage
        && Snapshot == other.Snapshot
        && CountsAppends == other.CountsAppends
        && Appends == other.Appends
        && Fill == other.Fill
        && LogEnd == other.LogEnd
        && IsInSeries == other.IsInSeries
        && IsFollowUp == other.IsFollowUp
        && Draft == other.Draft
        && Generation == other.Generation;

    public override int GetHashCode() => HashCode.Combine(Operation, Open, File);

    private static void IoClassField(FieldWriter w, int urgent, int background, IoClass value)
    {
        w.Flag(urgent, value == IoClass.UrgentRepair);
        w.Flag(background, value == IoClass.Background);
    }

    /// <summary>The field of <see cref="IsBackground"/> is set for every class except that of clients.</summary>
    private static IoClass IoClassField(FieldReader r, int urgent, int background) =>
        (r.Flag(BackgroundField), r.Flag(urgent), r.Flag(background)) switch
        {
            (false, _, _) => IoClass.Client,
            (_, true, _) => IoClass.UrgentRepair,
            (_, _, true) => IoClass.Background,
            _ => IoClass.Repair,
        };
}

/// <summary>Identifies a rebuilt stripe, and how its target filesystem becomes a location of the file.</summary>
/// <param name="Replaces">The failed filesystem to replace, or null to add a location.</param>
[Wire("rebuilt-stripe")]
internal sealed partial record RebuiltStripe(
    [Field(1, Is32Bit = true)] int Index,
    [Field(2)] FsId? Replaces,
    [Field(3)] PlaceCondition Condition
);

/// <summary>The options that the gateway has set for an open file.</summary>
/// <param name="Holder">The client and the parameters of its request. Only gateways read this value.</param>
/// <param name="IsAllOrNothing">Whether uncommitted changes are discarded when the client disconnects.</param>
/// <param name="IsNew">Whether the open created the file.</param>
[Wire("handle-terms")]
internal sealed partial record HandleTerms(
    [Field(1)] string Holder,
    [Field(2)] bool IsAllOrNothing,
    [Field(3)] bool IsNew
)
{
    /// <summary>Whether the directory has stored the open and data is streamed directly to the locations.</summary>
    [Field(4)]
    public bool IsDirect { get; init; }

    /// <summary>The file that an upload found under its name, or null if there was none or it is not known.</summary>
    [Field(140)]
    public FileId? Replaces { get; init; }

    /// <summary>Whether an upload may replace any file of its name. Gateways of older releases do not set it.</summary>
    [Field(141)]
    public bool Overwrites { get; init; }
}

/// <summary>A filesystem that holds or will hold a file's data, and the address of its data port.</summary>
[Wire("replica-place")]
public readonly partial record struct ReplicaPlace([Field(1)] FsId Fs, [Field(2)] string Host, [Field(3)] int Port)
{
    /// <summary>The port for <c>root://</c> clients, or 0 if there is none.</summary>
    [Field(4)]
    public int RootPort { get; init; }

    /// <summary>Whether the data port transfers file contents only over TLS.</summary>
    [Field(5)]
    internal bool IsEncrypted { get; init; }

    /// <summary>For a read, the stripe that this location has unless stripes have moved. Null if unknown.</summary>
    [Field(6)]
    internal int? LikelyStripe { get; init; }

    /// <summary>For a read, whether the disk is suspect, so that other locations are tried first.</summary>
    [Field(7)]
    internal bool IsSuspect { get; init; }
}

/// <summary>The layout, checksum and size limits of a capability's data.</summary>
/// <param name="Checksum">A read's expected checksum, or a write's type and any announced value.</param>
/// <param name="Size">For a read, the file size. For a write, the announced size, if any.</param>
/// <param name="MinSize">Smaller uploads fail with EINVAL.</param>
/// <param name="MaxSize">Larger uploads fail with EFBIG.</param>
/// <param name="Booking">The number of bytes to reserve before the upload starts.</param>
[Wire("capability-content")]
public sealed partial record CapabilityContent(
    [Field(1)] LayoutId Layout,
    [Field(2)] Checksum Checksum,
    [Field(3)] ulong? Size,
    [Field(4)] ulong MinSize,
    [Field(5)] ulong MaxSize,
    [Field(6)] ulong Booking
);

/// <summary>The rate limit and sync mode of a transfer.</summary>
/// <param name="Bandwidth">The max rate in bytes per second, or 0 for unlimited.</param>
/// <param name="SyncsEach">Whether each block is synced to disk before the next one is accepted.</param>
[Wire("capability-pace")]
public sealed partial record CapabilityPace([Field(1)] ulong Bandwidth, [Field(2)] bool SyncsEach)
{
    public static readonly CapabilityPace None = new(0, false);

    /// <inheritdoc cref="DiskCaller.Weight"/>
    [Field(240)]
    internal uint DiskWeight { get; init; }
}

/// <summary>The user, group and expiry time of a capability.</summary>
[Wire("capability-grant")]
public sealed partial record CapabilityGrant([Field(1)] uint Uid, [Field(2)] uint Gid, [Field(3)] Instant Expires)
{
    /// <summary>The default lifetime of a capability: one hour, as in CERN's EOS.</summary>
    public static readonly TimeSpan UsualLife = TimeSpan.FromHours(1);
}
