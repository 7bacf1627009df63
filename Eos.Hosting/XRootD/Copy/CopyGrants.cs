using System.Collections.Concurrent;

namespace Eos.Host.XRootD;

/// <summary>
/// Files that clients have opened here for another server to fetch. That server has no capability: it shows the key
/// that the client has made up, once.
/// </summary>
internal sealed class CopyGrants
{
    /// <summary>The server may come before its client has told of it, or some time after.</summary>
    private static readonly TimeSpan Life = TimeSpan.FromSeconds(30);
    private const int Max = 10_000;
    private const int ShortestKey = 16;

    private readonly ConcurrentDictionary<(string Key, string Path), TaskCompletionSource<string>> _grants = new();

    /// <summary>Lets the holder of the key read what the capability is for.</summary>
    public void Add(string key, string path, string capability)
    {
        if (key.Length >= ShortestKey)
            Find(key, path)?.TrySetResult(capability);
    }

    /// <summary>The capability that belongs to the key; null: nobody has told of it in time.</summary>
    public async Task<string?> TakeAsync(string key, string path, CancellationToken cancel)
    {
        if (key.Length < ShortestKey || Find(key, path) is not { } grant)
            return null;
        try
        {
            var capability = await grant.Task.WaitAsync(Life, cancel);
            return _grants.TryRemove(KeyValuePair.Create((key, path), grant)) ? capability : null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private TaskCompletionSource<string>? Find(string key, string path)
    {
        if (_grants.Count >= Max)
            return null;
        return _grants.GetOrAdd((key, path), entry =>
        {
            var grant = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = ForgetAsync(entry, grant);
            return grant;
        });
    }

    private async Task ForgetAsync((string Key, string Path) entry, TaskCompletionSource<string> grant)
    {
        await Task.Delay(Life);
        _grants.TryRemove(KeyValuePair.Create(entry, grant));
    }
}
