using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Accesses the rows of a user in the <see cref="DeviceStore"/>, for one request of one device.</summary>
/// <remarks>
/// A value is stored under <c>KEY@DEVICE+</c>, and the mark of a removed one under <c>KEY@DEVICE-</c>. Devices work in
/// parallel on different nodes, so none changes another's value. The last one that has a key deletes all its marks.
/// </remarks>
internal sealed class DeviceRows(DeviceStore store, IClock clock, string password)
{
    private uint? _uid;
    private bool _isRegistered;

    public string Device { get; } = DeviceStore.DeviceOf(Passwords.DigestOf(password));

    /// <summary>Returns a short digest that is the same for all Unicode forms of a name.</summary>
    public static string DigestOf(string name) =>
        Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(UnicodeNames.Compose(name))).AsSpan(0, 8));

    /// <summary>Checks whether the password exists. Otherwise the other methods fail.</summary>
    public async Task<bool> HasUserAsync() => (_uid ??= await store.FindUserAsync(password)) is not null;

    /// <summary>Returns the rows of the entries that the device may have.</summary>
    public IAsyncEnumerable<DeviceRow> ReadAsync(string prefix) => ScanAsync(prefix).Where(row => row.Candidates.Any());

    /// <summary>Returns the rows for which the device itself has a value.</summary>
    public IAsyncEnumerable<DeviceRow> ReadOwnAsync(string prefix) =>
        ScanAsync(prefix).Where(row => row.Own is not null);

    /// <summary>Sets values that no other device inherits, or deletes those without a text.</summary>
    public Task SetOwnAsync(IEnumerable<(string Key, string? Text)> rows) =>
        CommitAsync(
            rows.Select(row => (ValueKeyOf(row.Key), row.Text is null ? null : $"{DeviceValue.NeverSeen} {row.Text}"))
        );

    /// <summary>Checks whether any device of the user has stored a key with a prefix.</summary>
    public async Task<bool> AnyAsync(string prefix) =>
        await store.AnyAsync(DeviceStore.PrefixOf(await GetUserAsync()) + prefix);

    /// <summary>Sets the device's values. One without a time stands for an entry that exists now.</summary>
    public Task WriteAsync(IEnumerable<(string Key, string Text, long? SeenAt)> rows) =>
        CommitAsync(
            rows.Select(row => (ValueKeyOf(row.Key), (string?)$"{row.SeenAt ?? clock.Now.Nanoseconds} {row.Text}"))
        );

    /// <summary>Records that the device no longer has some entries.</summary>
    public Task RemoveAsync(IEnumerable<DeviceRow> rows) => CommitAsync(rows.SelectMany(PlanRemoval));

    private static string MarkKeyOf(string key, string device) => $"{key}{DeviceStore.Separator}{device}-";

    private static DeviceValue Parse(string suffix, string value)
    {
        var fields = value.Split(' ', 2);
        var seenAt = long.Parse(fields[0], CultureInfo.InvariantCulture);
        return new(suffix[..^1], seenAt, fields.ElementAtOrDefault(1));
    }

    private string ValueKeyOf(string key) => $"{key}{DeviceStore.Separator}{Device}+";

    private IEnumerable<(string Key, string? Value)> PlanRemoval(DeviceRow row)
    {
        yield return (ValueKeyOf(row.Key), null);
        if (row.Others.Any(value => value.Text is not null))
        {
            yield return (MarkKeyOf(row.Key, Device), $"{row.SeenAt}");
            yield break;
        }

        foreach (var mark in row.Values.Where(value => value.Text is null))
            yield return (MarkKeyOf(row.Key, mark.Device), null);
    }

    private async IAsyncEnumerable<DeviceRow> ScanAsync(string prefix)
    {
        var userPrefix = DeviceStore.PrefixOf(await GetUserAsync());
        var (key, values) = ("", new List<DeviceValue>());
        await foreach (var (stored, value) in store.ScanAsync(userPrefix + prefix))
        {
            var parts = stored[userPrefix.Length..].Split(DeviceStore.Separator);
            if (parts[0] != key && values.Count > 0)
            {
                yield return new(key, Device, values);
                values = [];
            }
            key = parts[0];
            values.Add(Parse(parts[1], value));
        }

        if (values.Count > 0)
            yield return new(key, Device, values);
    }

    private async Task CommitAsync(IEnumerable<(string Key, string? Value)> rows)
    {
        var changes = rows.ToList();
        if (changes.Count == 0)
            return;
        var uid = await GetUserAsync();
        if (!_isRegistered)
            await store.RegisterAsync(Device, uid);
        _isRegistered = true;
        await store.CommitAsync(changes.Select(row => (DeviceStore.PrefixOf(uid) + row.Key, row.Value)));
    }

    private async Task<uint> GetUserAsync() =>
        await HasUserAsync() ? _uid!.Value : throw new EosException(Errno.TryAgain, "the password has been removed");
}
