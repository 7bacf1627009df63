using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Transfers;

/// <summary>
/// Reads and writes file contents on a node for any protocol, authorized by capabilities. An endpoint opens a file for
/// reading or writing, transfers bytes, and closes it.
/// </summary>
/// <remarks>
/// Expected failures are returned as <see cref="TransferRefusal"/>. Exceptions indicate bugs, cancellation by the
/// caller, or errors of the caller's connection.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DataServer(DataServerParts parts, TransferSettings settings)
{
    private readonly DataServerParts _dependencies = parts with
    {
        Peers = new RenewingPeers(parts.Peers, parts.Keys, parts.Clock),
    };

    internal DataServerParts Dependencies => _dependencies;

    internal TransferSettings Settings => settings;

    /// <summary>Validates a capability and finds the local filesystem that it refers to.</summary>
    /// <param name="text">The encoded capability.</param>
    /// <param name="place">The location index. Null means the head for a write, any local one for a read.</param>
    public TransferOutcome<Admission> Admit(string text, CapabilityOperation operation, int? place)
    {
        var opened = SignedCapability.Open(text, _dependencies.Keys(), _dependencies.Clock.Now);
        if ((opened.Refusal ?? SignedCapability.Compare(opened.Capability!, operation)) is { } refusal)
            return Refused(refusal);
        var capability = opened.Capability!;
        var position = place ?? DefaultLocationIndex(capability, operation);
        if (position < 0 || position >= capability.Places.Length)
            return WrongNode;
        var grant = new ChainGrant(capability, text, position);
        return _dependencies.Find(grant.Place.Fs) is { } gate
            ? new TransferOutcome<Admission>(new(grant, gate), null)
            : WrongNode;
    }

    /// <summary>Starts an upload to the local disk and, on the head, to all other locations.</summary>
    /// <param name="modified">The modification time set by the head, or null on the head.</param>
    public Task<TransferOutcome<FileWriter>> OpenWriteAsync(
        Admission to,
        UploadChecks checks,
        Instant? modified,
        CancellationToken cancel
    ) => TransferStep.Run(FileWriter.OpenAsync(_dependencies, settings, to, checks, modified, cancel));

    /// <summary>
    /// Resumes an upload on the head, for a client that reconnects after a server restart. The writer starts with the
    /// bytes saved by <see cref="FileWriter.NoteProgress"/>, if any.
    /// </summary>
    public Task<TransferOutcome<FileWriter>> ResumeWriteAsync(
        Admission to,
        UploadChecks checks,
        CancellationToken cancel
    ) => TransferStep.Run(FileWriter.ResumeAsync(_dependencies, settings, to, checks, cancel));

    /// <summary>Opens a file for an in-place update, which the capability must allow.</summary>
    /// <param name="modified">See <see cref="OpenWriteAsync"/>.</param>
    public Task<TransferOutcome<FileUpdater>> OpenUpdateAsync(
        Admission to,
        Instant? modified,
        CancellationToken cancel
    ) => OpenUpdateAsync(to, modified, SeriesRequest.None, cancel);

    internal Task<TransferOutcome<FileUpdater>> OpenUpdateAsync(
        Admission to,
        Instant? modified,
        SeriesRequest series,
        CancellationToken cancel
    )
    {
        var grant = to.Grant;
        if (grant is { Position: 0, Capability.IsInSeries: true } && !series.WantsNext)
            grant = grant with { Capability = grant.Capability with { IsInSeries = false } };
        var admission = to with { Grant = grant };
        return TransferStep.Run(FileUpdater.OpenAsync(_dependencies, settings, admission, modified, series, cancel));
    }

    /// <summary>Opens the local replica, or another one if that fails.</summary>
    /// <param name="alone">Whether the caller requested this exact location, which disables failover.</param>
    public Task<TransferOutcome<FileReader>> OpenReadAsync(Admission from, bool alone, CancellationToken cancel) =>
        TransferStep.Run(
            FileReader.OpenAsync(
                error => SnapshotBytes.OpenAsync(_dependencies, settings, from, alone, error, cancel),
                settings,
                from,
                alone,
                cancel
            )
        );

    /// <summary>Applies the head's decision to keep or drop the upload held at this location.</summary>
    public static void Settle(Admission at, Settlement settlement) =>
        at.Gate.Settle(at.Grant.Capability.File, at.Grant.Capability.Open, settlement);

    private static TransferOutcome<Admission> WrongNode { get; } =
        new(null, new TransferRefusal(Errno.AccessDenied, "the capability is for filesystems of another node"));

    private static TransferOutcome<Admission> Refused(Refusal refusal) =>
        new(null, new TransferRefusal(refusal.Why, refusal.Text));

    private int DefaultLocationIndex(Capability capability, CapabilityOperation operation) =>
        operation == CapabilityOperation.Write
            ? 0
            : Math.Max(0, capability.Places.ToList().FindIndex(place => _dependencies.Find(place.Fs) is not null));
}

/// <summary>The dependencies of a data server.</summary>
/// <param name="Find">Returns the gate of a local filesystem, or null for a remote one.</param>
/// <param name="Keys">Returns the current capability signing keys.</param>
/// <param name="Notice">Writes a log line.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DataServerParts(
    Func<FsId, IFilesystemGate?> Find,
    Func<CapabilityKeys> Keys,
    IPeers Peers,
    IClock Clock,
    Action<string> Notice
)
{
    /// <summary>Asks a gateway for the file that holds the data of a snapshot's capability.</summary>
    internal ReopenFile Reopen { get; init; } =
        (_, _) => throw new EosException(Errno.Stale, "this server has no gateway to find the snapshot's data");
}

/// <summary>A validated capability and the local filesystem that it refers to.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Admission(ChainGrant Grant, IFilesystemGate Gate)
{
    /// <summary>Counts a client's traffic. Null between servers, or without accounting.</summary>
    internal TransferAccount? Account { get; init; }

    /// <summary>Lets an update repair the version that it is based on. Null for other transfers.</summary>
    internal BasisGrantSigner? BasisSigner { get; init; }

    internal DiskLane Lane => Gate.Meter.Scheduler.For(Grant.Capability);

    internal Admission WithPin(Guid pin) => this with { Grant = Grant with { Pin = pin } };

    /// <summary>Returns a copy that counts traffic, if a client opened the file and counting is on.</summary>
    /// <param name="hearsCalls">See <see cref="TransferAccount.ReportsCalls"/>.</param>
    internal Admission WithAccounting(bool hearsCalls)
    {
        if (Grant.Capability is not { Client: { } client } capability || Gate.Traffic is not { } traffic)
            return this;
        var writes = capability.Operation == CapabilityOperation.Write;
        var facts = new TransferContext(
            client,
            capability.Grant.Uid,
            capability.Grant.Gid,
            capability.Path,
            capability.File,
            Gate.Id,
            capability.Content.Layout,
            writes && capability.Updates is null ? 0 : capability.Content.Size ?? 0,
            writes
        );
        return this with { Account = traffic.Begin(facts, hearsCalls) };
    }

    /// <summary>Records client traffic; see <see cref="TransferAccount.MovedAsync"/>.</summary>
    internal ValueTask MovedAsync(bool isWrite, long at, long bytes, long began, CancellationToken cancel) =>
        Account?.MovedAsync(isWrite, at, bytes, began, cancel) ?? ValueTask.CompletedTask;

    /// <inheritdoc cref="PinnedStripes.Add"/>
    internal Task<IDisposable> PinAsync(CancellationToken cancel) =>
        Lane.OpenAsync(() => Gate.Meter.Pins.Add(Gate.Disk, Grant), cancel);

    /// <inheritdoc cref="IDisk.Discard"/>
    internal ValueTask DiscardAsync(ReplicaRecord record) =>
        Lane.RunAsync(() => Gate.Disk.Discard(record.File, record.Open));

    /// <summary>Checks whether the filesystem lacks the file version that the capability names.</summary>
    internal async Task<bool> IsGoneAsync()
    {
        try
        {
            await Lane.RunAsync(() => Gate.Disk.Open(Grant.Capability.File, Grant.Capability.Open).Dispose());
            return false;
        }
        catch (DiskFault fault)
        {
            return fault.Why == Errno.NoEntry;
        }
    }
}
