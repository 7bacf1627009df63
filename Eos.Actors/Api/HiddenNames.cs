using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Builds and recognizes the names that Eos generates. `.sys.v#.NAME` is the version directory of NAME, and
/// `CTIME.FXID` is a version in it. `.sys.a#.NAME.UUID` is left by an unfinished atomic upload of other EOS programs.
/// Eos's own uploads leave no such entry, because a file has no name until it is committed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HiddenNames
{
    /// <summary>How many versions stay where as many stay as come.</summary>
    public const int AllVersions = int.MaxValue;

    private const string Versions = ".sys.v#.";
    internal const string Atomic = ".sys.a#.";
    private const string Shared = ".sys.h#.";

    /// <summary>The directory that has the versions of a file of this name.</summary>
    public static string VersionsOf(string file) => Versions + file;

    /// <summary>The file whose versions a directory of this name has; null: it is no such directory.</summary>
    public static string? FileOf(string name) => IsVersions(name) ? name[Versions.Length..] : null;

    public static bool IsVersions(string name) =>
        name.Length > Versions.Length && name.StartsWith(Versions, StringComparison.Ordinal);

    public static bool IsAtomic(string name) =>
        name.Length > Atomic.Length && name.StartsWith(Atomic, StringComparison.Ordinal);

    /// <summary>Whether it names a version, a marker or the like, which a copy of a tree leaves out.</summary>
    public static bool IsInternal(string name) => !EntryRoles.OfName(name).IsCurrent();

    /// <summary>What a file is called while it has several names, which are links to it.</summary>
    internal static string SharedOf(FileRecord file) => Shared + new FileId(file.Inode);

    internal static bool IsShared(string name) => name.StartsWith(Shared, StringComparison.Ordinal);

    /// <summary>The directory that has the parts of an upload of a file, until all are there.</summary>
    internal static string PartsOf(string file, string upload) => $"{Atomic}{file}.{upload}";

    /// <summary>What a version of these bytes is called: when they were last changed, and their file.</summary>
    public static string VersionOf(FileRecord file) =>
        string.Create(CultureInfo.InvariantCulture, $"{file.Times.Changed.Seconds}.{file.Id}");

    /// <summary>
    /// When a version was last changed before it became one; null: the name is not that of a version.
    /// </summary>
    public static long? SecondsOf(string version)
    {
        var dot = version.IndexOf('.');
        return
            dot > 0
            && version.Length >= dot + 9
            && version.AsSpan(dot + 1).IndexOfAnyExcept("0123456789abcdef") < 0
            && long.TryParse(version.AsSpan(0, dot), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? seconds
            : null;
    }
}
