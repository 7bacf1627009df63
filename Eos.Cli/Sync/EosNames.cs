using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>Recognizes the entries that CERN's EOS keeps for itself, but lists like any others.</summary>
internal static class EosNames
{
    /// <summary>The prefix of the directory that holds the earlier versions of a file.</summary>
    public const string Versions = ".sys.v#.";

    /// <summary>The prefix of a file whose first name was removed while it had hard links.</summary>
    public const string Unnamed = "...eos.ino...";

    private const string Upload = ".sys.a#.";

    public static bool HoldsVersions(string name) => name.StartsWith(Versions, StringComparison.Ordinal);

    public static bool IsInternal(string name) =>
        HoldsVersions(name)
        || name.StartsWith(Unnamed, StringComparison.Ordinal)
        || name.StartsWith(Upload, StringComparison.Ordinal)
        || EntryRoles.OfName(name) == EntryRole.HardLinkTarget;
}
