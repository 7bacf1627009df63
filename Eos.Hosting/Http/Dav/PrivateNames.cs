using System.Globalization;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Tracks the names of the private files that one device has, and the paths of its private folders that are gone. The
/// client uploads a changed file as a new one if it has also been moved on the device, or deleted in the instance. Only
/// its name then shows that it was private.
/// </summary>
/// <remarks>
/// A file's row has the key <c>!NAME/DIRECTORY</c>, and holds its id, the time at which the row expires or 0, and
/// its name. A folder's row has the key <c>~PREFIX</c>, and holds that time.
/// </remarks>
internal sealed class PrivateNames(DeviceRows rows, IClock clock)
{
    /// <summary>How long a name stays private once its entry is known to be gone.</summary>
    public static readonly TimeSpan RetryTime = TimeSpan.FromDays(1);

    private const string Files = "!",
        Folders = "~";

    private long Expiry => (clock.Now + RetryTime).Seconds;

    /// <summary>Passes a listing on, and stores the names of its private files before it ends.</summary>
    public async IAsyncEnumerable<Entry> TrackAsync(ulong directory, IAsyncEnumerable<Entry> entries)
    {
        var found = new List<(string Key, string Text, long? SeenAt)>();
        await foreach (var entry in entries)
        {
            if (entry is { Kind: EntryKind.File, Sync.IsPrivate: true })
                found.Add(($"{PrefixOf(entry.Name)}{directory}", $"{SyncProperties.IdOf(entry)} 0 {entry.Name}", null));
            if (found.Count == DeviceStore.RowsPerWrite)
            {
                await rows.WriteAsync(found);
                found.Clear();
            }
            yield return entry;
        }

        await rows.WriteAsync(found);
    }

    /// <summary>Checks whether any of the user's devices may have a private file.</summary>
    public Task<bool> HasFilesAsync() => rows.AnyAsync(Files);

    /// <summary>Returns the private files that the device may have in some directories.</summary>
    public IAsyncEnumerable<(ulong Directory, string Name)> ListFilesAsync(HashSet<ulong> directories) =>
        rows.ReadAsync(Files)
            .Where(row => directories.Contains(DirectoryOf(row)))
            .Select(row => (DirectoryOf(row), row.Candidates.First().Split(' ', 3)[^1]));

    /// <summary>Checks whether a private file has or had a name.</summary>
    /// <param name="find">Returns the entry that has the name in a directory, or null.</param>
    /// <param name="directory">The only directory to check, or null for all.</param>
    public async Task<bool> ContainsFileAsync(string name, Func<ulong, Task<Entry?>> find, ulong? directory = null)
    {
        await foreach (
            var row in rows.ReadAsync(PrefixOf(name)).Where(row => directory is null || DirectoryOf(row) == directory)
        )
        {
            var entry = await find(DirectoryOf(row));
            if (entry is { Sync.IsPrivate: true })
                return true;

            var id = entry is null ? null : SyncProperties.IdOf(entry);
            var gone = row.Candidates.Select(text => text.Split(' ')).FirstOrDefault(fields => fields[0] != id);
            if (gone is not null && (gone[1] == "0" || row.Newer.Any()))
            {
                await rows.WriteAsync([(row.Key, $"{gone[0]} {Expiry} {name}", row.SeenAt)]);
                return true;
            }
            if (gone is not null && !HasPassed(gone[1]))
                return true;
            await rows.RemoveAsync([row]);
        }

        return false;
    }

    /// <param name="prefixes">The <see cref="FolderRows.PrefixBelow"/> each private folder that is gone.</param>
    public Task AddFoldersAsync(IEnumerable<string> prefixes) =>
        rows.WriteAsync(prefixes.Select(prefix => (Folders + prefix, $"{Expiry}", default(long?))));

    /// <summary>Keeps the private paths at or below a folder private when the device moves that folder.</summary>
    public async Task CopyFoldersAsync(string from, string to)
    {
        var source = Folders + FolderRows.PrefixBelow(from);
        var gone = await rows.ReadAsync(source).Where(row => !row.Candidates.All(HasPassed)).ToListAsync();
        await AddFoldersAsync(gone.Select(row => FolderRows.PrefixBelow(to) + row.Key[source.Length..]));
    }

    /// <summary>Checks whether a path is at or below that of a private folder that is gone.</summary>
    public async Task<bool> ContainsFolderAsync(string path)
    {
        var folders = await rows.ReadAsync(Folders).ToLookupAsync(row => row.Candidates.All(HasPassed));
        await rows.RemoveAsync(folders[true]);
        var wanted = Folders + FolderRows.PrefixBelow(path);
        return folders[false].Any(row => wanted.StartsWith(row.Key, StringComparison.Ordinal));
    }

    private static string PrefixOf(string name) => $"{Files}{DeviceRows.DigestOf(name)}/";

    private static ulong DirectoryOf(DeviceRow row) =>
        ulong.Parse(row.Key.AsSpan(row.Key.IndexOf('/') + 1), CultureInfo.InvariantCulture);

    private bool HasPassed(string time) => long.Parse(time, CultureInfo.InvariantCulture) <= clock.Now.Seconds;
}
