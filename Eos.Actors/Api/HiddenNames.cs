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
    /// <summary>The version limit that keeps all versions.</summary>
    public const int AllVersions = int.MaxValue;

    private const string Versions = ".sys.v#.";
    internal const string Atomic = ".sys.a#.";
    private const string Shared = ".sys.h#.";

    /// <summary>Returns the name of the version directory of a file.</summary>
    public static string VersionsOf(string file) => Versions + file;

    /// <summary>Returns the file name that a version directory belongs to, or null for other names.</summary>
    public static string? FileOf(string name) => IsVersions(name) ? name[Versions.Length..] : null;

    public static bool IsVersions(string name) =>
        name.Length > Versions.Length && name.StartsWith(Versions, StringComparison.Ordinal);

    public static bool IsAtomic(string name) =>
        name.Length > Atomic.Length && name.StartsWith(Atomic, StringComparison.Ordinal);

    /// <summary>Checks whether the name is a version, marker or similar entry that tree copies skip.</summary>
    public static bool IsInternal(string name) => !EntryRoles.OfName(name).IsCurrent();

    /// <summary>Returns the hidden name under which a file with several hard links is stored.</summary>
    internal static string SharedOf(FileRecord file) => Shared + new FileId(file.Inode);

    internal static bool IsShared(string name) => name.StartsWith(Shared, StringComparison.Ordinal);

    /// <summary>Returns the name of the directory that holds the parts of an unfinished upload.</summary>
    internal static string PartsOf(string file, string upload) => $"{Atomic}{file}.{upload}";

    /// <summary>Returns the name for a version of the file, made of its change time and id.</summary>
    public static string VersionOf(FileRecord file) =>
        string.Create(CultureInfo.InvariantCulture, $"{file.Times.Changed.Seconds}.{file.Id}");

    /// <summary>Returns the change time in a version's name, in seconds, or null for other names.</summary>
    public static long? SecondsOf(string version)
    {
        var dot = version.IndexOf('.');
        return
            dot > 0
            && version.Length >= dot + 9
            && version.AsSpan(dot + 1).IndexOfAnyExcept("0123456789abcdef") < 0
            && Digits.TryParse(version.AsSpan(0, dot), out long seconds)
            ? seconds
            : null;
    }
}
