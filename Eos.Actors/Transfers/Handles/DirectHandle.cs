using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A handle that writes directly to storage and commits atomically. The directory holds its open.</summary>
internal abstract class DirectHandle : FileHandle
{
    private readonly Action<DirectHandle> _onEnded;
    private readonly HandleDependencies _dependencies;
    private readonly Admission _admission;
    private readonly HandleLease _lease;

    /// <param name="ended">Called when the open no longer needs renewal.</param>
    protected DirectHandle(HandleDependencies parts, Admission to, Action<DirectHandle> ended)
    {
        _dependencies = parts;
        _admission = to;
        _onEnded = ended;
        _lease = new HandleLease(parts, () => (IsHead ? Capability : Capability with { Handle = null }, File));
        Modified = parts.Server.Clock.Now;
        Account = to.Account;
    }

    public override FileId File => _admission.Grant.Capability.File;

    public override Instant Modified { get; }

    public HandleLease Lease => _lease;

    /// <summary>The capability of the open that is committed next.</summary>
    protected virtual Capability Capability => _admission.Grant.Capability;

    /// <summary>The first failure, or null.</summary>
    protected TransferRefusal? Failure { get; set; }

    private bool IsHead => _admission.Grant.Position == 0;

    public override async Task<TransferRefusal?> CloseAsync(CancellationToken cancel)
    {
        if (Stored is not null || (Failure ??= FindMissing() ?? await _lease.CheckCommitAllowedAsync()) is not null)
            return Failure;
        (Stored, Failure) = await CommitAsync(cancel);
        if (Stored is not { } stored)
            return Failure;
        Account?.Stored = (File, stored.Size);
        return Failure = IsHead ? await _dependencies.NotifyClosedAsync(_admission.Grant.Capability, File) : null;
    }

    public override async Task AbandonAsync()
    {
        _onEnded(this);
        Account?.Dispose();
        await ReleaseAsync();
    }

    /// <summary>Returns an error if the file is known to be incomplete, or else null.</summary>
    protected virtual TransferRefusal? FindMissing() => null;

    protected abstract Task<TransferOutcome<ReplicaRecord>> CommitAsync(CancellationToken cancel);

    protected abstract ValueTask ReleaseAsync();
}
