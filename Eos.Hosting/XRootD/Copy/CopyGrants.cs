using System.Collections.Concurrent;

namespace Eos.Host.XRootD;

/// <summary>
/// Tracks files that clients opened on this node as the source of a third-party copy. The destination server has no
/// capability. It presents a single-use key that the client chose.
/// </summary>
internal sealed class CopyGrants
{
    /// <summary>The lifetime of a grant. The destination server may arrive before or after the client's open.</summary>
    private static readonly TimeSpan GrantLifetime = TimeSpan.FromSeconds(30);
    private const int MaxGrants = 10_000;
    private const int MinKeyLength = 16;

    private readonly ConcurrentDictionary<(string Key, string Path), TaskCompletionSource<string>> _grants = new();

    /// <summary>Allows the holder of the key to read the file that the capability covers.</summary>
    public void Add(string key, string path, string capability)
    {
        if (key.Length >= MinKeyLength)
            Find(key, path)?.TrySetResult(capability);
    }

    /// <summary>Waits for the capability granted under a key, and removes it. Returns null on timeout.</summary>
    public async Task<string?> TakeAsync(string key, string path, CancellationToken cancel)
    {
        if (key.Length < MinKeyLength || Find(key, path) is not { } grant)
            return null;
        try
        {
            var capability = await grant.Task.WaitAsync(GrantLifetime, cancel);
            return _grants.TryRemove(KeyValuePair.Create((key, path), grant)) ? capability : null;
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private TaskCompletionSource<string>? Find(string key, string path)
    {
        if (_grants.Count >= MaxGrants)
            return null;
        return _grants.GetOrAdd((key, path), entry =>
        {
            var grant = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = ExpireAsync(entry, grant);
            return grant;
        });
    }

    private async Task ExpireAsync((string Key, string Path) entry, TaskCompletionSource<string> grant)
    {
        await Task.Delay(GrantLifetime);
        _grants.TryRemove(KeyValuePair.Create(entry, grant));
    }
}
