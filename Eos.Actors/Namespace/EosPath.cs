using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Represents an absolute, normalized path without empty, `.` or `..` components. The root has no components.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EosPath
{
    /// <summary>The max length of a name, in UTF-8 bytes.</summary>
    public const int MaxName = 255;

    /// <summary>The max length of a path, in UTF-8 bytes.</summary>
    public const int MaxPath = 4096;

    /// <summary>The number of characters of an overlong name that an error message shows.</summary>
    private const int ShownNameLength = 32;

    public static readonly EosPath Root = new([]);

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private EosPath(ImmutableArray<string> names) => Names = names;

    public ImmutableArray<string> Names { get; }

    public bool IsRoot => Names.Length == 0;

    /// <summary>Whether the path was written with a trailing slash, and so cannot name a file.</summary>
    public bool MustBeDirectory { get; private init; }

    /// <summary>The last component, or an empty string for the root.</summary>
    public string Name => IsRoot ? "" : Names[^1];

    internal Api.EntryRole Role => Api.EntryRoles.OfPath(Names.AsSpan());

    /// <summary>The parent directory. The root is its own parent.</summary>
    public EosPath Parent => IsRoot ? this : new EosPath(Names.RemoveAt(Names.Length - 1));

    /// <summary>Returns the ancestor that consists of the first <c>depth</c> components.</summary>
    public EosPath Above(int depth) => new(Names[..depth]);

    public EosPath Child(string name) => new(Names.Add(name));

    /// <summary>
    /// Parses an absolute path. Drops <c>.</c> and redundant slashes; <c>..</c> goes up and stops at the root. Returns
    /// EINVAL for a relative or empty path, NUL or invalid Unicode, and ENAMETOOLONG for an overlong path or name.
    /// </summary>
    public static (EosPath? Path, Refusal? Refusal) Parse(string text)
    {
        if (text.Length == 0 || text[0] != '/')
            return (null, new Refusal(Errno.Invalid, $"path is not absolute: '{text}'"));
        if (ByteCount(text) is not { } bytes)
            return (null, new Refusal(Errno.Invalid, "path is not valid Unicode"));
        if (bytes > MaxPath)
            return (null, new Refusal(Errno.NameTooLong, $"path is {bytes} bytes long; the limit is {MaxPath}"));
        return Root.Follow(text);
    }

    /// <summary>Parses <c>ToString</c> output without limits: renames and mounts create paths of any length.</summary>
    internal static EosPath ParseUnchecked(string text) =>
        new([.. text.Split('/', StringSplitOptions.RemoveEmptyEntries)]);

    /// <summary>Resolves a path relative to this directory, as for the target of a symbolic link.</summary>
    internal (EosPath? Path, Refusal? Refusal) Follow(string text)
    {
        var names = (text.StartsWith('/') ? Root : this).Names.ToBuilder();
        foreach (var part in text.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part == ".")
                continue;
            if (part != "..")
            {
                if (CheckName(part) is { } refusal)
                    return (null, refusal);
                names.Add(part);
            }
            else if (names.Count > 0)
            {
                names.RemoveAt(names.Count - 1);
            }
        }
        return (new EosPath(names.ToImmutable()) { MustBeDirectory = text.EndsWith('/') }, null);
    }

    /// <summary>Returns an error if the name is not valid for a directory entry, or null.</summary>
    public static Refusal? CheckName(string name)
    {
        if (name.Length == 0 || name is "." or "..")
            return new Refusal(Errno.Invalid, $"'{name}' is not a valid name");
        if (name.AsSpan().ContainsAny('/', '\0'))
            return new Refusal(Errno.Invalid, "a name cannot contain '/' or NUL");
        return ByteCount(name) switch
        {
            null => new Refusal(Errno.Invalid, "name is not valid Unicode"),
            > MaxName and var bytes when bytes > MaxName + Api.ObjectNames.OverheadOf(name) => new Refusal(
                Errno.NameTooLong,
                $"name '{name[..ShownNameLength]}…' is {bytes} bytes long; the limit is {MaxName}"
            ),
            _ => null,
        };
    }

    /// <summary>Returns an error if the text is not a valid symbolic link target, or null.</summary>
    public static Refusal? CheckTarget(string target) =>
        target.Length == 0 || target.Contains('\0')
            ? new Refusal(Errno.Invalid, $"'{target}' is not a valid symbolic link target")
            : ByteCount(target) switch
            {
                null => new Refusal(Errno.Invalid, "target is not valid Unicode"),
                > MaxPath => new Refusal(Errno.NameTooLong, $"target is longer than {MaxPath} bytes"),
                _ => null,
            };

    public override string ToString() => "/" + string.Join('/', Names);

    /// <summary>Formats the path for URLs and capabilities. An overlong path keeps only its last name.</summary>
    internal string ToShortString() =>
        ToString() is var whole && StrictUtf8.GetByteCount(whole) <= MaxPath ? whole : $"/…/{Name}";

    private static int? ByteCount(string text)
    {
        for (var i = 0; i < text.Length; i++)
        {
            if (!char.IsSurrogate(text[i]))
                continue;
            if (i + 1 >= text.Length || !char.IsSurrogatePair(text[i], text[i + 1]))
                return null;
            i++;
        }
        return StrictUtf8.GetByteCount(text);
    }
}
