namespace Eos.Api;

/// <summary>The first record of a directory's manifest. It is stored as JSON, so names must stay.</summary>
/// <param name="Store">The id of the metadata store, whose accounts give the uids and gids their meaning.</param>
internal sealed record BackupDirectory(string Store, BackupEntry Self)
{
    public const int CurrentFormat = 10;

    public int Format { get; init; } = CurrentFormat;

    /// <summary>The limits of a quota node as JSON, or null if the directory is not one.</summary>
    public string? Quota { get; init; }

    /// <summary>Whether the directory is a bucket with notifications, which a restore does not turn on.</summary>
    public bool HasNotifications { get; init; }

    /// <summary>The access that the directories above this one gave.</summary>
    public BackupAncestry Above { get; init; } = BackupAncestry.None;

    /// <summary>The access that this directory and those above it gave.</summary>
    internal BackupAncestry Through => Above.With(Self);
}

/// <summary>Summarizes the directories above an entry, which take part in deciding who can read it.</summary>
/// <param name="Rules">A digest of their names and permissions.</param>
/// <param name="Shares">The ids of their shares.</param>
internal sealed record BackupAncestry(string Rules, string[] Shares)
{
    public static readonly BackupAncestry None = new("", []);

    public BackupAncestry With(BackupEntry directory) =>
        new(
            MirrorKeys.Digest($"{Rules}/{directory.Name}/{BackupAccess.RulesOf(directory)}"),
            [.. Shares, .. directory.Shares ?? []]
        );

    /// <summary>Checks whether these directories admit nobody whom the earlier ones kept out.</summary>
    public bool IsWithin(BackupAncestry earlier) => Rules == earlier.Rules && Shares.All(earlier.Shares.Contains);
}
