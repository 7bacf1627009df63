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

    /// <summary>Counts client activity on open files. Null if it is not counted.</summary>
    internal TrafficMeter? Traffic => null;

    /// <summary>The store for the uncommitted writes of open files.</summary>
    internal IDraftStore Drafts => new FolderDraftStore(Disk);

    /// <summary>Registers a transfer. Fails if the filesystem is not serving or has no space.</summary>
    Task<TransferId> BeginAsync(Capability capability, CancellationToken cancel);

    /// <summary>
    /// Commits a complete, durable upload. Returns when the directory has accepted it and it has its final name.
    /// </summary>
    /// <remarks>After a timeout the outcome is unknown, and the actor retries until it gets a response.</remarks>
    Task CommitAsync(FilesystemProtocol.Finish upload);

    /// <summary>Commits an upload or update. Returns whether the next update is known to be open.</summary>
    internal async Task<bool> CommitWriteAsync(FilesystemProtocol.Finish upload)
    {
        await CommitAsync(upload);
        return false;
    }

    /// <summary>Commits a replica that was restored from other replicas.</summary>
    /// <param name="replaces">The lost location that the replica replaces, if any.</param>
    internal Task AttachAsync(TransferId transfer, ReplicaRecord record, FsId? replaces) =>
        CommitAsync(new FilesystemProtocol.Finish(transfer, record) { Replaces = replaces });

    /// <summary>
    /// Holds a complete, durable upload until <see cref="Settle"/> is called, while the head of the chain commits for
    /// all filesystems.
    /// </summary>
    Task HoldAsync(TransferId transfer, ReplicaRecord record);

    /// <summary>Stores and holds an inline replica. Returns false if that fails.</summary>
    internal Task<bool> StoreInlineAsync(InlineProtocol.StoreReplica order) => Task.FromResult(false);

    /// <summary>Applies the outcome that the head reports for a held upload.</summary>
    void Settle(FileId file, OpenId open, Settlement settlement);

    /// <summary>Reports a replica that is missing or does not match the directory's record.</summary>
    void FoundBad(ChainGrant replica, ReplicaFault fault);

    /// <summary>Reports a bad replica and waits until its repair succeeds or fails. Throws EAGAIN on timeout.</summary>
    internal Task RepairAsync(ChainGrant replica, ReplicaFault fault, TimeSpan timeout, CancellationToken cancel)
    {
        FoundBad(replica, fault);
        return Task.CompletedTask;
    }

    /// <inheritdoc cref="FilesystemProtocol.UpdateFailed"/>
    internal void ReportFailedUpdate(FileId file) { }

    /// <summary>Queries the directory. Returns null if it does not respond.</summary>
    internal Task<FstProtocol.Owned?> AskDirectoryAsync(FstProtocol.WhoOwns question) =>
        Task.FromResult<FstProtocol.Owned?>(null);

    /// <summary>Pauses a transfer before it tries again.</summary>
    internal Task DelayAsync(TimeSpan time, CancellationToken cancel) => RealTime.DelayAsync(time, cancel);

    /// <summary>Ends a read, or a write that left no data.</summary>
    void End(TransferId transfer);
}

/// <summary>The kind of fault found in a replica. New values may only be appended.</summary>
public enum ReplicaFault
{
    Missing = 1,
    Broken = 2,
}

/// <summary>Identifies a transfer within one run of a filesystem actor.</summary>
public readonly record struct TransferId(ulong Value);

/// <summary>Counts the bytes that endpoints transfer to and from a filesystem. Thread-safe.</summary>
public sealed class FilesystemMeter
{
    private long _read;
    private long _written;

    /// <summary>The lifetime of the filesystem actor, which shares this meter with its gate.</summary>
    internal FilesystemActorLifetime Lifetime { get; } = new();

    internal PinnedStripes Pins { get; } = new();

    internal DiskScheduler Scheduler { get; init; } = new(new DiskSchedulerSettings());

    internal HangSignal Hang { get; } = new();

    internal ScanProgress Scan { get; set; } = ScanProgress.None;

    internal StripeIndexCache StripeIndexes { get; } = new();

    /// <summary>The filesystem's state as text: <c>booted</c>, or the reason why it is not serving.</summary>
    public string State { get; internal set; } = "booting";

    public long BytesRead => Interlocked.Read(ref _read);

    public long BytesWritten => Interlocked.Read(ref _written);

    public void Read(int bytes) => Interlocked.Add(ref _read, bytes);

    public void Wrote(int bytes) => Interlocked.Add(ref _written, bytes);
}
