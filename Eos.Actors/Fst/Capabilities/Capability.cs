using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Layouts;
using Eos.Traffic;

namespace Eos.Fst;

/// <summary>Specifies the operation that a capability allows. New values may only be appended.</summary>
public enum CapabilityOperation
{
    Read = 1,
    Write = 2,
    Delete = 3,

    /// <summary>
    /// What a server does when it makes one of its replicas again from others, as a write without a client. It is
    /// signed only for a server that sends a rebuilt stripe.
    /// </summary>
    Restore = 4,
}

/// <summary>
/// Describes the access to the contents of one file that a directory grants to the bearer. A data server has no notion
/// of users and authorizes by capability alone. The capability is signed (<see cref="SignedCapability"/>) and sent in
/// the URL to which the client is redirected.
/// </summary>
/// <param name="Open">The open to commit for a write, or the open that wrote the contents for a read.</param>
/// <param name="Directory">The directory that receives the commit.</param>
/// <param name="Path">The path, used only in logs and listings.</param>
/// <param name="Places">The filesystems of the file in chain order, starting with the head.</param>
public sealed record Capability(
    CapabilityOperation Operation,
    OpenId Open,
    FileId File,
    DirectoryId Directory,
    string Path,
    ImmutableArray<ReplicaPlace> Places,
    CapabilityContent Content,
    CapabilityGrant Grant
)
{
    /// <summary>Files up to this size take the short ways.</summary>
    internal const int SmallBytes = Gateway.GatewayProtocol.SmallBytes;

    /// <summary>How fast the bytes may go, and how they are written.</summary>
    public CapabilityPace Pace { get; init; } = CapabilityPace.None;

    /// <summary>
    /// A write: the modification time that the file gets; null: the moment of the upload. A read: that of the
    /// file, if it is empty.
    /// </summary>
    public Instant? Modified { get; init; }

    /// <summary>A write: the open whose bytes it changes; null: it stores a whole file.</summary>
    public OpenId? Updates { get; init; }

    /// <summary>A write: the bytes are those that the file has, for another layout.</summary>
    public bool IsConversion { get; init; }

    /// <summary>Of a conversion: the open whose bytes it takes the place of.</summary>
    internal OpenId? Converts { get; init; }

    /// <summary>A write: its bearer may not read the file.</summary>
    internal bool IsWriteOnly { get; init; }

    /// <summary>A write: what comes are capabilities to read files, a line each. Each place has their bytes.</summary>
    internal bool IsJoin { get; init; }

    /// <summary>A write: the head gets the same list, fetches the files, and stores them like any upload.</summary>
    internal bool IsPull { get; init; }

    /// <summary>A restore: the stripe that its bearer sends; null: the capability is for something else.</summary>
    internal RebuiltStripe? Rebuilt { get; init; }

    /// <summary>No user waits for the bytes: a service moves them, and yields to users.</summary>
    internal bool IsBackground { get; init; }

    /// <summary>The largest size that the quota of the file's owner leaves; null: any.</summary>
    internal ulong? Allowed { get; init; }

    /// <summary>A write of a client, whom the gateway judges again at each commit; null: of a server.</summary>
    internal HandleTerms? Handle { get; init; }

    /// <summary>Who has opened the file; null: a server, for its own work.</summary>
    internal TransferClient? Client { get; init; }

    /// <inheritdoc cref="FstProtocol.CommitFile.Receipt"/>
    internal string Receipt { get; init; } = "";

    /// <summary>An upload of so few bytes that the head sends them to all other places at once, at the end.</summary>
    internal bool IsSmall { get; init; }

    /// <summary>A write anywhere, into a draft; else the bytes go straight to their places.</summary>
    internal bool HasDraft => Handle is { IsDirect: false };

    /// <summary>A write of a file that is there already, and stays what it was unless this is accepted.</summary>
    public bool ChangesFile => Updates is not null || IsConversion;

    /// <summary>A write of a file to filesystems that may have had it before, and were told to delete it.</summary>
    public bool MayReturn => Operation == CapabilityOperation.Restore || IsConversion;

    /// <summary>How often the file was updated by then; see <see cref="ReplicaRecord.Generation"/>.</summary>
    public uint Generation { get; init; }

    /// <summary>The filesystems alone.</summary>
    public ImmutableArray<FsId> Locations => [.. Places.Select(place => place.Fs)];

    /// <summary>Of an update: the capability to read what it changes.</summary>
    internal Capability ToReadBasis() =>
        this with
        {
            Operation = CapabilityOperation.Read,
            Open = Updates!.Value,
            Updates = null,
            Handle = null,
            Client = null,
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
        && IsJoin == other.IsJoin
        && IsPull == other.IsPull
        && Rebuilt == other.Rebuilt
        && IsBackground == other.IsBackground
        && Allowed == other.Allowed
        && Handle == other.Handle
        && Client == other.Client
        && Receipt == other.Receipt
        && IsSmall == other.IsSmall
        && Generation == other.Generation;

    public override int GetHashCode() => HashCode.Combine(Operation, Open, File);
}

/// <summary>Which stripe a filesystem is sent, and how it becomes a location of the file.</summary>
/// <param name="Replaces">The dead filesystem whose place it takes; null: it is added.</param>
internal sealed record RebuiltStripe(int Index, FsId? Replaces, PlaceCondition Condition);

/// <summary>What the gateway has decided about an open file.</summary>
/// <param name="Holder">Who has it open, and what was asked for. Only gateways read it.</param>
/// <param name="IsAllOrNothing">What is not committed goes when the client is gone.</param>
/// <param name="IsNew">The name was free.</param>
internal sealed record HandleTerms(string Holder, bool IsAllOrNothing, bool IsNew)
{
    /// <summary>The directory has stored the open, and the bytes go to their places as they come.</summary>
    public bool IsDirect { get; init; }
}

/// <summary>A filesystem that has, or is to have, the bytes, and the data port by which it is reached.</summary>
public readonly record struct ReplicaPlace(FsId Fs, string Host, int Port)
{
    /// <summary>The same for clients of `root://`; 0: there is none.</summary>
    public int RootPort { get; init; }

    /// <summary>The data port moves contents by TLS only.</summary>
    internal bool IsEncrypted { get; init; }
}

/// <summary>Holds a capability, its transmitted text and the addressed position in its chain (-1 for none).</summary>
public sealed record ChainGrant(Capability Capability, string Text, int Position)
{
    public ReplicaPlace Place => Capability.Places[Position];

    /// <summary>Of a read: the id under which its reader has stripes kept open; null: it has none.</summary>
    internal Guid? Pin { get; init; }

    /// <summary>
    /// The same for the place behind this one; null at the end of the chain. Stripes come straight from the head.
    /// </summary>
    public ChainGrant? Next =>
        Position + 1 < Capability.Places.Length && !Capability.Content.Layout.IsCoded
            ? this with
            {
                Position = Position + 1,
            }
            : null;

    /// <summary>Of a write: the stripe that the place gets; null: it gets all of the file.</summary>
    public StripeMark? Stripe =>
        Capability.Content.Layout.IsCoded ? new StripeMark(Position, StripeGeometry.Format) : null;

    /// <summary>Of a write: the bytes that come here are a stripe. The head gets the file's.</summary>
    public bool TakesStripe => Position > 0 && Stripe is not null;

    /// <summary>Of a write: bytes to reserve at the place before the first arrives.</summary>
    public ulong Booking =>
        Capability.Content is { Layout.IsCoded: true } coded
            ? (ulong)StripeGeometry.Of(coded.Layout, coded.Booking).StripeLength
            : Capability.Content.Booking;

    /// <summary>The same for all other places, in order.</summary>
    public IEnumerable<ChainGrant> Others =>
        Enumerable.Range(0, Capability.Places.Length).Where(i => i != Position).Select(i => this with { Position = i });
}

/// <summary>The bytes themselves.</summary>
/// <param name="Checksum">A read: what the bytes must have. A write: the type to compute, and what the client says
///     that it comes to, or empty.</param>
/// <param name="Size">A read: what the file has. A write: what the client announced, null if it did not.</param>
/// <param name="MinSize">A smaller upload is refused with EINVAL.</param>
/// <param name="MaxSize">A larger upload is refused with EFBIG.</param>
/// <param name="Booking">Bytes to reserve before the first arrives.</param>
public sealed record CapabilityContent(
    LayoutId Layout,
    Checksum Checksum,
    ulong? Size,
    ulong MinSize,
    ulong MaxSize,
    ulong Booking
);

/// <summary>How the bytes go.</summary>
/// <param name="Bandwidth">Bytes a second at most; 0: as fast as they go.</param>
/// <param name="SyncsEach">Each block is on stable storage before the next one is taken.</param>
public sealed record CapabilityPace(ulong Bandwidth, bool SyncsEach)
{
    public static readonly CapabilityPace None = new(0, false);
}

/// <summary>For whom and until when.</summary>
public sealed record CapabilityGrant(uint Uid, uint Gid, Instant Expires)
{
    /// <summary>How long a capability is good unless the issuer says otherwise: EOS's one hour.</summary>
    public static readonly TimeSpan UsualLife = TimeSpan.FromHours(1);
}
