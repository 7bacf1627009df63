using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Host;

/// <summary>
/// The backups of one member on the data disks of this node. They lie in a folder of their own, which no filesystem
/// looks at. Its methods throw <see cref="IOException"/>.
/// </summary>
/// <param name="member">The name of the node whose metadata they are.</param>
internal sealed class DiskBackups(NodeDisks disks, string member, StateSettings state)
{
    public const string FolderName = ".eosbackup";

    private const int Keep = 2;

    /// <summary>The newest backup of any member; null: the disks have none that can be listed.</summary>
    public static string? FindNewest(IEnumerable<string> roots) =>
        roots
            .SelectMany(root => BackupFolder.ListAll(Path.Combine(root, FolderName)))
            .OrderBy(backup => backup.Made)
            .Select(backup => backup.Folder)
            .LastOrDefault();

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<(string Folder, Instant Made)> List() =>
        [.. disks.Booted.SelectMany(disk => FolderOn(disk).List()).OrderBy(backup => backup.Made)];

    /// <summary>
    /// Begins a backup on a disk that keeps as much free as it takes, beside its headroom. It avoids the disk of the
    /// newest backup, so that one dead disk does not take both.
    /// </summary>
    public BackupFolder Begin(long size)
    {
        var writable = disks.Writable.Select(disk => (Disk: disk, Folder: FolderOn(disk))).ToList();
        writable.ForEach(candidate => candidate.Folder.Discard());
        var chosen = writable
            .Where(candidate => candidate.Disk.Space().Free >= candidate.Disk.Headroom + (2 * (ulong)size))
            .OrderBy(candidate => candidate.Folder.List().Select(backup => backup.Made).LastOrDefault())
            .ToList();
        if (chosen is not [var (disk, folder), ..])
            throw new IOException($"no writable data disk has {2 * size} bytes free beside its headroom");

        disk.CheckLabel();
        folder.Begin();
        return folder;
    }

    /// <summary>Verifies the backup, and only then removes all but the one before it.</summary>
    public (string Folder, StateVerdict Verdict) Finish(BackupFolder folder, Instant now)
    {
        var made = folder.Finish(now);

        // One that a wrong clock has dated in the future goes first.
        var others = List().Where(backup => backup.Folder != made.Folder).OrderBy(backup => backup.Made <= now);
        foreach (var old in others.SkipLast(Keep - 1))
            Directory.Delete(old.Folder, recursive: true);
        return made;
    }

    private BackupFolder FolderOn(IDisk disk) => new(Path.Combine(disk.Root, FolderName), member, state);
}
