using System.Collections.Concurrent;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>What the instance knows about the copy on one device.</summary>
internal sealed record SyncDevice(
    DeviceFolders Folders,
    DeviceState State,
    FolderWatches Watches,
    PrivateRows Private,
    UnmovedPrivateEntries Unmoved
);

/// <summary>A node's state for the devices that sync. Each password stands for one device. Thread-safe.</summary>
internal sealed class SyncDevices(IInstanceBook store, IClock clock)
{
    /// <summary>A client that polls several nodes syncs after each poll until the request has expired.</summary>
    private static readonly TimeSpan SyncRequestLifetime = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromHours(12);

    private readonly SemaphoreSlim[] _locks = [.. Enumerable.Range(0, 256).Select(_ => new SemaphoreSlim(1))];
    private readonly ConcurrentDictionary<string, (string Salt, Instant Until)> _syncRequests = new();

    /// <summary>Returns the device of a <c>user:password</c> pair, which is not verified, or null.</summary>
    public SyncDevice? Find(string login)
    {
        if (
            login.Split(':', 2) is not [_, var password]
            || !password.StartsWith(Passwords.Prefix, StringComparison.Ordinal)
            || Passwords.IdOf(password).Length != Passwords.IdLength
        )
            return null;

        var rows = new DeviceRows(new(store, clock), clock, password);
        var (folders, state) = (new DeviceFolders(this, new(rows)), new DeviceState(this, rows, clock));
        return new(folders, state, new(rows, folders, state, clock), new(rows), new(rows));
    }

    /// <summary>Deletes the rows of expired devices now and then, until the node stops.</summary>
    /// <param name="devices">Returns null while the node has no metadata store.</param>
    public static async Task RunExpiryAsync(Func<SyncDevices?> devices, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(ExpiryInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            // The next round repeats what has failed.
            if (devices()?.RemoveExpiredAsync() is { } removal)
                await removal.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <inheritdoc cref="DeviceStore.RemoveExpiredAsync"/>
    public Task RemoveExpiredAsync() => new DeviceStore(store, clock).RemoveExpiredAsync();

    /// <summary>Makes the next poll of a device start a sync. This is not stored, so that polls read nothing.</summary>
    /// <returns>A new random text for the ETags.</returns>
    public string RequestSync(string device)
    {
        var salt = DeviceState.NewSalt();
        _syncRequests[device] = (salt, clock.Now + SyncRequestLifetime);
        return salt;
    }

    /// <summary>Returns the text that <see cref="RequestSync"/> adds to the ETag of a polled folder.</summary>
    public string PollSaltOf(string device)
    {
        if (!_syncRequests.TryGetValue(device, out var request))
            return "";
        if (clock.Now < request.Until)
            return request.Salt;
        _syncRequests.TryRemove(KeyValuePair.Create(device, request));
        return "";
    }

    /// <summary>Runs one update of a device's rows at a time, since a client sends requests in parallel.</summary>
    public async Task UpdateAsync(string device, Func<Task> update)
    {
        var gate = _locks[(uint)device.GetHashCode(StringComparison.Ordinal) % _locks.Length];
        await gate.WaitAsync();
        try
        {
            await update();
        }
        finally
        {
            gate.Release();
        }
    }

    /// <inheritdoc cref="UpdateAsync(string, Func{Task})"/>
    public async Task<T> UpdateAsync<T>(string device, Func<Task<T>> update)
    {
        T result = default!;
        await UpdateAsync(device, async () =>
        {
            result = await update();
        });
        return result;
    }
}
