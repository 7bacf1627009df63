using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The tries of one read or commit: a program waits while nodes fail over, and then gets an error.</summary>
internal sealed class Retries(EosClient client)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Failures that look final, but may be those of one server, or of a file that is being renamed.</summary>
    private const int MaxDoubtful = 12;

    private readonly long _began = TimeProvider.System.GetTimestamp();
    private readonly HashSet<FsId> _failed = [];
    private int _tries;
    private int _doubtful;

    /// <summary>The filesystems that the next try should not use.</summary>
    public ImmutableArray<FsId> Avoided => [.. client.Suspects.Now.Union(_failed)];

    /// <summary>Makes attempts until one succeeds, or its failure is final.</summary>
    /// <param name="recover">Runs before each further attempt.</param>
    /// <param name="isExcused">Whether the last failure needs neither a check nor a pause. Null: none does.</param>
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
                    await AfterAsync(failure);
                await recover();
            }
        }
    }

    /// <summary>Waits until the next try, or throws the failure.</summary>
    public async Task AfterAsync(Exception failure)
    {
        var error = failure as EosException ?? ((TransferFault)failure).ForCaller();
        var mayPass = failure is TransferFault fault ? Judge(fault) : Judge(error.Why);
        if (!mayPass)
            throw error;
        if (TimeProvider.System.GetElapsedTime(_began) > Timeout)
            throw new EosException(Errno.InputOutput, error.Message);

        // two mounts that take a file from each other must not keep in step
        var spread = 0.5 + ((uint)HashCode.Combine(this, _tries) % 100 / 100.0);
        await Pause.ForAsync(TimeSpan.FromMilliseconds(((1 << Math.Min(_tries++, 8)) - 1) * 4 * spread), default);
    }

    private bool Judge(TransferFault fault)
    {
        if (fault.Why is Errno.Communication or Errno.TimedOut)
            client.Suspects.Add(fault.Fs);
        if (fault.IsOfServer)
            _failed.Add(fault.Fs);
        return Passes(fault.Why) || (fault.IsOfServer && ++_doubtful <= MaxDoubtful);
    }

    private bool Judge(Errno why)
    {
        if (why is Errno.NetworkUnreachable or Errno.NoSpace or Errno.NoNetwork or Errno.TryAgain && !Avoided.IsEmpty)
        {
            client.Suspects.Forget();
            _failed.Clear();
            return true;
        }

        return Passes(why)
            || (why is Errno.NoEntry or Errno.NotADirectory or Errno.IsADirectory && ++_doubtful <= MaxDoubtful);
    }

    private static bool Passes(Errno why) =>
        why
            is Errno.Busy
                or Errno.Stale
                or Errno.TryAgain
                or Errno.Communication
                or Errno.TimedOut
                or Errno.NetworkUnreachable
                or Errno.NoNetwork;
}
