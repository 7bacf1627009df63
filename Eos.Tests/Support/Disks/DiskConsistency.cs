using Eos.Fst;

namespace Eos.Tests.Support;

/// <summary>
/// Compares a filesystem's contents with a listing. Each file must have either a pack item, or a data file, a record
/// and optionally page checksums. Nothing else may exist.
/// </summary>
internal static class DiskConsistency
{
    /// <summary>Returns the differences, one per line, or an empty string if there are none.</summary>
    public static string Differences(string filesystem, IEnumerable<ListedFile> listed)
    {
        try
        {
            return string.Join('\n', Compare(DiskInspector.Of(filesystem), [.. listed]).Order(StringComparer.Ordinal));
        }
        catch (IOException changing)
        {
            return changing.Message;
        }
    }

    private static IEnumerable<string> Compare(PackedDisk disk, List<ListedFile> listed)
    {
        var folder = disk.Folder;
        var ordinary = listed.Where(f => disk.Locate(f.Id) is null);
        var wanted = ordinary.SelectMany(f => new[] { folder.PathOf(f.Id), folder.PathOf(f.Id) + ".rec" }).ToHashSet();
        var found = Directory
            .EnumerateFiles(disk.Root, "*", SearchOption.AllDirectories)
            .Where(f => !Path.GetFileName(f).StartsWith(".eosfs", StringComparison.Ordinal))
            .Where(f => Path.GetFileName(f) is not (".eosscan" or ".eosclean" or ".eosstore" or ".eosprobe"))
            .Where(f => !f.Contains(Host.DiskBackups.FolderName, StringComparison.Ordinal))
            .Where(f => !f.Contains(PackFiles.FolderName, StringComparison.Ordinal))
            .Select(f => wanted.Contains(Path.GetDirectoryName(f)!) ? Path.GetDirectoryName(f)! : f) // A segment.
            .ToHashSet();
        var folders = disk.Survey().ToList();
        var strangers = folders.SelectMany(some => some.Kept).ExceptBy(listed.Select(f => f.Id), record => record.File);
        return found
            .Except(wanted)
            .Except(listed.Select(f => folder.Paths.PagesPath(f.Id)))
            .Concat(strangers.Concat(folders.SelectMany(some => some.Complete)).Select(record => $"{record.File}"))
            .Select(f => $"too much: {f}")
            .Concat(wanted.Except(found).Select(f => $"missing: {f}"));
    }
}
