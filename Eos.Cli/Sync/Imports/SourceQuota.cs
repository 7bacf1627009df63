using System.Text.RegularExpressions;

namespace Eos.Cli.Sync;

/// <summary>A limit of a quota node.</summary>
/// <param name="Id">A uid or gid, or <c>project</c>.</param>
internal sealed partial record SourceQuota(
    bool IsUser,
    string Id,
    string Path,
    ulong Bytes,
    ulong LogicalBytes,
    ulong Files
)
{
    [GeneratedRegex(
        @"quota=node ([ug])id=(\d+|project) space=(.+?) usedbytes=.* maxbytes=(\d{1,19}) maxlogicalbytes=(\d{1,19}) maxfiles=(\d{1,19}) "
    )]
    private static partial Regex Row { get; }

    /// <summary>Parses the output of <c>quota ls -m -n</c>, without its sums and its rows that have no limit.</summary>
    public static IEnumerable<SourceQuota> Parse(string text) =>
        from row in Row.Matches(text)
        let cells = row.Groups.Values.Select(cell => cell.Value).ToArray()
        let limits = Array.ConvertAll(cells[4..], cell =>
            ulong.Parse(cell, System.Globalization.CultureInfo.InvariantCulture)
        )
        where limits.Any(limit => limit > 0)
        select new SourceQuota(cells[1] == "u", cells[2], cells[3].TrimEnd('/'), limits[0], limits[1], limits[2]);
}
