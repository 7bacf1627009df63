namespace Eos.Api;

/// <summary>The names in a backup of the contents. All of them are valid in any directory. Pure.</summary>
internal static class BackupNames
{
    /// <summary>The file in each directory that has its own record and those of its entries, one per line.</summary>
    public const string Manifest = ".eos-backup";

    /// <summary>The file at the top of a backup with the accounts and settings.</summary>
    public const string Accounts = "accounts.jsonl";

    /// <summary>The prefix of the closed directories in which a restore collects its files.</summary>
    public const string StagingPrefix = ".eos-restore.";

    /// <summary>The snapshot that exists while a backup runs.</summary>
    public const string Snapshot = "eos-backup";

    private const int MaxStemBytes = 200;

    /// <summary>
    /// Returns the name of an entry's file in the backup. A reserved name becomes <c>NAME.eos-backup.DIGEST</c>, so a
    /// pattern selects a file with its versions. So does a user's name that could be taken for one of these.
    /// </summary>
    public static string StoredNameOf(string name)
    {
        var isPlain = ObjectNames.IsPlain(name) && name != TreeSnapshotSettings.DirectoryName;
        if (isPlain && !name.Contains(Manifest, StringComparison.Ordinal))
            return name;

        var visible = EntryRoles.VisibleName(name);
        var bytes = 0;
        var stem = string.Concat(
            visible.EnumerateRunes().TakeWhile(rune => (bytes += rune.Utf8SequenceLength) <= MaxStemBytes)
        );
        var stored = $"{stem}{Manifest}.{MirrorKeys.Digest(name)}";
        return ObjectNames.IsPlain(stored) ? stored : $"_{stored}";
    }
}
