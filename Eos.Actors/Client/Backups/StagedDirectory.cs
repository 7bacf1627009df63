using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>A directory that a backup program has restored, with the manifest that describes it.</summary>
/// <param name="Path">The path that the directory had in the backup.</param>
/// <param name="Manifest">Null if it was not restored, or if the directory has been adopted.</param>
internal sealed record StagedDirectory(
    string Path,
    ulong Id,
    BackupEntry Self,
    Dictionary<string, BackupItem> Items,
    BackupManifest? Manifest
)
{
    public static async Task<StagedDirectory> ReadAsync(
        BackupReader reader,
        string path,
        ulong id,
        CancellationToken cancel
    )
    {
        var listing = await reader.ListAsync(new(id), "", BackupAncestry.None, cancel);
        var items = listing.Items.ToDictionary(item => item.Entry.Name);
        if (
            !items.TryGetValue(BackupNames.Manifest, out var file)
            || file.Entry.Type != Modes.FileType
            || !BackupAccess.IsStaged(file.Entry.Owner, file.Entry.Mode)
        )
            return new(path, id, listing.Directory.Self, items, null);

        try
        {
            await using var stream = await reader.OpenAsync(file, cancel);
            return new(path, id, listing.Directory.Self, items, await BackupManifest.ReadAsync(stream, cancel));
        }
        catch (EosException damaged) when (damaged.Why == Errno.BadMessage)
        {
            throw new EosException(Errno.BadMessage, $"{path}/{BackupNames.Manifest}: {damaged.Message}");
        }
    }

    public string PathOf(BackupEntry entry) => $"{Path}/{entry.Name}";

    /// <summary>Returns the restored file or directory of a record, which may have its real name already.</summary>
    public BackupItem? Find(BackupEntry entry) =>
        Items.GetValueOrDefault(entry.StoredName)
        ?? (entry.Name == BackupNames.Manifest ? null : Items.GetValueOrDefault(entry.Name));

    /// <summary>Returns why a restored file is not the one that its record describes, or null if it is.</summary>
    public static string? FindDamage(BackupEntry record, BackupEntry staged)
    {
        if (record.Type != staged.Type || record.Target != staged.Target)
            return "was restored as another kind of entry";
        if (record.Size != staged.Size)
            return $"was restored with {staged.Size} of its {record.Size} bytes";
        var isComparable = record.Checksum?.Split(':')[0] == staged.Checksum?.Split(':')[0];
        return isComparable && record.Checksum != staged.Checksum ? "was restored with other contents" : null;
    }
}
