using System.ComponentModel;
using Akka.Actor;
using Akka.Coordination;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// An Akka lease for shards and singletons, stored as a row in the metadata store. It lasts as long as the node's
/// session and needs no renewal of its own. Requests for one lease run one at a time, each until its response arrives.
/// If a grant arrives after the caller has timed out, the lease is released before the next request, because no other
/// node could ever acquire it otherwise.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftLease : Lease
{
    /// <summary>The plugin id, for <c>use-lease</c>.</summary>
    public const string Id = "eos.coordination.lease.raft";

    private readonly KvGroup _group;
    private Task _lastRequest = Task.CompletedTask;
    private long _token;
    private CancellationTokenRegistration _onLoss;

    public RaftLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings) => _group = KvGroup.Get(system);

    public override Task<bool> Acquire() => Acquire(_ => { });

    /// <summary>Acquires the lease. Returns false if another node holds it, and throws on a timeout.</summary>
    public override async Task<bool> Acquire(Action<Exception?> leaseLostCallback)
    {
        var attempt = new Attempt();
        var asked = RunInOrderAsync(() => TryAcquireAsync(attempt, leaseLostCallback));
        try
        {
            return await asked.WaitAsync(Settings.TimeoutSettings.OperationTimeout).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            if (attempt.Abandon())
                throw new LeaseTimeoutException(
                    $"{Settings.LeaseName}: timed out before it was known whether the lease was granted",
                    e
                );
            return await asked.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns at once and releases the lease in the background, because each of a node's many shards blocks a thread
    /// on this call when it stops. A later acquire waits for the release, so that it does not find the lease held under
    /// a token that is about to be released.
    /// </summary>
    public override Task<bool> Release()
    {
        _ = RunInOrderAsync(ReleaseHeldAsync);
        return Task.FromResult(true);
    }

    public override bool CheckLease() => Interlocked.Read(ref _token) != 0 && _group.Session.Holds;

    private async Task<bool> TryAcquireAsync(Attempt attempt, Action<Exception?> lost)
    {
        if (attempt.IsAbandoned)
            return false;
        var session = _group.Session;
        var fence = await session.Begun.ConfigureAwait(false);
        switch (
            await _group
                .Client.DoAsync(new AcquireBound(Settings.LeaseName, session.Holder, fence))
                .ConfigureAwait(false)
        )
        {
            case LeaseGranted granted when attempt.Succeed():
                OnGranted(session, granted.Token, lost);
                return true;
            case LeaseGranted late:
                await ReleaseTokenAsync(late.Token).ConfigureAwait(false);
                return false;
            case LeaseHeld:
                return false;
            case Refused refused:
                throw new LeaseException($"{Settings.LeaseName}: {refused.Text}");
            default:
                throw new LeaseTimeoutException($"{Settings.LeaseName}: the node is shutting down");
        }
    }

    private async Task<bool> ReleaseHeldAsync()
    {
        var token = (ulong)Interlocked.Exchange(ref _token, 0);
        if (token == 0)
            return true;
        await _onLoss.DisposeAsync().ConfigureAwait(false);
        _group.Session.Unbind(Settings.LeaseName, token);
        return await ReleaseTokenAsync(token).ConfigureAwait(false);
    }

    private async Task<bool> ReleaseTokenAsync(ulong token) =>
        await _group.Client.DoAsync(new ReleaseLease(Settings.LeaseName, token)).ConfigureAwait(false) is Done;

    private void OnGranted(NodeSession session, ulong token, Action<Exception?> lost)
    {
        Interlocked.Exchange(ref _token, (long)token);
        session.Bind(Settings.LeaseName, token);
        _onLoss.Dispose();
        _onLoss = session.Over.Register(() =>
        {
            if (Interlocked.Exchange(ref _token, 0) != 0)
                lost(new LeaseException($"{Settings.LeaseName}: the node's session has ended"));
        });
    }

    private async Task<bool> RunInOrderAsync(Func<Task<bool>> work)
    {
        var mine = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastRequest, mine.Task).ConfigureAwait(false);
        try
        {
            return await work().ConfigureAwait(false);
        }
        finally
        {
            mine.SetResult();
        }
    }

    /// <summary>An attempt to acquire the lease. It is either granted or abandoned by the caller, never both.</summary>
    private sealed class Attempt
    {
        private int _outcome;

        public bool IsAbandoned => Volatile.Read(ref _outcome) == 2;

        public bool Succeed() => Interlocked.CompareExchange(ref _outcome, 1, 0) == 0;

        public bool Abandon() => Interlocked.CompareExchange(ref _outcome, 2, 0) == 0;
    }
}
