using System.Collections.Concurrent;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Reports to the gateway which keys are in use, each at most once an hour. No request waits for a report, and the
/// keys that become due meanwhile share the next one. Safe for concurrent use.
/// </summary>
internal sealed class KeyUseReporter(S3Dependencies dependencies)
{
    private const int MaxRemembered = 100_000,
        MaxPerReport = 200;

    /// <summary>The time of each key's last report, in Unix seconds.</summary>
    private readonly ConcurrentDictionary<string, long> _reported = new();

    private readonly Lock _lock = new();
    private readonly HashSet<string> _due = [];
    private bool _isReporting;

    /// <summary>Notes that a signature was verified. The use of a session counts for its key.</summary>
    public void Add(Signer? signer)
    {
        if (signer?.Key.Origin is not { Subject: null, Name: var id })
            return;
        var now = dependencies.Clock.Now.Seconds;
        if (_reported.TryGetValue(id, out var last) && now - last < StoredAccessKey.UseIntervalSeconds)
            return;

        lock (_lock)
        {
            if (_reported.Count >= MaxRemembered)
                _reported.Clear();
            _reported[id] = now;
            _due.Add(id);
            if (_isReporting)
                return;
            _isReporting = true;
        }

        _ = ReportAsync();
    }

    private async Task ReportAsync()
    {
        while (TakeDue() is [_, ..] ids)
        {
            try
            {
                await dependencies.RootClient.AdministerAsync(
                    "s3",
                    "key",
                    ["used", .. ids],
                    null,
                    dependencies.Stopping
                );
            }
            catch (Exception failure)
                when (failure is EosException or OperationCanceledException or ObjectDisposedException)
            {
                foreach (var id in ids)
                    _reported.TryRemove(id, out _); // The key's next request reports it again.
            }
        }
    }

    private string[] TakeDue()
    {
        lock (_lock)
        {
            string[] ids = [.. _due.Take(MaxPerReport)];
            _due.ExceptWith(ids);
            _isReporting = ids.Length > 0;
            return ids;
        }
    }
}
