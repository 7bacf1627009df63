using Eos.Api;

namespace Eos.Client;

/// <summary>Prepares the versions of a file for their restore. Pure.</summary>
internal static class BackupVersions
{
    /// <summary>
    /// Gives each version a second of its own. Versions of one second are ordered by their file ids, which a restore
    /// does not keep. The newest comes first, because a version that arrives while it is private closes older ones.
    /// </summary>
    /// <param name="files">The files of one directory, in any order. Those that are not versions do not change.</param>
    public static List<BackupMove> KeepOrder(List<BackupMove> files)
    {
        var ordered = files.FindAll(file => !file.Entry.IsVersion);
        var versions = files
            .Where(file => file.Entry.IsVersion)
            .OrderByDescending(file => HiddenNames.SecondsOf(file.Entry.Name))
            .ThenByDescending(file => file.Entry.Name, StringComparer.Ordinal);
        var seconds = long.MaxValue;
        foreach (var version in versions)
        {
            var name = version.Entry.Name;
            seconds = Math.Min(seconds - 1, HiddenNames.SecondsOf(name) ?? 0);
            ordered.Add(version with { Entry = version.Entry with { Name = $"{seconds}{name[name.IndexOf('.')..]}" } });
        }

        return ordered;
    }
}
