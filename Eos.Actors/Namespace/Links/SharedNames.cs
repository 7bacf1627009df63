using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The names of a file with hard links, as two of its attributes have them.</summary>
/// <param name="Here">Links in its own directory.</param>
/// <param name="Away">The numbers of the other links, which stay when these are renamed. The newest is last.</param>
internal sealed record SharedNames(ImmutableArray<string> Here, ImmutableArray<FileId> Away)
{
    /// <summary>Each change of a name stores all of them again.</summary>
    public const int Max = 2000;

    /// <summary>So many of the longest names fit into an attribute. Further ones are known by their numbers.</summary>
    public const int MaxLocal = 250;

    /// <summary>Quota counts the names of the file, and not the file as well.</summary>
    public const string CountedKey = "sys.eos.counted-by-names";

    private const string HereKey = "sys.eos.names",
        AwayKey = "sys.eos.links";

    public int Count => Here.Length + Away.Length;

    /// <summary>Its directory has no use for it.</summary>
    public bool IsStranded => Here.IsEmpty && !Away.IsEmpty;

    /// <summary>A path that users know the file by, if its directory has one.</summary>
    public static EosPath VisiblePath(EosPath path, FileRecord? file) =>
        file is not null && path.Role == EntryRole.HardLinkTarget && Of(file).Here is [var name, ..]
            ? path.Parent.Child(name)
            : path;

    public static bool AreIn(FileRecord file) => file.Attributes.ContainsKey(HereKey) || HasAway(file);

    public static bool HasAway(FileRecord file) => file.Attributes.ContainsKey(AwayKey);

    /// <summary>None: the file has one name.</summary>
    public static SharedNames Of(FileRecord file) =>
        new([.. Split(file, HereKey)], [.. Split(file, AwayKey).Select(NumberOf).Where(link => link != default)]);

    /// <summary>The same without reading each of them.</summary>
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
