using Eos.Api;

namespace Eos.Client;

/// <summary>Prepares the versions of a file for their restore. Pure.</summary>
internal static class BackupVersions
{
    /// <summary>
    /// Renames versions so that no two have the same time. A version's name is <c>SECONDS.ID</c>, and versions of one
    /// second are ordered by their file ids, which a restore does not keep. Older ones therefore get earlier seconds.
    /// The result lists the newest version first, because restoring a private version closes all that are there.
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
