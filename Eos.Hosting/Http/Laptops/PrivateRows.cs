using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Stores which entries of each folder one device has as private ones. Any other private entry may have been closed
/// since the device got it.
/// </summary>
/// <remarks>A key is <c>=FOLDER:ID</c>, with the <see cref="FolderRows.PrefixBelow"/> the entry's holder.</remarks>
internal sealed class PrivateRows(DeviceRows rows)
{
    /// <summary>
    /// Returns the ids of a folder's entries, as <see cref="SyncProperties.IdOf"/> gives them, each with the time since
    /// which the device has it at a private path, in Unix nanoseconds, or null if it is still at an open one.
    /// </summary>
    public async Task<Dictionary<string, long?>> ListAsync(LaptopPath folder)
    {
        var prefix = KeyOf(folder, "");
        return await rows.ReadOwnAsync(prefix)
            .ToDictionaryAsync(row => row.Key[prefix.Length..], row => Digits.Parse<long>(row.Own));
    }

    public Task AddAsync(LaptopPath folder, Instant? since, params IEnumerable<string> ids) =>
        rows.SetOwnAsync(ids.Select(id => (KeyOf(folder, id), (string?)$"{since?.Nanoseconds}")));

    public Task RemoveAsync(LaptopPath folder, params IEnumerable<string> ids) =>
        rows.SetOwnAsync(ids.Select(id => (KeyOf(folder, id), default(string))));

    public async Task RemoveTreeAsync(LaptopPath top)
    {
        await foreach (var some in rows.ReadOwnAsync(PrefixOf(top)).Chunk(DeviceStore.RowsPerWrite))
            await rows.SetOwnAsync(some.Select(row => (row.Key, default(string))));
    }

    public async Task CopyTreeAsync(LaptopPath from, LaptopPath to)
    {
        var (source, target) = (PrefixOf(from), PrefixOf(to));
        await foreach (var some in rows.ReadOwnAsync(source).Chunk(DeviceStore.RowsPerWrite))
            await rows.SetOwnAsync(some.Select(row => (target + row.Key[source.Length..], row.Own)));
    }

    private static string PrefixOf(LaptopPath folder) => $"={FolderRows.PrefixBelow(folder)}";

    private static string KeyOf(LaptopPath folder, string id) => $"{PrefixOf(folder)}:{id}";
}
