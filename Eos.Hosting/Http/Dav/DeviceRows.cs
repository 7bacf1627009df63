using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Eos.Host.Http;

/// <summary>Accesses one device's rows in the <see cref="DeviceStore"/>, by keys without its prefix.</summary>
internal sealed class DeviceRows(DeviceStore store, string device)
{
    private readonly string _prefix = DeviceStore.PrefixOf(device);
    private bool _isRegistered;

    public string Device => device;

    /// <summary>Returns a short digest that is the same for all Unicode forms of a name.</summary>
    public static string DigestOf(string name) =>
        Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(UnicodeNames.Compose(name))).AsSpan(0, 8));

    public IAsyncEnumerable<(string Key, string Value)> ReadAsync(string prefix) =>
        store.ScanAsync(_prefix + prefix).Select(row => (row.Key[_prefix.Length..], row.Value));

    /// <inheritdoc cref="DeviceStore.CommitAsync"/>
    public async Task WriteAsync(IEnumerable<(string Key, string? Value)> rows)
    {
        var stored = rows.Select(row => (_prefix + row.Key, row.Value)).ToList();
        if (stored.Count == 0)
            return;
        if (!_isRegistered)
            await store.RegisterAsync(device);
        _isRegistered = true;
        await store.CommitAsync(stored);
    }

    public Task CopyAsync(string from, string to) => store.CopyAsync(_prefix + from, _prefix + to);

    public Task RemoveAllAsync(string prefix) => store.ClearAsync(_prefix + prefix);
}
