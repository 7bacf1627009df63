using System.Collections.Immutable;
using System.ComponentModel;
using System.Text.Json;

namespace Eos.Instance;

/// <summary>
/// Converts a whole configuration to text: JSON for saved copies, and lines for people to read and edit. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ConfigText
{
    private const string Arrow = " => ";

    public static string Write(InstanceState state) =>
        Write(state.All.ToImmutableSortedDictionary(StringComparer.Ordinal));

    public static string Write(ImmutableSortedDictionary<string, string> values) =>
        JsonSerializer.Serialize(new SortedDictionary<string, string>(values, StringComparer.Ordinal));

    /// <summary>Parses the output of <see cref="Write(InstanceState)"/>.</summary>
    public static ImmutableSortedDictionary<string, string> Read(string text) =>
        JsonSerializer
            .Deserialize<Dictionary<string, string>>(text)!
            .ToImmutableSortedDictionary(StringComparer.Ordinal);

    /// <summary>Formats a line as <c>section:key =&gt; value</c>.</summary>
    public static string Line(string key, string value) => key + Arrow + value;

    /// <summary>
    /// Parses lines, skipping blank ones and # comments. Also returns the first invalid line, or null.
    /// </summary>
    public static (ImmutableSortedDictionary<string, string> Values, string? Wrong) ReadLines(IEnumerable<string> lines)
    {
        var values = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var line in lines.Where(l => l.Trim().Length > 0 && l[0] != '#'))
        {
            var arrow = line.IndexOf(Arrow, StringComparison.Ordinal);
            var colon = line.IndexOf(':', StringComparison.Ordinal);
            if (arrow < 0 || colon < 1 || colon + 1 >= arrow)
                return (values.ToImmutable(), line);
            values[line[..arrow]] = line[(arrow + Arrow.Length)..];
        }
        return (values.ToImmutable(), null);
    }
}
