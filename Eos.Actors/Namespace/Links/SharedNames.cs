using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The names of a file with hard links, as stored in two of its attributes.</summary>
/// <param name="Local">The names of the links in the file's own directory.</param>
/// <param name="Remote">The ids of the other links, which survive renames. The newest is last.</param>
internal sealed record SharedNames(ImmutableArray<string> Local, ImmutableArray<FileId> Remote)
{
    /// <summary>The max number of names per file. Every change rewrites the whole list.</summary>
    public const int Max = 2000;

    /// <summary>The number of max-length names that fit in an attribute. Further links are tracked by id.</summary>
    public const int MaxLocal = 250;

    /// <summary>The attribute that makes quota count only the file's links, not the hidden file too.</summary>
    public const string CountedKey = "sys.eos.counted-by-names";

    private const string LocalKey = "sys.eos.names",
        RemoteKey = "sys.eos.links";

    public int Count => Local.Length + Remote.Length;

    /// <summary>Whether all links to the file are in other directories.</summary>
    public bool IsStranded => Local.IsEmpty && !Remote.IsEmpty;

    /// <summary>Maps a hidden file's path to that of a link in the same directory, if there is one.</summary>
    public static EosPath VisiblePath(EosPath path, FileRecord? file) =>
        file is not null && path.Role == EntryRole.HardLinkTarget && Of(file).Local is [var name, ..]
            ? path.Parent.Child(name)
            : path;

    public static bool HasLinks(FileRecord file) => file.Attributes.ContainsKey(LocalKey) || HasRemoteLinks(file);

    public static bool HasRemoteLinks(FileRecord file) => file.Attributes.ContainsKey(RemoteKey);

    /// <summary>Reads the names from a file's attributes. The result is empty without hard links.</summary>
    public static SharedNames Of(FileRecord file) =>
        new([.. Split(file, LocalKey)], [.. Split(file, RemoteKey).Select(ParseId).Where(link => link != default)]);

    /// <summary>Counts a file's names without parsing them.</summary>
    public static int CountIn(FileRecord file) => CountIn(file, LocalKey) + CountIn(file, RemoteKey);

    public static FileRecord Without(FileRecord file) =>
        file with
        {
            Attributes = file.Attributes.RemoveRange([LocalKey, RemoteKey, CountedKey]),
        };

    public FileRecord WriteTo(FileRecord file)
    {
        var attributes = file.Attributes.Remove(LocalKey).Remove(RemoteKey);
        if (!Local.IsEmpty)
            attributes = attributes.Add(LocalKey, string.Join('/', Local));
        if (!Remote.IsEmpty)
            attributes = attributes.Add(RemoteKey, string.Join('/', Remote));
        return file with { Attributes = attributes };
    }

    public bool IsSameAs(SharedNames other) => Local.SequenceEqual(other.Local) && Remote.SequenceEqual(other.Remote);

    private static string[] Split(FileRecord file, string key) =>
        file.Attributes.GetValueOrDefault(key)?.Split('/', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static int CountIn(FileRecord file, string key) =>
        file.Attributes.TryGetValue(key, out var text) ? text.AsSpan().Count('/') + 1 : 0;

    private static FileId ParseId(string text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
            ? new FileId(number)
            : default;
}
