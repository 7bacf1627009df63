using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Records that a device has private entries among its open ones, as listings show them up to format 9. No path then
/// tells whether a new file is private.
/// </summary>
/// <remarks>An entry's row has the key <c>!NAME/DIRECTORY</c>, and holds its id, a zero and its name.</remarks>
internal sealed class UnmovedPrivateEntries(DeviceRows rows)
{
    private const char Prefix = '!';

    /// <summary>
    /// The first characters of the keys that only format 9 has. The first two are of private entries.
    /// </summary>
    private const string Format9Prefixes = "!~?+";

    public Task AddAsync(ulong directory, IEnumerable<Entry> entries) =>
        rows.WriteAsync(
            entries.Select(entry =>
                (
                    $"{Prefix}{DeviceRows.DigestOf(entry.Name)}/{directory}",
                    $"{SyncProperties.IdOf(entry)} 0 {entry.Name}",
                    default(long?)
                )
            )
        );

    /// <summary>Checks whether any of the user's devices may have such entries.</summary>
    public async Task<bool> ExistAsync() =>
        await Format9Prefixes[..2].ToAsyncEnumerable().AnyAsync(async (prefix, _) => await rows.AnyAsync($"{prefix}"));

    /// <summary>Checks whether this device may have such entries. Reads all rows of the user.</summary>
    public async Task<bool> ExistOnDeviceAsync() =>
        await rows.ReadAsync("")
            .AnyAsync(row =>
                Format9Prefixes[..2].Contains(row.Key[0])
                || (!Format9Prefixes.Contains(row.Key[0]) && row.Key[0] is not ('#' or '=') && IsPrivateFolder(row))
            );

    /// <summary>Deletes the device's rows that only format 9 has.</summary>
    public async Task RemoveAllAsync()
    {
        foreach (var prefix in Format9Prefixes)
        await foreach (var some in rows.ReadAsync($"{prefix}").Chunk(DeviceStore.RowsPerWrite))
            await rows.RemoveAsync(some);
    }

    private static bool IsPrivateFolder(DeviceRow row) => KnownFolder.From(row).IsPrivate;
}
