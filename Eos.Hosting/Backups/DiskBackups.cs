using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Host;

/// <summary>
/// Manages one member's backups on the local data disks, in a directory that the filesystems ignore. Methods throw
/// <see cref="IOException"/> on failure.
/// </summary>
/// <param name="member">The name of the node whose metadata is backed up.</param>
internal sealed class DiskBackups(NodeDisks disks, string member, StateSettings state)
{
    public const string FolderName = ".eosbackup";

    private const int RetainedBackups = 2;

    /// <summary>Returns the directory of the newest backup of any member, or null if none can be listed.</summary>
    public static string? FindNewest(IEnumerable<string> roots) =>
        roots
            .SelectMany(root => BackupFolder.ListAll(Path.Combine(root, FolderName)))
            .OrderBy(backup => backup.Made)
            .Select(backup => backup.Folder)
            .LastOrDefault();

    /// <summary>Lists the member's backups, oldest first.</summary>
    public IReadOnlyList<(string Folder, Instant Made)> List() =>
        [.. disks.Booted.SelectMany(disk => FolderOn(disk).List()).OrderBy(backup => backup.Made)];

    /// <summary>
    /// Starts a backup on a disk with twice <paramref name="size"/> free beyond its headroom. Avoids the disk of the
    /// newest backup, so that one disk failure does not lose both.
    /// </summary>
    public BackupFolder Begin(long size)
    {
        var writable = disks.Writable.Select(gate => (gate.Disk, Folder: FolderOn(gate.Disk))).ToList();
        if (writable.Count == 0)
            throw new IOException("no data disk of this node accepts new files: each is drained, read-only or offline");

        writable.ForEach(candidate => candidate.Folder.Discard());
        var chosen = writable
            .Where(candidate => candidate.Disk.Space().Free >= candidate.Disk.Headroom + (2 * (ulong)size))
            .OrderBy(candidate => candidate.Folder.List().Select(backup => backup.Made).LastOrDefault())
            .ToList();
        if (chosen is not [var (disk, folder), ..])
            throw new IOException($"no writable data disk has {2 * size} bytes free in addition to its headroom");

        disk.CheckLabel();
        folder.Begin();
        return folder;
    }

    /// <summary>Verifies the new backup, and only then removes all older backups except the latest.</summary>
    public (string Folder, StateVerdict Verdict) Finish(BackupFolder folder, Instant now)
    {
        var made = folder.Finish(now);

        // Backups that a wrong clock dated in the future are removed first.
        var others = List().Where(backup => backup.Folder != made.Folder).OrderBy(backup => backup.Made <= now);
        foreach (var old in others.SkipLast(RetainedBackups - 1))
            Directory.Delete(old.Folder, recursive: true);
        return made;
    }

    private BackupFolder FolderOn(IDisk disk) => new(Path.Combine(disk.Root, FolderName), member, state);
}
