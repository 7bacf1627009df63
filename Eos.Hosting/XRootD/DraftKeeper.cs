using System.Collections.Concurrent;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.Extensions.Logging;

namespace Eos.Host.XRootD;

/// <summary>
/// Sees to open files whose clients are gone: when a connection ends, when the node starts, and again and again while
/// something can't be committed.
/// </summary>
internal sealed class DraftKeeper : IAsyncDisposable
{
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StartPatience = TimeSpan.FromSeconds(10);

    /// <summary>What is not committed by then when the node stops is committed when it starts.</summary>
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<Task, bool> _leaving = new();
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _swept = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ILogger _log;

    /// <param name="filesystems">Those of the node; none while it starts.</param>
    public DraftKeeper(OpenHandles handles, Func<IEnumerable<IFilesystemGate>> filesystems, ILogger log)
    {
        Handles = handles;
        _log = log;
        _ = SweepAsync(filesystems, _end.Token);
    }

    public OpenHandles Handles { get; }

    /// <summary>Returns when what the last run has left is committed, or that takes too long.</summary>
    public async Task WaitForRecoveryAsync(CancellationToken cancel) =>
        await _swept.Task.WaitAsync(StartPatience, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Nobody waits for the commit.</summary>
    public void Leave(WriteHandle handle)
    {
        var left = LoggedAsync(() => Handles.LeaveAsync(handle));
        _leaving[left] = true;
        _ = left.ContinueWith(done => _leaving.TryRemove(done, out _), TaskScheduler.Default);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_leaving.Keys)
            .WaitAsync(StopPatience)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task SweepAsync(Func<IEnumerable<IFilesystemGate>> filesystems, CancellationToken end)
    {
        for (var pause = StartInterval; ; )
        {
            await Task.Delay(pause, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (end.IsCancellationRequested)
                return;
            var gates = filesystems().ToArray();
            pause = gates.Length > 0 ? OpenHandles.SweepInterval : StartInterval;
            await Task.WhenAll(gates.Select(gate => LoggedAsync(() => Handles.SweepAsync(gate))));
            if (gates.Length > 0)
                _swept.TrySetResult();
        }
    }

    private async Task LoggedAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure) when (failure is DiskFault or EosException or ObjectDisposedException)
        {
            _log.LogWarning("drafts of open files: {Text}", failure.Message);
        }
    }
}
