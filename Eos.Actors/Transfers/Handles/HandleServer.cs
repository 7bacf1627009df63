using System.Collections.Concurrent;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Opens files for writing for all endpoints of a data server. The gateway's capability determines whether data goes
/// through a draft, or directly to its locations as an upload or update.
/// </summary>
internal sealed class HandleServer(HandleDependencies dependencies, OpenHandles drafts)
{
    private const int MaxConcurrentRenewals = 16;

    private readonly DataServer _server = new(dependencies.Server, dependencies.Settings);
    private readonly ConcurrentDictionary<DirectHandle, bool> _direct = new();

    public async Task<TransferOutcome<FileHandle>> OpenAsync(HandleRequest request, CancellationToken cancel)
    {
        if (SignedCapability.Peek(request.Capability) is { HasDraft: true })
        {
            var (draft, why) = await drafts.OpenAsync(request.Capability, request.HasChanged, cancel);
            draft?.Account = draft.Writer.Admission.WithAccounting(request.ReportsCalls).Account;
            return new(draft, why);
        }
        var (to, refusal) = _server.Admit(request.Capability, CapabilityOperation.Write, request.ChainPosition);
        if (to is null)
            return new(null, refusal);
        var isOfClient = to.Grant is { Position: 0, Capability.Handle: not null };
        to = isOfClient ? to.WithAccounting(request.ReportsCalls) : to;
        var opened = default(TransferOutcome<FileHandle>);
        try
        {
            var isUpload = to.Grant.Capability.Updates is null;
            opened = await (isUpload ? OpenUploadAsync(to, request, cancel) : OpenUpdateAsync(to, request, cancel));
            return opened;
        }
        finally
        {
            if (opened.Value is not DirectHandle handle)
                to.Account?.Dispose();
            else if (isOfClient)
                _direct[handle] = true;
        }
    }

    /// <summary>Returns the file length, including acknowledged writes of other writers.</summary>
    public long LengthOf(FileHandle handle) =>
        handle is WriteHandle ? Math.Max(handle.Length, AcknowledgedLength(handle.File)) : handle.Length;

    /// <summary>Ends a client's read, and reports the close in the background.</summary>
    public void EndRead(Admission from)
    {
        from.Account?.Dispose();
        _ = dependencies.NotifyClosedAsync(from.Grant.Capability, from.Grant.Capability.File);
    }

    /// <inheritdoc cref="OpenHandles.AcknowledgedLength"/>
    public long AcknowledgedLength(FileId file) => drafts.AcknowledgedLength(file);

    /// <summary>Renews the leases of long-open files with the gateways.</summary>
    public Task RenewAsync(CancellationToken cancel) =>
        Parallel.ForEachAsync(
            _direct
                .Keys.Select(handle => handle.Lease)
                .Concat(drafts.LeasesOfGrownFiles())
                .Where(lease => lease.Age > OpenHandles.SweepInterval / 2),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRenewals, CancellationToken = cancel },
            async (lease, _) => await lease.RenewAsync()
        );

    private async Task<TransferOutcome<FileHandle>> OpenUploadAsync(
        Admission to,
        HandleRequest request,
        CancellationToken cancel
    )
    {
        var (checks, malformed) = TransferStep.Run(() => request.Checks(to.Grant));
        if (checks is null)
            return new(null, malformed);
        var (writer, refusal) = request.IsReopening
            ? await _server.ResumeWriteAsync(to, checks, cancel)
            : await _server.OpenWriteAsync(to, checks, request.Modified, cancel);
        return new(writer is null ? null : new UploadHandle(dependencies, to, writer, request, Forget), refusal);
    }

    private async Task<TransferOutcome<FileHandle>> OpenUpdateAsync(
        Admission to,
        HandleRequest request,
        CancellationToken cancel
    )
    {
        // Otherwise the client would continue, and its close would commit only its later changes.
        if (request.HasChanged)
            return new(null, new TransferRefusal(Errno.InputOutput, "changes since the last sync are lost"));
        var (updater, refusal) = await _server.OpenUpdateAsync(to, request.Modified, request.Series, cancel);
        return new(
            updater is null ? null : new UpdateHandle(dependencies, to, updater, request.AnnouncedLength, Forget),
            refusal
        );
    }

    private void Forget(DirectHandle handle) => _direct.TryRemove(handle, out _);
}

/// <summary>An endpoint's request to open a file for writing.</summary>
/// <param name="Capability">The encoded capability.</param>
internal sealed record HandleRequest(string Capability)
{
    /// <summary>The chain position given by another server, or null for the head.</summary>
    public int? ChainPosition { get; init; }

    /// <summary>The modification time given by another server, or by a mount for a follow-up.</summary>
    public Instant? Modified { get; init; }

    public SeriesRequest Series { get; init; } = SeriesRequest.None;

    /// <summary>Returns the size and checksums that the client announced.</summary>
    public Func<ChainGrant, UploadChecks> Checks { get; init; } = _ => new UploadChecks(null, []);

    /// <summary>The length at which the file is committed without a close, or null.</summary>
    public long? AnnouncedLength { get; init; }

    /// <summary>Whether the endpoint reports client calls to the handle's account.</summary>
    public bool ReportsCalls { get; init; }

    /// <summary>Whether an upload resumes from the bytes saved before a server restart.</summary>
    public bool IsReopening { get; init; }

    /// <summary>Whether the client made changes on an earlier connection that it won't resend.</summary>
    public bool HasChanged { get; init; }
}
