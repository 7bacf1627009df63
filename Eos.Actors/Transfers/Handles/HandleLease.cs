using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Tells a gateway now and then that a client still has its file open, and hears whether he may still commit. Safe for
/// concurrent use.
/// </summary>
/// <param name="current">The capability of the open, and its file.</param>
internal sealed class HandleLease(HandleParts parts, Func<(Capability Capability, FileId File)> current)
{
    /// <summary>What the gateway has said so short a time ago still counts.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(100);

    private long _asked = parts.Server.Clock.Now.Nanoseconds;

    /// <summary>The time since the open, or since a gateway was last asked.</summary>
    public TimeSpan Age => parts.Server.Clock.Now - new Instant(Volatile.Read(ref _asked));

    /// <summary>Before a commit. Null: neither a ban nor the immutable flag is against it.</summary>
    public Task<TransferRefusal?> JudgeAsync() => Age < Fresh ? Task.FromResult<TransferRefusal?>(null) : RenewAsync();

    /// <summary>Null also when no gateway answers: the directory has the last word on the commit.</summary>
    public async Task<TransferRefusal?> RenewAsync()
    {
        var (capability, file) = current();
        if (capability.Handle is null)
            return null;
        Volatile.Write(ref _asked, parts.Server.Clock.Now.Nanoseconds);
        try
        {
            using var limit = new CancellationTokenSource(parts.Timeout);
            await parts.Renew(SignedCapability.Sign(capability, parts.Server.Keys().Current), file, limit.Token);
        }
        catch (EosException refusal) when (refusal.Why is Errno.NotPermitted)
        {
            return new TransferRefusal(refusal.Why, refusal.Message);
        }
        catch (Exception silent) when (silent is EosException or OperationCanceledException)
        {
            // asked again at the next turn
        }
        return null;
    }
}
