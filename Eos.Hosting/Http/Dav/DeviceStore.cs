using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Stores the rows of all devices, whose keys begin with <c>sync-device/DEVICE/</c>. The row <c>sync-device/:DEVICE</c>
/// registers a device. It holds the uid, and the time at which the password was found to be removed, or 0.
/// </summary>
/// <remarks>Methods fail with EAGAIN if the metadata store does not respond.</remarks>
internal sealed class DeviceStore(IInstanceBook store, IClock clock)
{
    public const int RowsPerWrite = 2_000;

    /// <summary>How long the rows of a removed password are kept for a laptop that logs in again.</summary>
    public static readonly TimeSpan RetentionTime = TimeSpan.FromDays(30);

    private const string Registry = $"{SystemConfiguration.SyncDevicePrefix}:";

    private const int PageBytes = 256 << 10,
        DeviceLength = 24;

    /// <summary>
    /// Limits the work of a new device's first request. It copies the rows of at most this many earlier devices, and
    /// deletes those of at most this many expired ones.
    /// </summary>
    private const int MaxDevices = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns the name of the device that has the password with this digest.</summary>
    public static string DeviceOf(string digest) => digest[..DeviceLength];

    public static string PrefixOf(string device) => $"{SystemConfiguration.SyncDevicePrefix}{device}/";

    /// <summary>
    /// Registers a device unless it is known. It may be a laptop that has logged in again, so it gets the rows of its
    /// user's removed passwords, and of those with the same label.
    /// </summary>
    public async Task RegisterAsync(string device)
    {
        if (await ScanAsync(Registry + device).AnyAsync())
            return;

        // Passwords are read last, so that they include those of all registered devices.
        var registered = await ScanAsync(Registry).Select(row => Registration.Parse(row.Key, row.Value)).ToListAsync();
        var passwords = new Dictionary<string, PasswordRow>();
        await foreach (var (_, text) in ScanAsync(InstanceRows.PrefixOf(PasswordRow.Section)))
        {
            if (PasswordRow.Parse(text) is { } password)
                passwords[DeviceOf(password.Digest)] = password;
        }

        var own = passwords.GetValueOrDefault(device);
        var (uid, now) = (own?.Uid ?? 0, clock.Now.Seconds);
        var removed = registered.FindAll(one => !passwords.ContainsKey(one.Device));
        await CommitAsync(removed.Where(one => one.RemovedAt == 0).Select(one => (one with { RemovedAt = now }).Row));
        var byExpiry = removed.ToLookup(one => one.RemovedAt > 0 && now - one.RemovedAt >= RetentionTime.TotalSeconds);
        foreach (var expired in byExpiry[true].Take(MaxDevices))
        {
            await ClearAsync(PrefixOf(expired.Device));
            await CommitAsync([(expired.Row.Key, null)]);
        }

        var sameLabel = registered
            .Where(one =>
                one.Device != device && passwords.TryGetValue(one.Device, out var row) && row.Label == own?.Label
            )
            .OrderBy(one => passwords[one.Device].Made);
        var earlier = byExpiry[false].OrderBy(one => one.RemovedAt > 0 ? one.RemovedAt : now).Concat(sameLabel);
        foreach (var source in earlier.Where(one => one.Uid == uid).TakeLast(MaxDevices))
            await CopyAsync(PrefixOf(source.Device), PrefixOf(device));
        await CommitAsync([new Registration(device, uid, 0).Row]);
    }

    public async IAsyncEnumerable<KeyValuePair<string, string>> ScanAsync(string prefix)
    {
        var query = new ReadConfiguration(prefix, null) { MaxBytes = PageBytes };
        do
        {
            if (await store.ReadAsync(query, Timeout) is not ConfigurationRead { Values: { } rows } page)
                throw Unavailable();
            foreach (var row in rows)
                yield return row;
            query = query with { After = page.Last };
        } while (query.After.Length > 0);
    }

    /// <summary>Sets rows, or deletes those without a value. Skips keys that are too long for the store.</summary>
    public async Task CommitAsync(IEnumerable<(string Key, string? Value)> rows)
    {
        foreach (var some in rows.Where(row => row.Key.Length <= KvLimits.MaxName).Chunk(RowsPerWrite))
        {
            var changes = some.Aggregate(Revision.None.Rows, (all, row) => all.SetItem(row.Key, row.Value));
            if (await store.WriteAsync(new SetConfiguration(null, changes, null), Timeout) is not ConfigurationSet)
                throw Unavailable();
        }
    }

    public async Task CopyAsync(string from, string to)
    {
        await foreach (var some in ScanAsync(from).Chunk(RowsPerWrite))
            await CommitAsync(some.Select(row => (to + row.Key[from.Length..], (string?)row.Value)));
    }

    public async Task ClearAsync(string prefix)
    {
        await foreach (var some in ScanAsync(prefix).Chunk(RowsPerWrite))
            await CommitAsync(some.Select(row => (row.Key, default(string))));
    }

    private static EosException Unavailable() => new(Errno.TryAgain, "the metadata store does not respond");

    private sealed record Registration(string Device, uint Uid, long RemovedAt)
    {
        public (string Key, string? Value) Row => (Registry + Device, $"{Uid} {RemovedAt}");

        public static Registration Parse(string key, string value) =>
            value.Split(' ') is [var user, var time]
            && Digits.TryParse(user, out uint uid)
            && Digits.TryParse(time, out long removedAt)
                ? new(key[Registry.Length..], uid, removedAt)
                : new(key[Registry.Length..], 0, 0);
    }
}
