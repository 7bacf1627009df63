using System.Collections.Concurrent;

namespace Eos.Host.XRootD;

/// <summary>
/// Files whose clients have lost their connection while they wrote. A client comes back with the same capability, and
/// goes on; what nobody comes back for is dropped, and the names are as they were.
/// </summary>
internal sealed class WaitingFiles(TimeSpan timeout) : IAsyncDisposable
{
    private const int Max = 1000;

    private readonly ConcurrentDictionary<string, ServedFile> _files = new();
    private readonly CancellationTokenSource _end = new();

    /// <summary>Keeps the file for a while, unless it can't wait or too many do.</summary>
    public async ValueTask AddAsync(string capability, ServedFile file)
    {
        if (!file.CanWait || file.Order is not null || _files.Count >= Max || !_files.TryAdd(capability, file))
            await file.EndAsync();
        else
            _ = DropLaterAsync(capability, file);
    }

    /// <summary>The file that waits for the holder of that capability; null: none.</summary>
    public ServedFile? Take(string capability) => _files.TryRemove(capability, out var file) ? file : null;

    /// <summary>The server stops.</summary>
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
