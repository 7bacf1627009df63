using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Periodically reports to a gateway that a file is still open, and checks that its client may still commit.
/// Thread-safe.
/// </summary>
/// <param name="current">Returns the capability of the open, and its file.</param>
internal sealed class HandleLease(HandleDependencies dependencies, Func<(Capability Capability, FileId File)> current)
{
    private static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(8);

    /// <summary>How long the gateway's last response stays valid.</summary>
    private static readonly TimeSpan ResponseLifetime = TimeSpan.FromMilliseconds(100);

    private long _renewedAt = dependencies.Server.Clock.Now.Nanoseconds;

    /// <summary>The time since the open or the last renewal attempt.</summary>
    public TimeSpan Age => dependencies.Server.Clock.Now - new Instant(Volatile.Read(ref _renewedAt));

    /// <summary>Checks for a ban or the immutable flag. Returns null if a commit is allowed.</summary>
    public Task<TransferRefusal?> CheckCommitAllowedAsync() =>
        Age < ResponseLifetime ? Task.FromResult<TransferRefusal?>(null) : RenewAsync();

    /// <summary>Renews the lease. Returns null even if no gateway responds; the directory decides at commit.</summary>
    public async Task<TransferRefusal?> RenewAsync()
    {
        var (capability, file) = current();
        if (capability.Handle is null)
            return null;
        Volatile.Write(ref _renewedAt, dependencies.Server.Clock.Now.Nanoseconds);
        try
        {
            using var limit = new CancellationTokenSource(RenewalTimeout);
            await dependencies.Renew(
                SignedCapability.Sign(capability, dependencies.Server.Keys().Current),
                file,
                limit.Token
            );
        }
        catch (EosException refusal) when (refusal.Why is Errno.NotPermitted)
        {
            return TransferRefusal.FromFailure(refusal);
        }
        catch (Exception silent) when (silent is EosException or OperationCanceledException)
        {
            // Retried at the next renewal.
        }
        return null;
    }
}
