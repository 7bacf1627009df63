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
        && Digits.TryParse(first, out int lowest)
        && Digits.TryParse(last, out int highest)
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
    // These formats matter only when old log entries are replayed.

    /// <summary>The first format with short index rows.</summary>
    public const int CompactMetadata = 4;

    /// <summary>The first format with checksums of the pages of <c>state.db</c>.</summary>
    public const int VerifiedMetadata = 5;

    /// <summary>The first format in which the first append to an empty journal also claims it.</summary>
    public const int DeferredEventsFormat = 7;

    /// <summary>The first format with an index of a tree's undo rows, and a queue of its preserved files.</summary>
    public const int WorkIndexesFormat = 8;

    /// <summary>The first format in which a journal's claim passes to the next holder of the same lease.</summary>
    public const int InheritedClaimsFormat = 8;

    /// <summary>The first format in which an expired session can be renewed until another node takes over.</summary>
    public const int ResumedSessionsFormat = 8;

    /// <summary>The first format that records which keys each version of the configuration changed.</summary>
    public const int ConfigurationDeltasFormat = 8;

    // An instance may still have the format before this one, until its upgrade is finished.

    /// <summary>The first format in which a missing setting of access means the closed value.</summary>
    public const int SafeDefaultsFormat = 10;

    /// <summary>
    /// Each range runs from the highest level of the previous release to this build's own. An instance with an older
    /// format is converted to the lowest one before it serves.
    /// </summary>
    public static Levels Current { get; } = Parse("messages 3..3, formats 9..10")!;

    public override string ToString() => $"messages {Messages}, formats {Formats}";

    /// <summary>Parses the format of <see cref="ToString"/>. Returns null for other text.</summary>
    public static Levels? Parse(string text) =>
        text.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries) is ["messages", var sent, "formats", var stored]
        && LevelRange.Parse(sent) is { } messages
        && LevelRange.Parse(stored) is { } formats
            ? new Levels(messages, formats)
            : null;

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
                : "put the old package back, finish that upgrade with 'eos upgrade finish', and try again";
        return new Refusal(
            Errno.NotSupported,
            $"{what} has format {format}, but this version of Eos supports {Formats}: {cure}"
        );
    }
}
