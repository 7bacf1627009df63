using System.Collections.Concurrent;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Opens files for writing at one data server, for all its ports. The capability says how: the gateway has decided
/// whether the bytes go through a draft, or straight to their places as an upload or an update.
/// </summary>
internal sealed class HandleServer(HandleParts parts, OpenHandles drafts)
{
    private const int RenewalsAtOnce = 16;

    private readonly DataServer _server = new(parts.Server, parts.Settings);
    private readonly ConcurrentDictionary<DirectHandle, bool> _direct = new();

    public async Task<TransferOutcome<FileHandle>> OpenAsync(HandleRequest request, CancellationToken cancel)
    {
        if (SignedCapability.Peek(request.Capability) is { HasDraft: true })
        {
            var (draft, why) = await drafts.OpenAsync(request.Capability, request.HasChanged, cancel);
            draft?.Account = draft.Writer.Admission.Counted(request.TellsCalls).Account;
            return new(draft, why);
        }
        var (to, refusal) = _server.Admit(request.Capability, CapabilityOperation.Write, request.Place);
        if (to is null)
            return new(null, refusal);
        var isOfClient = to.Grant is { Position: 0, Capability.Handle: not null };
        to = isOfClient ? to.Counted(request.TellsCalls) : to;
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

    /// <summary>The length with what was answered to other writers of the file.</summary>
    public long LengthOf(FileHandle handle) =>
        handle is WriteHandle ? Math.Max(handle.Length, AnsweredLength(handle.File)) : handle.Length;

    /// <summary>A client has closed a file that it has read. Nobody waits for the event.</summary>
    public void EndRead(Admission from)
    {
        from.Account?.Dispose();
        _ = parts.TellClosedAsync(from.Grant.Capability, from.Grant.Capability.File);
    }

    /// <inheritdoc cref="OpenHandles.AnsweredLength"/>
    public long AnsweredLength(FileId file) => drafts.AnsweredLength(file);

    /// <summary>Tells the gateways of the files that have been open for long.</summary>
    public Task RenewAsync(CancellationToken cancel) =>
        Parallel.ForEachAsync(
            _direct
                .Keys.Select(handle => handle.Lease)
                .Concat(drafts.LeasesOfLonger())
                .Where(lease => lease.Age > OpenHandles.SweepInterval / 2),
            new ParallelOptions { MaxDegreeOfParallelism = RenewalsAtOnce, CancellationToken = cancel },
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
        return new(writer is null ? null : new UploadHandle(parts, to, writer, request, Forget), refusal);
    }

    private async Task<TransferOutcome<FileHandle>> OpenUpdateAsync(
        Admission to,
        HandleRequest request,
        CancellationToken cancel
    )
    {
        // The client would go on, and its close would commit only the later part of its changes.
        if (request.HasChanged)
            return new(null, new TransferRefusal(Errno.InputOutput, "changes since the last sync are lost"));
        var (updater, refusal) = await _server.OpenUpdateAsync(to, request.Modified, cancel);
        return new(updater is null ? null : new UpdateHandle(parts, to, updater, request.Announced, Forget), refusal);
    }

    private void Forget(DirectHandle handle) => _direct.TryRemove(handle, out _);
}

/// <summary>What a port says of an open for writing.</summary>
/// <param name="Capability">As it travels.</param>
internal sealed record HandleRequest(string Capability)
{
    /// <summary>The place in the chain that another server names; null: the head.</summary>
    public int? Place { get; init; }

    /// <summary>The modification time that another server gives.</summary>
    public Instant? Modified { get; init; }

    /// <summary>What the client says of the bytes of an upload.</summary>
    public Func<ChainGrant, UploadChecks> Checks { get; init; } = _ => new UploadChecks(null, []);

    /// <summary>The length at which the file is complete, and committed without a close; null: none.</summary>
    public long? Announced { get; init; }

    /// <summary>The port tells the handle's account of its client's calls.</summary>
    public bool TellsCalls { get; init; }

    /// <summary>An upload goes on with the bytes that were noted before this server stopped.</summary>
    public bool IsReopening { get; init; }

    /// <summary>The client has changed the file by an earlier connection, and does not send that again.</summary>
    public bool HasChanged { get; init; }
}
