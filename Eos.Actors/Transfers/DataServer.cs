using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;
using Eos.Traffic;

namespace Eos.Transfers;

/// <summary>
/// What a node does with the bytes of files, whatever protocol its clients speak: who holds a valid capability moves
/// what it names. An endpoint opens a file for reading or writing, moves bytes, and closes it.
/// </summary>
/// <remarks>
/// What may go wrong is a <see cref="TransferRefusal"/>. Exceptions are faults of ours, cancellation by the caller, and
/// whatever the caller's own connection throws.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DataServer(DataServerParts parts, TransferSettings settings)
{
    private readonly DataServerParts _parts = parts with
    {
        Peers = new RenewingPeers(parts.Peers, parts.Keys, parts.Clock),
    };

    /// <summary>Opens a capability, and finds the filesystem of this node that it is for.</summary>
    /// <param name="text">As it travels.</param>
    /// <param name="place">
    /// Which of its places is meant. Null: for a write the head of the chain, for a read whatever place is here.
    /// </param>
    public TransferOutcome<Admission> Admit(string text, CapabilityOperation operation, int? place)
    {
        var opened = SignedCapability.Open(text, _parts.Keys(), _parts.Clock.Now);
        if ((opened.Refusal ?? SignedCapability.Compare(opened.Capability!, operation)) is { } refusal)
            return Refused(refusal);
        var capability = opened.Capability!;
        var position = place ?? DefaultPlace(capability, operation);
        if (position < 0 || position >= capability.Places.Length)
            return Elsewhere;
        var grant = new ChainGrant(capability, text, position);
        return _parts.Find(grant.Place.Fs) is { } gate
            ? new TransferOutcome<Admission>(new(grant, gate), null)
            : Elsewhere;
    }

    /// <summary>Opens the way to the disk, and to the disks of all places behind this one.</summary>
    /// <param name="modified">The modification time that the head of the chain has given; null: this is the
    ///     head.</param>
    public Task<TransferOutcome<FileWriter>> OpenWriteAsync(
        Admission to,
        UploadChecks checks,
        Instant? modified,
        CancellationToken cancel
    ) => TransferStep.Run(FileWriter.OpenAsync(_parts, settings, to, checks, modified, cancel));

    /// <summary>
    /// The same at the head, for a client that comes back after this server has stopped. The writer has the bytes that
    /// were noted before (<see cref="FileWriter.NoteProgress"/>), or none.
    /// </summary>
    public Task<TransferOutcome<FileWriter>> ResumeWriteAsync(
        Admission to,
        UploadChecks checks,
        CancellationToken cancel
    ) => TransferStep.Run(FileWriter.ResumeAsync(_parts, settings, to, checks, cancel));

    /// <summary>Opens a file to change it in place, which the capability must allow.</summary>
    /// <param name="modified">As of <see cref="OpenWriteAsync"/>.</param>
    public Task<TransferOutcome<FileUpdater>> OpenUpdateAsync(Admission to, Instant? modified, CancellationToken cancel)
    {
        var admission = to with { Gate = new UpdateGate(to.Gate, _parts) };
        return TransferStep.Run(FileUpdater.OpenAsync(_parts, settings, admission, modified, cancel));
    }

    /// <summary>Opens the replica that is here, or another one where this one fails.</summary>
    /// <param name="alone">The asker named this place: no other replica is asked when it fails.</param>
    public Task<TransferOutcome<FileReader>> OpenReadAsync(Admission from, bool alone, CancellationToken cancel) =>
        TransferStep.Run(FileReader.OpenAsync(_parts.Peers, settings, from, alone, cancel));

    /// <summary>The head's word about the bytes that this place holds.</summary>
    public static void Settle(Admission at, Settlement settlement) =>
        at.Gate.Settle(at.Grant.Capability.File, at.Grant.Capability.Open, settlement);

    private static TransferOutcome<Admission> Elsewhere { get; } =
        new(null, new TransferRefusal(Errno.AccessDenied, "the capability is for filesystems of another node"));

    private static TransferOutcome<Admission> Refused(Refusal refusal) =>
        new(null, new TransferRefusal(refusal.Why, refusal.Text));

    private int DefaultPlace(Capability capability, CapabilityOperation operation) =>
        operation == CapabilityOperation.Write
            ? 0
            : Math.Max(0, capability.Places.ToList().FindIndex(place => _parts.Find(place.Fs) is not null));
}

/// <summary>What a data server needs of its node.</summary>
/// <param name="Find">The gate of a filesystem of this node; null for others.</param>
/// <param name="Keys">The keys that capabilities are signed with, now.</param>
/// <param name="Notice">Takes lines for the log.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DataServerParts(
    Func<FsId, IFilesystemGate?> Find,
    Func<CapabilityKeys> Keys,
    IPeers Peers,
    IClock Clock,
    Action<string> Notice
);

/// <summary>A capability that counts, and the filesystem of this node that it is for.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Admission(ChainGrant Grant, IFilesystemGate Gate)
{
    /// <summary>Counts the bytes of a client; null: they are a server's, or nobody counts.</summary>
    internal TransferAccount? Account { get; init; }

    internal Admission WithPin(Guid pin) => this with { Grant = Grant with { Pin = pin } };

    /// <summary>The same with an account, if a client has opened the file and somebody counts.</summary>
    /// <param name="hearsCalls">As <see cref="TransferAccount.HearsCalls"/>.</param>
    internal Admission Counted(bool hearsCalls)
    {
        if (Grant.Capability is not { Client: { } client } capability || Gate.Traffic is not { } traffic)
            return this;
        var writes = capability.Operation == CapabilityOperation.Write;
        var facts = new TransferFacts(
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

    /// <summary>Bytes of the client have moved; see <see cref="TransferAccount.MovedAsync"/>.</summary>
    internal ValueTask MovedAsync(bool isWrite, long at, long bytes, long began, CancellationToken cancel) =>
        Account?.MovedAsync(isWrite, at, bytes, began, cancel) ?? ValueTask.CompletedTask;

    /// <summary>The filesystem has nothing of the version that the capability names.</summary>
    internal bool IsGone()
    {
        try
        {
            Gate.Disk.Open(Grant.Capability.File, Grant.Capability.Open).Dispose();
            return false;
        }
        catch (DiskFault fault)
        {
            return fault.Why == Errno.NoEntry;
        }
    }
}
