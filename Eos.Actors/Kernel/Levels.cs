using System.Globalization;

namespace Eos.Kernel;

/// <summary>The levels from the lowest to the highest, both included.</summary>
internal readonly record struct LevelRange(int Lowest, int Highest)
{
    public bool Has(int level) => level >= Lowest && level <= Highest;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Lowest}..{Highest}");

    /// <summary>Null: the text is not as <see cref="ToString"/> writes it.</summary>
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
    public const int OfPacks = 4;

    /// <summary>The first format in which the hard links of a file may lie in several directories.</summary>
    public const int OfSpreadLinks = 4;

    /// <summary>The first format with checksums on metadata rows and store ids in disk labels.</summary>
    public const int VerifiedMetadata = 5;

    /// <summary>
    /// The format from which all protocols make S3 versions, and links and renames leave their attributes.
    /// </summary>
    public const int OfEntryRoles = 5;

    /// <summary>The first format with users, teams, POSIX permissions and bucket policies.</summary>
    public const int OfAccounts = 5;

    /// <summary>The first format in which the records of files say which mounts have them open.</summary>
    public const int OfOpenState = 5;

    /// <summary>
    /// The first format with trees, their feeds and mirrors, and with requests that other sites forward.
    /// </summary>
    public const int OfSites = 5;

    /// <summary>
    /// The first format in which data servers fetch the sources of a copy and send rebuilt stripes to each other, and
    /// in which the metadata of an object is replaced in place.
    /// </summary>
    public const int OfServerCopies = 5;

    /// <summary>Each range includes the highest level of the previous release.</summary>
    public static Levels OfThisBuild { get; } = Parse("messages 1..3, formats 3..5")!;

    /// <summary>The format from which on rows of indexes are short, and pages and snapshots are compressed.</summary>
    public const int CompactMetadata = 4;

    public override string ToString() => $"messages {Messages}, formats {Formats}";

    /// <summary>Null: the text is not as <see cref="ToString"/> writes it.</summary>
    public static Levels? Parse(string text) =>
        text.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is ["messages", var sent, "formats", var stored]
        && LevelRange.Parse(sent) is { } messages
        && LevelRange.Parse(stored) is { } formats
            ? new Levels(messages, formats)
            : null;

    /// <summary>The error for a feature of <see cref="OfAccounts"/> in an older format. Null: it can be used.</summary>
    public static Refusal? RequireAccounts(int format, string feature) =>
        format >= OfAccounts ? null : new(Errno.NotSupported, $"{feature} needs 'eos upgrade finish' first");

    /// <summary>Why a build with these levels can't use data of that format; null: it can.</summary>
    /// <param name="what">What has the format, as the subject of a sentence.</param>
    public Refusal? Check(int format, string what)
    {
        if (Formats.Has(format))
            return null;
        var cure =
            format > Formats.Highest
                ? "start the version that 'eos upgrade finish' was run with"
                : "upgrade to the version in between first, and run 'eos upgrade finish'";
        return new Refusal(
            Errno.NotSupported,
            $"{what} has format {format}, this version of Eos knows {Formats}: {cure}"
        );
    }
}
