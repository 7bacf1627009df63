using System.Text;
using Eos.Kernel;

namespace Eos.Cli.Render;

/// <summary>A table column, with its header and alignment.</summary>
internal readonly record struct Column(string Header, bool Right = false);

/// <summary>Draws tables as EOS does: a boxed header, followed by rows indented by one space.</summary>
internal static class Table
{
    /// <summary>Returns the table with a trailing line break, or an empty string if there are no rows.</summary>
    public static string Draw(IReadOnlyList<Column> columns, IReadOnlyList<IReadOnlyList<string>> rows)
    {
        if (rows.Count == 0)
            return "";
        rows = [.. rows.Select(row => row.Select(PlainText.OneLine).ToList())];
        var widths = columns.Select((c, i) => Math.Max(c.Header.Length, rows.Max(r => r[i].Length))).ToArray();
        var text = new StringBuilder();
        Rule(text, widths, '┌', '┬', '┐');
        text.Append('│');
        for (var i = 0; i < widths.Length; i++)
            text.Append(Cell(columns[i].Header, widths[i], columns[i].Right)).Append('│');
        text.Append('\n');
        Rule(text, widths, '└', '┴', '┘');
        foreach (var row in rows)
        {
            var line = new StringBuilder();
            for (var i = 0; i < widths.Length; i++)
                line.Append(' ').Append(Cell(row[i], widths[i], columns[i].Right));
            text.Append(line.ToString().TrimEnd()).Append('\n');
        }
        return text.ToString();
    }

    private static string Cell(string value, int width, bool right) =>
        right ? value.PadLeft(width) : value.PadRight(width);

    private static void Rule(StringBuilder text, int[] widths, char left, char middle, char right)
    {
        text.Append(left);
        text.AppendJoin(middle, widths.Select(w => new string('─', w)));
        text.Append(right).Append('\n');
    }
}
