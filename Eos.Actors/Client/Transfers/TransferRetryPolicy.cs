using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Client;

/// <summary>Retries one read or commit, so that an application waits for a failover before it gets an error.</summary>
internal sealed class TransferRetryPolicy(EosClient client)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>The max retries of seemingly permanent errors that one server or a rename may cause.</summary>
    private const int MaxAmbiguousErrors = 12;

    private readonly HashSet<FsId> _failed = [];
    private readonly UpdateFaults _updateFaults = new();
    private long _lastFailure = TimeProvider.System.GetTimestamp();
    private TimeSpan _waited;
    private int _tries;
    private int _ambiguousErrors;

    /// <summary>The filesystems that the next read or upload should avoid.</summary>
    public ImmutableArray<FsId> Avoided => [.. client.Suspects.Current.Union(_failed)];

    /// <inheritdoc cref="UpdateFaults.Avoided"/>
    public ImmutableArray<FsId> AvoidedByUpdate => _updateFaults.Avoided;

    /// <summary>Runs attempts until one succeeds or fails permanently.</summary>
    /// <param name="recover">Runs before each retry.</param>
    /// <param name="isExcused">Returns true to retry at once, without checking the last error.</param>
    public async Task<T> RunAsync<T>(Func<Task<T>> attempt, Func<Task> recover, Func<bool>? isExcused = null)
    {
        while (true)
        {
            try
            {
                return await attempt();
            }
            catch (Exception failure) when (failure is EosException or TransferFault)
            {
                if (isExcused?.Invoke() != true)
                    await DelayOrThrowAsync(failure);
                await recover();
            }
        }
    }

    /// <summary>Waits before the next attempt, or throws if the error is permanent or the timeout has passed.</summary>
    public async Task DelayOrThrowAsync(Exception failure)
    {
        if (failure is EosException refusal && _updateFaults.StopAvoidingAfter(refusal))
            return;

        var error = failure as EosException ?? ((TransferFault)failure).ToEosException(_updateFaults.Explanation);
        var mayPass = failure is TransferFault fault ? ShouldRetry(fault) : ShouldRetry(error.Why);
        if (!mayPass)
            throw error;

        // One attempt never uses up the timeout, because the process may have been suspended during it.
        var elapsed = TimeProvider.System.GetElapsedTime(_lastFailure);
        _lastFailure = TimeProvider.System.GetTimestamp();
        if ((_waited += elapsed < Timeout / 2 ? elapsed : Timeout / 2) > Timeout)
            throw new EosException(Errno.InputOutput, error.Message);

        // Add jitter, so that two mounts that compete for a file do not retry in lockstep.
        var spread = 0.5 + ((uint)HashCode.Combine(this, _tries) % 100 / 100.0);
        await TransferBackoff.DelayAsync(
            TimeSpan.FromMilliseconds(((1 << Math.Min(_tries++, 8)) - 1) * 4 * spread),
            default
        );
    }

    private bool ShouldRetry(TransferFault fault)
    {
        if (fault.Why is Errno.Communication or Errno.TimedOut)
            client.Suspects.Add(fault.Fs);
        if (fault.IsServerFault)
            _failed.Add(fault.Fs);
        _updateFaults.Add(fault.Fs, fault.Why, SystemClock.Instance.Now);
        return IsTransient(fault.Why) || (fault.IsServerFault && ++_ambiguousErrors <= MaxAmbiguousErrors);
    }

    private bool ShouldRetry(Errno why)
    {
        if (why is Errno.NetworkUnreachable or Errno.NoSpace or Errno.NoNetwork or Errno.TryAgain && !Avoided.IsEmpty)
        {
            client.Suspects.Clear();
            _failed.Clear();
            return true;
        }

        return IsTransient(why)
            || (
                why is Errno.NoEntry or Errno.NotADirectory or Errno.IsADirectory
                && ++_ambiguousErrors <= MaxAmbiguousErrors
            );
    }

    private static bool IsTransient(Errno why) =>
        why
            is Errno.Busy
                or Errno.Stale
                or Errno.TryAgain
                or Errno.Communication
                or Errno.TimedOut
                or Errno.NetworkUnreachable
                or Errno.NoNetwork;
}
