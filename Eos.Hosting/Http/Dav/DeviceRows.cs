using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Reads and writes the rows of one device in the metadata store. Their keys begin with <c>sync-device/DEVICE/</c>,
/// which callers leave out. The row <c>sync-device/:DEVICE</c> marks a device that has rows.
/// </summary>
/// <remarks>Methods fail with EAGAIN if the store does not respond.</remarks>
internal sealed class DeviceRows(IInstanceBook store, string device)
{
    public const int RowsPerWrite = 2_000;

    private const string Marks = $"{SystemConfiguration.SyncDevicePrefix}:";

    private const int PageBytes = 256 << 10,
        DeviceLength = 24;

    /// <summary>The max number of removed devices that the first write of a new one cleans up.</summary>
    private const int MaxCleanups = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly string _prefix = PrefixOf(device);
    private bool _isMarked;

    public string Device => device;

    /// <summary>Returns the name of the device that has the password with this digest.</summary>
    public static string DeviceOf(string digest) => digest[..DeviceLength];

    /// <summary>Returns a short digest that is the same for all Unicode forms of a name.</summary>
    public static string DigestOf(string name) =>
        Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(UnicodeNames.Compose(name))).AsSpan(0, 8));

    public IAsyncEnumerable<(string Key, string Value)> ReadAsync(string prefix) =>
        ScanAsync(_prefix + prefix).Select(row => (row.Key[_prefix.Length..], row.Value));

    /// <summary>Sets rows, or deletes those without a value. Skips keys that are too long for the store.</summary>
    public async Task WriteAsync(IEnumerable<(string Key, string? Value)> rows)
    {
        var stored = rows.Select(row => (Key: _prefix + row.Key, row.Value));
        foreach (var some in stored.Where(row => row.Key.Length <= KvLimits.MaxName).Chunk(RowsPerWrite))
        {
            await MarkAsync();
            await CommitAsync(some);
        }
    }

    public Task RemoveAllAsync(string prefix) => ClearAsync(_prefix + prefix);

    private static string PrefixOf(string device) => $"{SystemConfiguration.SyncDevicePrefix}{device}/";

    private static EosException Unavailable() => new(Errno.TryAgain, "the metadata store does not respond");

    /// <summary>Marks a new device, and removes the rows of devices whose passwords no longer exist.</summary>
    private async Task MarkAsync()
    {
        if (_isMarked = _isMarked || await ScanAsync(Marks + device).AnyAsync())
            return;

        // Passwords are read last, so that they include those of all marked devices.
        var marked = await ScanAsync(Marks).Select(row => row.Key[Marks.Length..]).ToListAsync();
        var valid = await ScanAsync(InstanceRows.PrefixOf(PasswordRow.Section))
            .Select(row => PasswordRow.Parse(row.Value) is { } password ? DeviceOf(password.Digest) : "")
            .ToListAsync();
        foreach (var removed in marked.Except(valid).Take(MaxCleanups))
        {
            await ClearAsync(PrefixOf(removed));
            await CommitAsync([(Marks + removed, null)]);
        }

        await CommitAsync([(Marks + device, "1")]);
    }

    private async Task ClearAsync(string prefix)
    {
        await foreach (var some in ScanAsync(prefix).Chunk(RowsPerWrite))
            await CommitAsync(some.Select(row => (row.Key, default(string))));
    }

    private async IAsyncEnumerable<KeyValuePair<string, string>> ScanAsync(string prefix)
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

    private async Task CommitAsync(IEnumerable<(string Key, string? Value)> rows)
    {
        var changes = rows.Aggregate(Revision.None.Rows, (all, row) => all.SetItem(row.Key, row.Value));
        if (await store.WriteAsync(new SetConfiguration(null, changes, null), Timeout) is not ConfigurationSet)
            throw Unavailable();
    }
}
