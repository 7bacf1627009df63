using System.Collections.Concurrent;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Maintains a node's open files in the background. Renews their leases, and commits the drafts of disconnected
/// clients: at disconnect, at node start, and periodically until the commit succeeds.
/// </summary>
internal sealed class HandleMaintainer : IAsyncDisposable
{
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The wait for commits at shutdown. Unfinished ones are retried at the next start.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<Task, bool> _pendingCommits = new();
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _swept = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HandleDependencies _dependencies;
    private readonly OpenHandles _drafts;

    /// <param name="filesystems">Returns the node's filesystems (none during startup). Null disables sweeps.</param>
    /// <param name="resumeTimeout">How long an all-or-nothing draft waits for its client.</param>
    public HandleMaintainer(
        HandleDependencies parts,
        Func<IEnumerable<IFilesystemGate>>? filesystems,
        TimeSpan resumeTimeout
    )
    {
        _dependencies = parts;
        _drafts = new OpenHandles(parts, resumeTimeout);
        Server = new HandleServer(parts, _drafts);
        if (filesystems is not null)
            _ = SweepAsync(filesystems);
        _ = RenewAsync();
        _ = WatchForOutagesAsync();
    }

    public HandleServer Server { get; }

    /// <summary>Waits until the drafts of the previous run are committed, or until a timeout.</summary>
    public async Task WaitForRecoveryAsync(CancellationToken cancel) =>
        await _swept.Task.WaitAsync(StartTimeout, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Handles a client disconnect. A draft is committed in the background.</summary>
    public Task DisconnectAsync(FileHandle handle)
    {
        if (handle is not WriteHandle draft)
            return handle.AbandonAsync();
        var left = RunAndLogErrorsAsync(() => _drafts.DisconnectAsync(draft));
        _pendingCommits[left] = true;
        _ = left.ContinueWith(done => _pendingCommits.TryRemove(done, out _), TaskScheduler.Default);
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_pendingCommits.Keys)
            .WaitAsync(StopTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SweepAsync(Func<IEnumerable<IFilesystemGate>> filesystems)
    {
        var sweeps = new Dictionary<FsId, Task>();
        for (var pause = StartInterval; await DelayUnlessStoppedAsync(pause); )
        {
            // A disk that hangs delays only its own next sweep.
            foreach (var gate in filesystems().Where(gate => sweeps.GetValueOrDefault(gate.Id)?.IsCompleted != false))
                sweeps[gate.Id] = RunAndLogErrorsAsync(() => _drafts.SweepAsync(gate));
            await Task.WhenAll(sweeps.Values).WaitAsync(StartTimeout).WhenEndedAsync();
            if (sweeps.Count > 0 && _swept.TrySetResult())
                pause = OpenHandles.SweepInterval;
        }
    }

    private async Task RenewAsync()
    {
        while (await DelayUnlessStoppedAsync(OpenHandles.SweepInterval))
            await RunAndLogErrorsAsync(() => Server.RenewAsync(_end.Token));
    }

    private async Task WatchForOutagesAsync()
    {
        while (await DelayUnlessStoppedAsync(ServerOutages.TickInterval))
            _dependencies.Outages.Tick();
    }

    private async Task<bool> DelayUnlessStoppedAsync(TimeSpan pause)
    {
        await _dependencies.Pause(pause).WaitAsync(_end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !_end.IsCancellationRequested;
    }

    private async Task RunAndLogErrorsAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (OperationCanceledException) when (_end.IsCancellationRequested)
        {
            // The node is stopping.
        }
        catch (Exception failure)
        {
            _dependencies.Server.Notice($"maintenance of open files failed: {failure.Message}");
        }
    }
}
