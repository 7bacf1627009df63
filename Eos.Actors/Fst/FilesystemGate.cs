using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Fst;

/// <summary>
/// Gives a data endpoint (HTTP or XRootD) access to one filesystem: to its disk for the data, and to its actor, which
/// admits transfers and submits complete uploads to the directory. Rejections are thrown as <see cref="EosException"/>.
/// </summary>
public interface IFilesystemGate
{
    FsId Id { get; }

    IDisk Disk { get; }

    FilesystemMeter Meter { get; }

    /// <summary>Counts what clients do with their open files; null: nobody does.</summary>
    internal TrafficMeter? Traffic => null;

    /// <summary>Where open files keep what is not committed yet.</summary>
    internal IDraftShelf Drafts => new FolderShelf(Disk);

    /// <summary>
    /// Enters a transfer into the table of open ones. Refused while the filesystem does not serve, or has no room.
    /// </summary>
    Task<TransferId> BeginAsync(Capability capability, CancellationToken cancel);

    /// <summary>
    /// Tells the directory that the bytes are complete on stable storage; returns when it has accepted them and they
    /// are kept.
    /// </summary>
    /// <remarks>
    /// When it throws because nothing was answered in time, the outcome is unknown and the actor goes on until it
    /// knows.
    /// </remarks>
    Task CommitAsync(FilesystemProtocol.Finish upload);

    /// <summary>The same for a replica that was made from others.</summary>
    /// <param name="replaces">The place that it takes over, if one is lost.</param>
    internal Task AttachAsync(TransferId transfer, ReplicaRecord record, FsId? replaces) =>
        CommitAsync(new FilesystemProtocol.Finish(transfer, record) { Replaces = replaces });

    /// <summary>
    /// The bytes are complete on stable storage, and another filesystem, the head, commits for all: they wait for
    /// <see cref="Settle"/>.
    /// </summary>
    Task HoldAsync(TransferId transfer, ReplicaRecord record);

    /// <summary>The head's word about bytes that are held here.</summary>
    void Settle(FileId file, OpenId open, Settlement settlement);

    /// <summary>A replica that should be here is not, or is not what the directory recorded.</summary>
    void FoundBad(ChainGrant replica, ReplicaFault fault);

    /// <summary>The same, and returns when the repair has ended, well or not. EAGAIN: it takes longer.</summary>
    internal Task RepairAsync(ChainGrant replica, ReplicaFault fault, TimeSpan timeout, CancellationToken cancel)
    {
        FoundBad(replica, fault);
        return Task.CompletedTask;
    }

    /// <summary>Null: there is no answer.</summary>
    internal Task<FstProtocol.Owned?> AskDirectoryAsync(FstProtocol.WhoOwns question) =>
        Task.FromResult<FstProtocol.Owned?>(null);

    /// <summary>The transfer is over: a read, or a write that left nothing.</summary>
    void End(TransferId transfer);
}

/// <summary>What is wrong with a replica. Append only.</summary>
public enum ReplicaFault
{
    Missing = 1,
    Broken = 2,
}

/// <summary>Names a transfer within one run of a filesystem's actor.</summary>
public readonly record struct TransferId(ulong Value);

/// <summary>Bytes moved, counted by the endpoints while they move. Thread-safe.</summary>
public sealed class FilesystemMeter
{
    private long _read;
    private long _written;

    /// <summary>Of the actor that shares this meter with its gate.</summary>
    internal ActorLife Life { get; } = new();

    /// <summary>Holds background work back while users have transfers here.</summary>
    internal Throttle Throttle { get; init; } = new();

    internal PinnedStripes Pins { get; } = new();

    /// <summary>How the filesystem is, in words: `booted`, or what keeps it from serving.</summary>
    public string State { get; internal set; } = "booting";

    public long BytesRead => Interlocked.Read(ref _read);

    public long BytesWritten => Interlocked.Read(ref _written);

    public void Read(int bytes) => Interlocked.Add(ref _read, bytes);

    public void Wrote(int bytes) => Interlocked.Add(ref _written, bytes);
}
