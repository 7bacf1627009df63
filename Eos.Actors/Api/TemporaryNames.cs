using System.Text.RegularExpressions;

namespace Eos.Api;

/// <summary>Recognizes the files that programs keep beside documents. A name alone never causes a deletion.</summary>
internal static class TemporaryNames
{
    /// <summary>The folder at the top of a volume in which macOS prepares saves.</summary>
    private const string VolumeFolder = ".TemporaryItems";

    private const string JournalSuffix = "-journal";

    /// <summary>The age up to which a file in a temporary folder counts as the result of a save.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);

    private static readonly Regex Auxiliary = new(
        """
        \A(
          \._.+ | \.DS_Store | \.TemporaryItems | .+\.sb-[0-9a-f]{8}-\w{6}  # macOS
        | Thumbs\.db | ~\$.+ | \.?~WR[A-Z][0-9]{4}(\.tmp)? | [0-9A-F]{8}\.tmp  # Windows and Microsoft Office
        | \.~lock\..*\# | (\..*)?\.sw. | .*\.swpx | \.\#.*  # LibreOffice, Vim and Emacs
        )\z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    );

    private static readonly Regex Backup = new(
        """
        \A(
          .+~ | .+___jb_old___ | .+\.osl-tmp  # Vim, Emacs, cp -b, JetBrains and LibreOffice
        | .+~RF[0-9a-f]+\.TMP | [0-9A-F]{6,8}\.tmp  # Windows and Microsoft Office
        )\z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    );

    /// <summary>Checks for a name under which programs keep the old file during a save.</summary>
    public static bool IsBackup(string name) => Backup.IsMatch(name) || IsAuxiliary(name);

    /// <summary>Checks for a name that programs choose and people don't, so that pages can leave it out.</summary>
    public static bool IsAuxiliary(string name) => Auxiliary.IsMatch(name);

    /// <summary>Returns the database whose rollback journal SQLite gives this name, or else null.</summary>
    public static string? DatabaseOf(string journal) =>
        journal.EndsWith(JournalSuffix, StringComparison.Ordinal) ? journal[..^JournalSuffix.Length] : null;

    /// <summary>Returns the document that macOS saves through a folder of this name, or else null.</summary>
    public static string? DocumentOf(string folder) =>
        folder.LastIndexOf(".sb-", StringComparison.Ordinal) is > 0 and var end ? folder[..end] : null;

    /// <summary>Checks whether a file is in a folder in which macOS prepares a save.</summary>
    public static bool IsInSaveFolder(ReadOnlySpan<string> path) =>
        path is [.., var folder, _] && (DocumentOf(folder) is not null || path[..^1].Contains(VolumeFolder));
}
