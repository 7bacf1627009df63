using System.Globalization;

namespace Eos.Kernel;

/// <summary>An inclusive range of levels.</summary>
internal readonly record struct LevelRange(int Lowest, int Highest)
{
    public bool Has(int level) => level >= Lowest && level <= Highest;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Lowest}..{Highest}");

    /// <summary>Parses the format of <see cref="ToString"/>. Returns null for other text.</summary>
    public static LevelRange? Parse(string text) =>
        text.Split("..") is [var first, var last]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var lowest)
        && int.TryParse(last, NumberStyles.None, CultureInfo.InvariantCulture, out var highest)
            ? new LevelRange(lowest, highest)
            : null;
}

/// <summary>
/// Describes the message levels and storage formats that a build supports. See docs/reference/compatibility.md.
/// </summary>
/// <param name="Messages">The supported levels of messages between nodes.</param>
/// <param name="Formats">The supported formats of all stored data: rows, events and replica records.</param>
internal sealed record Levels(LevelRange Messages, LevelRange Formats)
{
    /// <summary>The first format with packs, and with opens that are stored together with their commits.</summary>
    public const int PacksFormat = 4;

    /// <summary>The first format in which an item of a pack can have more than one block.</summary>
    public const int LargeItemsFormat = 7;

    /// <summary>The first format in which a file's hard links may be in different directories.</summary>
    public const int CrossDirectoryLinksFormat = 4;

    /// <summary>The first format with checksums on metadata rows and store ids in disk labels.</summary>
    public const int VerifiedMetadata = 5;

    /// <summary>
    /// The first format in which all protocols create S3 versions, and hard links and renames are recorded in file
    /// attributes.
    /// </summary>
    public const int EntryRolesFormat = 5;

    /// <summary>The first format with users, teams, POSIX permissions and bucket policies.</summary>
    public const int AccountsFormat = 5;

    /// <summary>The first format in which file records list the mounts that have the file open.</summary>
    public const int OpenStateFormat = 5;

    /// <summary>The first format with trees, change feeds, mirrors and requests forwarded by other sites.</summary>
    public const int SitesFormat = 5;

    /// <summary>
    /// The first format in which data servers fetch the sources of a copy and send rebuilt stripes to each other, and
    /// in which object metadata is replaced in place.
    /// </summary>
    public const int ServerCopiesFormat = 5;

    /// <summary>
    /// The first format with mirrors that follow accounts, reserved account ids, and webhook delivery by target.
    /// </summary>
    public const int TakeoverFormat = 6;

    /// <summary>The first format with an index of inodes, and in which readers do not fence a silent mount.</summary>
    public const int SilentMountsFormat = 6;

    /// <summary>The first format in which the locks of a file can be delegated to a mount.</summary>
    public const int LockDelegationsFormat = 7;

    /// <summary>The first format in which a space can assign the groups of new disks.</summary>
    public const int AutoGroupsFormat = 7;

    /// <summary>The first format in which the leader's node info says that a third voter is expected.</summary>
    public const int GrowthFormat = 7;

    /// <summary>The first format in which rejoins and swaps of members store their plans for a later leader.</summary>
    public const int MemberPlansFormat = 7;

    /// <summary>The format that adds exact restores, and the limits of quota nodes to snapshots.</summary>
    public const int ExactRestoreFormat = 7;

    /// <summary>The format from which records have journals, and appends go directly into replicas.</summary>
    public const int UpdateJournalFormat = 7;

    /// <summary>The format in which new directories and recycled files share later journal writes.</summary>
    public const int DeferredEventsFormat = 7;

    /// <summary>The first format in which a disk stores the file counts and end times of its scans.</summary>
    public const int ScanProgressFormat = 7;

    /// <summary>The first format in which replicas take over the files of parts and drafts.</summary>
    public const int SegmentsFormat = 7;

    /// <summary>The format from which a share's link can have a password, or be for uploads.</summary>
    public const int LinkOptionsFormat = 7;

    /// <summary>The format from which a shared private directory has the attribute <c>sys.share.top</c>.</summary>
    public const int ShareTopFormat = 7;

    /// <summary>The first format in which snapshots keep the last permissions of entries, and can be purged.</summary>
    public const int SnapshotPrivacyFormat = 7;

    /// <summary>The first format with shares, and with a mark on inherited modes.</summary>
    public const int SharesFormat = 6;

    /// <summary>The first format in which shares survive saves, and recipients' entries have a second owner.</summary>
    public const int SavesFormat = 7;

    /// <summary>The first format in which a member can leave a share with a team.</summary>
    public const int LeftSharesFormat = 7;

    /// <summary>The first format in which gateways store and read small files themselves.</summary>
    public const int InlineFormat = 6;

    /// <summary>The first format with direct uploads, and with inline replicas at the data ports.</summary>
    public const int UploadPlanFormat = 7;

    /// <summary>The first format with snapshots of trees, and with a tree that is the whole instance.</summary>
    public const int SnapshotsFormat = 6;

    /// <summary>The first format with paused schedules, excluded directories and allowances of history.</summary>
    public const int SnapshotSpaceFormat = 7;

    /// <summary>The first format in which a snapshot can show a prefix of a file that has grown.</summary>
    public const int PrefixFormat = 7;

    /// <summary>The first format with public access blocks of buckets.</summary>
    public const int PublicAccessBlockFormat = 7;

    /// <summary>The first format in which a removed directory is buried a second time.</summary>
    public const int TombstoneFormat = 7;

    /// <summary>Each range includes the highest level of the previous release.</summary>
    public static Levels Current { get; } = Parse("messages 1..3, formats 3..7")!;

    /// <summary>The first format with short index rows and compressed pages and snapshots.</summary>
    public const int CompactMetadata = 4;

    public override string ToString() => $"messages {Messages}, formats {Formats}";

    /// <summary>Parses the format of <see cref="ToString"/>. Returns null for other text.</summary>
    public static Levels? Parse(string text) =>
        text.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is ["messages", var sent, "formats", var stored]
        && LevelRange.Parse(sent) is { } messages
        && LevelRange.Parse(stored) is { } formats
            ? new Levels(messages, formats)
            : null;

    /// <summary>Returns an error if the format is older than <see cref="AccountsFormat"/>, or else null.</summary>
    public static Refusal? RequireAccounts(int format, string feature) => Require(AccountsFormat, format, feature);

    /// <summary>Returns an error if the format is older than the one that a feature needs, or else null.</summary>
    public static Refusal? Require(int needed, int format, string feature) =>
        format >= needed ? null : new(Errno.NotSupported, $"{feature} needs 'eos upgrade finish' first");

    /// <summary>Returns an error if this build does not support the format, or else null.</summary>
    /// <param name="what">The name of the data, used as the subject of the message.</param>
    public Refusal? Check(int format, string what)
    {
        if (Formats.Has(format))
            return null;
        var cure =
            format > Formats.Highest
                ? "start the version that 'eos upgrade finish' was run with"
                : "upgrade to the intermediate version first, and run 'eos upgrade finish'";
        return new Refusal(
            Errno.NotSupported,
            $"{what} has format {format}, but this version of Eos supports {Formats}: {cure}"
        );
    }
}
