using System.Collections.Concurrent;
using System.Security.Cryptography;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>What the instance knows about the copy on one device.</summary>
internal sealed record SyncDevice(
    DeviceFolders Folders,
    PrivateNames PrivateNames,
    PrivateMoves PrivateMoves,
    RecentUploads RecentUploads
);

/// <summary>A node's state for the devices that sync. Each password stands for one device. Thread-safe.</summary>
internal sealed class SyncDevices(IInstanceBook store, IClock clock)
{
    /// <summary>A client that polls several nodes syncs after each poll until the request has expired.</summary>
    private static readonly TimeSpan SyncRequestLifetime = TimeSpan.FromMinutes(10);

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
        var privateNames = new PrivateNames(rows, clock);
        var privateMoves = new PrivateMoves(this, rows, clock);
        return new(new(this, new(rows), privateNames, privateMoves), privateNames, privateMoves, new(rows, clock));
    }

    /// <summary>Makes the next poll of a device start a sync. This is not stored, so that polls read nothing.</summary>
    /// <returns>A new random text for the ETags.</returns>
    public string RequestSync(string device)
    {
        var salt = RandomNumberGenerator.GetHexString(12, lowercase: true);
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
