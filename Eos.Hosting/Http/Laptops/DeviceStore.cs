using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Stores the rows of all devices, whose keys begin with <c>sync-device/UID/</c>. The row <c>sync-device/:DEVICE</c>
/// registers a device. It holds the uid, and the time at which the password was found to be removed, or 0.
/// </summary>
/// <remarks>Methods fail with EAGAIN if the metadata store does not respond.</remarks>
internal sealed class DeviceStore(IInstanceBook store, IClock clock)
{
    public const int RowsPerWrite = 2_000;

    /// <summary>Precedes the device in a key.</summary>
    public const char Separator = '@';

    /// <summary>How long the rows of a removed password are kept for a laptop that logs in again.</summary>
    public static readonly TimeSpan RetentionTime = TimeSpan.FromDays(30);

    private const string Registry = $"{SystemConfiguration.SyncDevicePrefix}:";

    private const int PageBytes = 256 << 10,
        DeviceLength = 24;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns the name of the device that has the password with this digest.</summary>
    public static string DeviceOf(string digest) => digest[..DeviceLength];

    public static string PrefixOf(uint uid) => $"{SystemConfiguration.SyncDevicePrefix}{uid}/";

    /// <summary>Returns the uid that a password belongs to, or null.</summary>
    public async Task<uint?> FindUserAsync(string password) =>
        await ReadPasswordsAsync(Passwords.IdOf(password))
            .FirstOrDefaultAsync(row => Passwords.HasDigest(password, row.Digest))
            is { } found
            ? found.Uid
            : null;

    /// <summary>Registers a device unless it is known.</summary>
    public async Task RegisterAsync(string device, uint uid)
    {
        if (!await AnyAsync(Registry + device))
            await CommitAsync([new Registration(device, uid, 0).Row]);
    }

    /// <summary>Finds the devices whose password is removed, and deletes the rows of those that have expired.</summary>
    public async Task RemoveExpiredAsync()
    {
        // Passwords are read last, so that they include those of all registered devices.
        var registered = await ScanAsync(Registry).Select(row => Registration.Parse(row.Key, row.Value)).ToListAsync();
        var valid = await ReadPasswordsAsync("").Select(row => DeviceOf(row.Digest)).ToHashSetAsync();
        var (removed, now) = (registered.FindAll(one => !valid.Contains(one.Device)), clock.Now.Seconds);
        await CommitAsync(removed.Where(one => one.RemovedAt == 0).Select(one => (one with { RemovedAt = now }).Row));
        var expired = removed.Where(one => one.RemovedAt > 0 && now - one.RemovedAt >= RetentionTime.TotalSeconds);
        foreach (var one in expired)
            await DeleteAsync(one);
    }

    public async Task<bool> AnyAsync(string prefix) => await ScanAsync(prefix, pageBytes: 1).AnyAsync();

    public async IAsyncEnumerable<KeyValuePair<string, string>> ScanAsync(string prefix, int pageBytes = PageBytes)
    {
        var query = new ReadConfiguration(prefix, null) { MaxBytes = pageBytes };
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

    private static EosException Unavailable() => new(Errno.TryAgain, "the metadata store does not respond");

    private IAsyncEnumerable<PasswordRow> ReadPasswordsAsync(string idPrefix) =>
        ScanAsync(InstanceRows.PrefixOf(PasswordRow.Section) + idPrefix)
            .Select(row => PasswordRow.Parse(row.Value))
            .OfType<PasswordRow>();

    private async Task DeleteAsync(Registration device)
    {
        var suffix = Separator + device.Device;
        var rows = ScanAsync(PrefixOf(device.Uid)).Where(row => row.Key.Contains(suffix, StringComparison.Ordinal));
        await foreach (var some in rows.Chunk(RowsPerWrite))
            await CommitAsync(some.Select(row => (row.Key, default(string))));
        await CommitAsync([(device.Row.Key, null)]);
    }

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
