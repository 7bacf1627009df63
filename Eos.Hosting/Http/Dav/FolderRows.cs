namespace Eos.Host.Http;

/// <summary>
/// Stores the <see cref="KnownFolder"/>s of one device. A path is a name in the top folder, such as <c>/home/a</c>.
/// </summary>
/// <remarks>
/// The key of that path is <c>home/:a</c>, with digests in place of the names. So one prefix selects the children of a
/// folder, and another all its descendants.
/// </remarks>
internal sealed class FolderRows(DeviceRows rows)
{
    public string Device => rows.Device;

    /// <summary>Returns the prefix of the keys of a folder's descendants.</summary>
    public static string PrefixBelow(string path) =>
        string.Concat(path.Split('/').Skip(1).Select(name => $"{DeviceRows.DigestOf(name)}/"));

    /// <summary>Can be called before the request is authenticated.</summary>
    public async Task<KnownFolder?> FindAsync(string path) =>
        path.Length > 0 && await rows.HasUserAsync()
            ? await rows.ReadAsync(KeyOf(path)).Select(KnownFolder.From).FirstOrDefaultAsync()
            : null;

    /// <summary>Returns the subfolders of a path by the digests of their names.</summary>
    public async Task<Dictionary<string, KnownFolder>> ListAsync(string path)
    {
        var prefix = $"{PrefixBelow(path)}:";
        return await rows.ReadAsync(prefix).ToDictionaryAsync(row => row.Key[prefix.Length..], KnownFolder.From);
    }

    public async Task<List<ulong>> ListIdsBelowAsync(string path) =>
        await rows.ReadAsync(PrefixBelow(path)).Select(row => KnownFolder.From(row).Id).ToListAsync();

    /// <summary>Returns the prefixes of the private folders at or below a path.</summary>
    public async Task<List<string>> FindPrivateAsync(string path, KnownFolder folder) =>
        folder.IsPrivate
            ? [PrefixBelow(path)]
            : await rows.ReadAsync(PrefixBelow(path))
                .Where(row => KnownFolder.From(row).IsPrivate)
                .Select(row => $"{row.Key.Replace(":", "", StringComparison.Ordinal)}/")
                .ToListAsync();

    public Task SaveAsync(IEnumerable<(string Path, KnownFolder Folder)> folders) =>
        rows.WriteAsync(folders.Select(one => (KeyOf(one.Path), one.Folder.Write(), one.Folder.SeenAt)));

    /// <summary>Removes a folder with its descendants.</summary>
    public async Task RemoveAsync(string path)
    {
        var all = rows.ReadAsync(PrefixBelow(path)).Concat(rows.ReadAsync(KeyOf(path)));
        await foreach (var some in all.Chunk(DeviceStore.RowsPerWrite))
            await rows.RemoveAsync(some);
    }

    /// <summary>Gives a folder and its descendants another path, at which the folder exists.</summary>
    public Task MoveAsync(string from, string to, KnownFolder folder) =>
        PrefixBelow(to).StartsWith(PrefixBelow(from), StringComparison.Ordinal)
            ? Task.CompletedTask // Only the form of the name has changed, or the folder lies in a new one of its name.
            : TransferAsync(from, to, folder.Enter(FolderState.Present), seenAt: null);

    /// <summary>Gives a folder and its descendants the name that no other device knows.</summary>
    public Task SetAsideAsync(string path, KnownFolder renamed) =>
        TransferAsync(path, path[..(path.LastIndexOf('/') + 1)] + renamed.Name, renamed, DeviceValue.NeverSeen);

    private static string KeyOf(string path)
    {
        var slash = path.LastIndexOf('/');
        return $"{PrefixBelow(path[..slash])}:{DeviceRows.DigestOf(path[(slash + 1)..])}";
    }

    private async Task TransferAsync(string from, string to, KnownFolder folder, long? seenAt)
    {
        var (source, target) = (PrefixBelow(from), PrefixBelow(to));
        var below = rows.ReadAsync(source)
            .Select(row => (Key: target + row.Key[source.Length..], Folder: KnownFolder.From(row)));
        await foreach (var some in below.Chunk(DeviceStore.RowsPerWrite))
            await rows.WriteAsync(some.Select(one => (one.Key, one.Folder.Enter(one.Folder.State).Write(), seenAt)));
        await SaveAsync([(to, folder with { Name = to[(to.LastIndexOf('/') + 1)..], SeenAt = seenAt })]);
        await RemoveAsync(from);
    }
}
