using System.Text.RegularExpressions;

namespace Eos.Tests.Support;

/// <summary>Lists the metrics of Eos with their sorted labels, such as <c>eos_uploads_total{reason,way}</c>.</summary>
internal static class MetricSeries
{
    /// <summary>The metrics in the manual, where <c>_c</c> after <c>eos_a_b</c> stands for <c>eos_a_c</c>.</summary>
    public static IEnumerable<string> Documented =>
        from line in File.ReadLines(RepositoryFile.Path("docs/reference/monitoring.md"))
        where line.StartsWith("| `eos_", StringComparison.Ordinal)
        let cells = line.Split('|')
        let prefix = Regex.Match(line, "eos_[a-z]+").Value
        from name in Find(cells[1], @"`(\w+)`")
        select Format(name.StartsWith('_') ? prefix + name : name, Find(cells[2], @"`(\w+)`"));

    /// <summary>Returns the metrics of a <c>/metrics</c> page. The series of a histogram count as one metric.</summary>
    public static IEnumerable<string> Of(string page) =>
        from line in page.Split('\n')
        where line.StartsWith("eos_", StringComparison.Ordinal)
        let name = Regex.Replace(line.Split(' ', '{')[0], "_(bucket|sum|count)$", "")
        select Format(name, Find(line, @"[{,](\w+)=""").Where(label => label != "le"));

    private static IEnumerable<string> Find(string text, string pattern) =>
        Regex.Matches(text, pattern).Select(match => match.Groups[1].Value);

    private static string Format(string name, IEnumerable<string> labels) =>
        name + "{" + string.Join(',', labels.Order(StringComparer.Ordinal)) + "}";
}
