using Eos.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Namespace;

/// <summary>Finds files by id in the indexes that the metadata store keeps with directory journals.</summary>
internal static class FileIndex
{
    /// <summary>
    /// Returns the directory that holds the file, or null if it is not indexed. Without a metadata store there is no
    /// index.
    /// </summary>
    /// <exception cref="EosException">EAGAIN: the metadata store does not respond.</exception>
    public static Task<DirectoryId?> OwnerOf(KvClient client, FileId file, TimeSpan within) =>
        OwnerOf(scan => client.LookAsync(scan, within), file);

    /// <summary>Returns the directory that holds the file, reading the index through <c>look</c>.</summary>
    public static Task<DirectoryId?> OwnerOf(Func<ScanIndex, Task<IAnswer>> look, FileId file) =>
        FindAsync(look, NamespaceIndex.Files, NamespaceIndex.Key(file));

    /// <inheritdoc cref="OwnerOf(KvClient, FileId, TimeSpan)"/>
    public static Task<DirectoryId?> HomeOf(KvClient client, string hidden, TimeSpan within) =>
        FindAsync(scan => client.LookAsync(scan, within), NamespaceIndex.Homes, NamespaceIndex.HomeKey(hidden));

    private static async Task<DirectoryId?> FindAsync(Func<ScanIndex, Task<IAnswer>> look, string index, byte[] key) =>
        await look(new ScanIndex(index, key, default, 1)).ConfigureAwait(false) is IndexRows { Rows: var rows }
            ? rows.IsEmpty
                ? null
                : NamespaceIndex.DirectoryOf(rows[0].Value.Span)
            : throw new EosException(Errno.TryAgain, "the metadata store does not respond");

    /// <summary>Returns the files in an id range that the index lists on a filesystem.</summary>
    /// <remarks>Pages start small, because each of many filesystems has few of the ids.</remarks>
    public static async Task<IReadOnlySet<FileId>> FilesOn(
        Func<ScanIndex, Task<IAnswer>> look,
        FsId fs,
        FileId first,
        FileId last
    )
    {
        const int maxRows = 10_000;
        var files = new HashSet<FileId>();
        var after = NamespaceIndex.Key(fs, new FileId(Math.Max(first.Value, 1) - 1));
        for (var rows = first == last ? 1 : 4; ; rows = Math.Min(8 * rows, maxRows))
        {
            var answer = await look(new ScanIndex(NamespaceIndex.Replicas, NamespaceIndex.Key(fs), after, rows))
                .ConfigureAwait(false);
            if (answer is not IndexRows read)
                throw new EosException(Errno.TryAgain, "the metadata store does not respond");
            files.UnionWith(
                read.Rows.Select(row => NamespaceIndex.FileOf(row.Key.Span)).TakeWhile(file => file.Value <= last.Value)
            );
            if (!read.More || NamespaceIndex.FileOf(read.Rows[^1].Key.Span).Value >= last.Value)
                return files;
            after = read.Rows[^1].Key.ToArray();
        }
    }
}
