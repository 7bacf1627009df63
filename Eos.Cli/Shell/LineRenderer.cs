using System.Text;

namespace Eos.Cli.Shell;

/// <summary>Renders the input line on one or more rows, using only widely supported escape sequences.</summary>
internal static class LineRenderer
{
    /// <summary>
    /// Returns the output that redraws <paramref name="prompt"/> and <paramref name="text"/> and positions the cursor.
    /// </summary>
    /// <param name="row">The cursor's row relative to the prompt, updated to the new row.</param>
    public static string Draw(string prompt, string text, int cursor, int width, ref int row)
    {
        width = Math.Max(width, 2);
        var drawn = new StringBuilder();
        if (row > 0)
            drawn.Append($"\e[{row}A");
        drawn.Append("\r\e[J").Append(prompt).Append(text);
        var end = prompt.Length + text.Length;
        if (end > 0 && end % width == 0)
            drawn.Append(" \r\e[K"); // Force the wrap now, because terminals differ in when they wrap.
        var at = prompt.Length + cursor;
        var up = end / width - at / width;
        if (up > 0)
            drawn.Append($"\e[{up}A");
        drawn.Append('\r');
        if (at % width > 0)
            drawn.Append($"\e[{at % width}C");
        row = at / width;
        return drawn.ToString();
    }
}
