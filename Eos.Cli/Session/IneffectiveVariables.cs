using System.IO.Enumeration;

namespace Eos.Cli;

/// <summary>Warns about environment variables of CERN's EOS that Eos ignores.</summary>
internal static class IneffectiveVariables
{
    private static readonly string[] ClientVariables = ["EOS_CONSOLE_DEBUG"];

    private static readonly string[] MountVariables = ["EOS_FUSE_*"];

    private static readonly string[] NodeVariables =
    [
        "EOS_AUDIT_*",
        "EOS_FST_*",
        "EOS_GEOTAG",
        "EOS_INSTANCE_NAME",
        "EOS_MGM_*",
        "EOS_QDB_*",
        "EOS_START_SYNC_SEPARATELY",
    ];

    /// <summary>Returns a warning for each ignored variable that would affect the command in CERN's EOS.</summary>
    public static IEnumerable<string> WarningsFor(string? command, IEnumerable<string> names)
    {
        var patterns = command switch
        {
            "server" or "up" => NodeVariables,
            "mount" => MountVariables,
            _ => ClientVariables,
        };
        return names
            .Where(name => name is not ("EOS_MGM_URL" or "EOS_FUSE_SECRET"))
            .Where(name => patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, false)))
            .Order(StringComparer.Ordinal)
            .Select(name => $"warning: {name} has no effect here");
    }
}
