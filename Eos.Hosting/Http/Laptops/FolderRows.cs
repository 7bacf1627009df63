namespace Eos.Host.Http;

/// <summary>Stores the <see cref="KnownFolder"/>s of one device.</summary>
/// <remarks>
/// The key of <c>/home/a</c> is <c>home/:a</c>, with digests in place of the names. So one prefix selects the children
/// of a folder, and another all its descendants.
/// </remarks>
internal sealed class FolderRows(DeviceRows rows)
{
    public string Device => rows.Device;

    /// <summary>Returns the prefix of the keys of a folder's descendants.</summary>
    public static string PrefixBelow(LaptopPath path) =>
        string.Concat(path.Value.Split('/').Skip(1).Select(name => $"{DeviceRows.DigestOf(name)}/"));

    /// <summary>Can be called before the request is authenticated.</summary>
    public async Task<KnownFolder?> FindAsync(LaptopPath path) =>
        !path.IsTop && await rows.HasUserAsync()
            ? await rows.ReadAsync(KeyOf(path)).Select(KnownFolder.From).FirstOrDefaultAsync()
            : null;

    /// <summary>Returns the subfolders of a path by the digests of their names.</summary>
    public async Task<Dictionary<string, KnownFolder>> ListAsync(LaptopPath path)
    {
        var prefix = $"{PrefixBelow(path)}:";
        return await rows.ReadAsync(prefix).ToDictionaryAsync(row => row.Key[prefix.Length..], KnownFolder.From);
    }

    public Task SaveAsync(params IEnumerable<(LaptopPath Path, KnownFolder Folder)> folders) =>
        rows.WriteAsync(folders.Select(one => (KeyOf(one.Path), one.Folder.Write(), one.Folder.SeenAt)));

    /// <summary>Removes a folder with its descendants.</summary>
    public async Task RemoveAsync(LaptopPath path)
    {
        await new PrivateRows(rows).RemoveTreeAsync(path);
        var all = rows.ReadAsync(PrefixBelow(path)).Concat(rows.ReadAsync(KeyOf(path)));
        await foreach (var some in all.Chunk(DeviceStore.RowsPerWrite))
            await rows.RemoveAsync(some);
    }

    /// <summary>Records that the device may have the descendants of a folder below another path.</summary>
    public async Task CopyBelowAsync(LaptopPath from, LaptopPath to)
    {
        if (to.IsWithin(from))
            return; // Only the form of the name has changed, or the folder lies in a new one of its name.

        var (source, target) = (PrefixBelow(from), PrefixBelow(to));
        var below = rows.ReadAsync(source)
            .Select(row => (target + row.Key[source.Length..], KnownFolder.From(row).Write(), (long?)row.SeenAt));
        await foreach (var some in below.Chunk(DeviceStore.RowsPerWrite))
            await rows.WriteAsync(some);
        await new PrivateRows(rows).CopyTreeAsync(from, to);
    }

    private static string KeyOf(LaptopPath path) => $"{PrefixBelow(path.Parent)}:{DeviceRows.DigestOf(path.Name)}";
}
