using Eos.Fst;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Validates directories for use as a node's data disks.</summary>
internal static class DiskPaths
{
    public static string Normalize(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    /// <summary>
    /// Checks a path without changing it. The directory must exist, because one that is created below an unmounted
    /// mount point would be on the root filesystem.
    /// </summary>
    /// <param name="others">The node's other disks.</param>
    /// <param name="data">
    /// The data folder of a node that is starting, or null. A disk in it or beside it may be missing, because it
    /// shares the storage that the data folder was given, as in a container with one volume.
    /// </param>
    /// <exception cref="EosException">The path can't be used as a disk.</exception>
    public static void Check(string path, IEnumerable<string> others, string? data = null)
    {
        if (others.FirstOrDefault(other => IsBelow(path, other) || IsBelow(other, path)) is { } nested)
            throw new EosException(
                Errno.Invalid,
                $"the disks {path} and {nested} are nested; one must not contain the other"
            );
        if (File.Exists(path))
            throw new EosException(Errno.NotADirectory, $"the disk {path} is not a folder: specify a folder on it");
        RequireUnlocked(path);
        var parent = Path.GetDirectoryName(path);
        var mayBeCreated = data is not null && (parent == data || parent == Path.GetDirectoryName(data));
        var there = mayBeCreated && !Directory.Exists(path) ? parent! : path;
        if (!Directory.Exists(there))
            throw new EosException(
                Errno.NoEntry,
                $"the folder {there} does not exist: mount the disk, and then create the folder on it"
            );
        CheckWritable(there);
        if (there != path || StoreCheck.LabelOf(path) is not null)
            return;
        if (Directory.EnumerateFileSystemEntries(path).Any(entry => IsContent(Path.GetFileName(entry))))
            throw new EosException(Errno.NotEmpty, $"the disk {path} is not empty: specify an empty folder on it");
    }

    /// <summary>Writes, syncs and removes a probe file.</summary>
    /// <exception cref="EosException">The directory is not writable.</exception>
    public static void CheckWritable(string folder)
    {
        RequireUnlocked(folder);
        var probe = Path.Combine(folder, $".eosprobe.{Environment.ProcessId}");
        try
        {
            using var file = File.OpenHandle(
                probe,
                FileMode.Create,
                FileAccess.Write,
                options: FileOptions.DeleteOnClose
            );
            RandomAccess.Write(file, "probe"u8, 0);
            StableStorage.FlushFile(file, probe);
        }
        catch (UnauthorizedAccessException)
        {
            throw new EosException(Errno.AccessDenied, $"user {Environment.UserName} may not write in {folder}");
        }
        catch (IOException e)
        {
            var why = Enum.IsDefined((Errno)e.HResult) ? (Errno)e.HResult : Errno.InputOutput;
            throw new EosException(why, $"{folder} can't be written: {ErrorText.Of(e, folder)}");
        }
    }

    private static void RequireUnlocked(string path)
    {
        if (EncryptionProbe.IsLocked(path))
            throw new EosException(Errno.NoDevice, EncryptionProbe.LockedMessage(path));
    }

    /// <summary>An unfinished registration leaves the disk's UUID behind.</summary>
    private static bool IsContent(string name) =>
        name is not ("lost+found" or FolderLabel.UuidLabel or FolderLabel.UuidLabel + StableStorage.NewSuffix);

    private static bool IsBelow(string path, string above) =>
        path.StartsWith(above + Path.DirectorySeparatorChar, StringComparison.Ordinal);
}
