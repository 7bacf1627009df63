using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The names of a file with hard links, as stored in two of its attributes.</summary>
/// <param name="Here">The names of the links in the file's own directory.</param>
/// <param name="Away">The ids of the other links, which survive renames. The newest is last.</param>
internal sealed record SharedNames(ImmutableArray<string> Here, ImmutableArray<FileId> Away)
{
    /// <summary>The max number of names per file. Every change rewrites the whole list.</summary>
    public const int Max = 2000;

    /// <summary>The number of max-length names that fit in an attribute. Further links are tracked by id.</summary>
    public const int MaxLocal = 250;

    /// <summary>The attribute that makes quota count only the file's links, not the hidden file too.</summary>
    public const string CountedKey = "sys.eos.counted-by-names";

    private const string HereKey = "sys.eos.names",
        AwayKey = "sys.eos.links";

    public int Count => Here.Length + Away.Length;

    /// <summary>Whether all links to the file are in other directories.</summary>
    public bool IsStranded => Here.IsEmpty && !Away.IsEmpty;

    /// <summary>Maps a hidden file's path to that of a link in the same directory, if there is one.</summary>
    public static EosPath VisiblePath(EosPath path, FileRecord? file) =>
        file is not null && path.Role == EntryRole.HardLinkTarget && Of(file).Here is [var name, ..]
            ? path.Parent.Child(name)
            : path;

    public static bool AreIn(FileRecord file) => file.Attributes.ContainsKey(HereKey) || HasAway(file);

    public static bool HasAway(FileRecord file) => file.Attributes.ContainsKey(AwayKey);

    /// <summary>Reads the names from a file's attributes. The result is empty without hard links.</summary>
    public static SharedNames Of(FileRecord file) =>
        new([.. Split(file, HereKey)], [.. Split(file, AwayKey).Select(NumberOf).Where(link => link != default)]);

    /// <summary>Counts a file's names without parsing them.</summary>
    public static int CountIn(FileRecord file) => CountIn(file, HereKey) + CountIn(file, AwayKey);

    public static FileRecord Without(FileRecord file) =>
        file with
        {
            Attributes = file.Attributes.RemoveRange([HereKey, AwayKey, CountedKey]),
        };

    public FileRecord Into(FileRecord file)
    {
        var attributes = file.Attributes.Remove(HereKey).Remove(AwayKey);
        if (!Here.IsEmpty)
            attributes = attributes.Add(HereKey, string.Join('/', Here));
        if (!Away.IsEmpty)
            attributes = attributes.Add(AwayKey, string.Join('/', Away));
        return file with { Attributes = attributes };
    }

    public bool IsSameAs(SharedNames other) => Here.SequenceEqual(other.Here) && Away.SequenceEqual(other.Away);

    private static string[] Split(FileRecord file, string key) =>
        file.Attributes.GetValueOrDefault(key)?.Split('/', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static int CountIn(FileRecord file, string key) =>
        file.Attributes.TryGetValue(key, out var text) ? text.AsSpan().Count('/') + 1 : 0;

    private static FileId NumberOf(string text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            ? new FileId(number)
            : default;
}
