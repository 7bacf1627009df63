using System.ComponentModel;
using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>A restore key, which identifies a file or tree in the recycle bin by its id.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RecycleKey(ulong Id, bool IsTree)
{
    /// <summary>Formats the key as <c>fxid:</c> or <c>pxid:</c> followed by 16 hexadecimal digits.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{(IsTree ? "pxid" : "fxid")}:{Id:x16}");

    /// <summary>Parses a key, or returns null if it is invalid. A key without a prefix names a file.</summary>
    public static RecycleKey? Parse(string text)
    {
        var digits =
            text.StartsWith("fxid:", StringComparison.Ordinal) || text.StartsWith("pxid:", StringComparison.Ordinal)
                ? text[5..]
                : text;
        return
            digits.Length is >= 1 and <= 16
            && ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            ? new RecycleKey(id, text.StartsWith('p'))
            : null;
    }
}

/// <summary>
/// Defines the recycle bin's layout, which follows EOS: <c>uid:UID/YEAR/MONTH/DAY/INDEX/</c>, or <c>rid:CID/…</c> for a
/// project. An entry's name is its old path with <c>#:#</c> for <c>/</c>, a dot, its id in 16 hex digits, and <c>.d</c>
/// for a tree. An overlong path is truncated at the front; the attribute <see cref="PathKey"/> has the full path.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RecycleNames
{
    /// <summary>The attribute that holds the original path of a recycled entry.</summary>
    public const string PathKey = "sys.recycle.path";

    /// <summary>The attribute that records who removed a recycled entry, as JSON.</summary>
    public const string TraceKey = "sys.recycle.dtrace";

    /// <summary>The attribute that holds the restore key of a recycled file's versions.</summary>
    public const string VersionKey = "sys.recycle.version.key";

    /// <summary>The attribute that marks a recycled directory whose entries were recycled separately first.</summary>
    /// <remarks>From format 7 on, its value is the id of the original directory.</remarks>
    internal const string EmptiedKey = "sys.recycle.emptied";

    private const string EncodedSlash = "#:#";
    private const int SuffixLength = 1 + 16 + 2;

    public static string UserBin(uint uid) => string.Create(CultureInfo.InvariantCulture, $"uid:{uid}");

    public static string ProjectBin(DirectoryId project) =>
        string.Create(CultureInfo.InvariantCulture, $"rid:{project.Value}");

    /// <summary>Returns the four path components for a date: year, month, day and index.</summary>
    public static string[] DatedFolder(Instant at, int index)
    {
        var day = at.ToDateTimeOffset();
        return
        [
            day.ToString("yyyy", CultureInfo.InvariantCulture),
            day.ToString("MM", CultureInfo.InvariantCulture),
            day.ToString("dd", CultureInfo.InvariantCulture),
            index.ToString(CultureInfo.InvariantCulture),
        ];
    }

    /// <summary>Parses the date of a dated folder. Returns null if the names are not a valid date.</summary>
    public static DateOnly? DayOf(string year, string month, string day) =>
        DateOnly.TryParseExact(
            $"{year}-{month}-{day}",
            "yyyy-MM-dd",
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out var date
        )
            ? date
            : null;

    public static string Entry(EosPath path, RecycleKey key)
    {
        var contracted = path.ToString().Replace("/", EncodedSlash, StringComparison.Ordinal);
        while (Encoding.UTF8.GetByteCount(contracted) > EosPath.MaxName - SuffixLength)
        {
            contracted = contracted[(char.IsHighSurrogate(contracted[0]) ? 2 : 1)..];
            if (contracted.StartsWith(EncodedSlash, StringComparison.Ordinal))
                contracted = contracted[1..]; // Only a complete path may start with a slash.
        }
        return string.Create(CultureInfo.InvariantCulture, $"{contracted}.{key.Id:x16}{(key.IsTree ? ".d" : "")}");
    }

    /// <summary>
    /// Parses an entry name into its key and original path, which is null if it was truncated. Returns null for other
    /// names.
    /// </summary>
    public static (RecycleKey Key, string? Path)? Parse(string name)
    {
        var tree = name.EndsWith(".d", StringComparison.Ordinal);
        var bare = tree ? name[..^2] : name;
        if (bare.Length < 17 || bare[^17] != '.')
            return null;
        if (
            !ulong.TryParse(
                bare.AsSpan(bare.Length - 16),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var id
            )
        )
            return null;
        var contracted = bare[..^17];
        return (
            new RecycleKey(id, tree),
            contracted.StartsWith(EncodedSlash, StringComparison.Ordinal)
                ? contracted.Replace(EncodedSlash, "/", StringComparison.Ordinal)
                : null
        );
    }
}
