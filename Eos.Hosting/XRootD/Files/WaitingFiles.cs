using System.Collections.Concurrent;

namespace Eos.Host.XRootD;

/// <summary>
/// Holds files whose writer lost its connection. A client that reconnects with the same capability continues writing.
/// Otherwise the file is discarded after a timeout, leaving the namespace unchanged.
/// </summary>
internal sealed class WaitingFiles(TimeSpan timeout) : IAsyncDisposable
{
    private const int MaxFiles = 1000;

    private readonly ConcurrentDictionary<string, ServedFile> _files = new();
    private readonly CancellationTokenSource _end = new();

    /// <summary>Holds the file until the timeout, unless it cannot be resumed or the table is full.</summary>
    public async ValueTask AddAsync(string capability, ServedFile file)
    {
        if (
            !file.CanAwaitReconnect
            || file.CopyJob is not null
            || _files.Count >= MaxFiles
            || !_files.TryAdd(capability, file)
        )
            await file.EndAsync();
        else
            _ = DropLaterAsync(capability, file);
    }

    /// <summary>Removes and returns the file held for a capability, or returns null if there is none.</summary>
    public ServedFile? Take(string capability) => _files.TryRemove(capability, out var file) ? file : null;

    /// <summary>Suspends and disposes all held files when the server stops.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var capability in _files.Keys)
        {
            if (Take(capability) is not { } file)
                continue;
            await file.SuspendAsync();
            await file.EndAsync();
        }
        await _end.CancelAsync();
    }

    private async Task DropLaterAsync(string capability, ServedFile file)
    {
        await Task.Delay(timeout, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_files.TryRemove(new KeyValuePair<string, ServedFile>(capability, file)))
            await file.EndAsync();
    }
}
