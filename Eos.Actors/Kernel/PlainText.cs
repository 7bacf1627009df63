using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;

namespace Eos.Kernel;

/// <summary>Users' text in lines for programs: none of it reads as another key or as another line.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlainText
{
    /// <summary>A name as it stands. One with control characters is in quotes and escaped as in JSON.</summary>
    public static string Name(string text) => text.Any(IsControl) ? Quoted(text) : text;

    /// <summary>
    /// A value between others. Blanks and control characters put it in quotes, escaped as in JSON; one without them
    /// stands as it is.
    /// </summary>
    public static string Value(string text) =>
        text.Any(c => char.IsWhiteSpace(c) || IsControl(c)) ? Quoted(text) : text;

    public static string Quoted(string text) => $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";

    /// <summary>Control characters escaped as in JSON, everything else as it stands.</summary>
    public static string OneLine(string text) => text.Any(IsControl) ? string.Concat(text.Select(Escaped)) : text;

    /// <summary>A cell of a table as EOS prints it: %20 for a blank, and so on for what would end the value.</summary>
    public static string Cell(string text)
    {
        if (!text.Any(c => c == '%' || EndsValue(c)))
            return text;
        var cell = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            if (!EndsValue(text[i]) && !LooksEncoded(text.AsSpan(i)))
                cell.Append(text[i]);
            else
            {
                var bytes = Encoding.UTF8.GetBytes([text[i]]);
                foreach (var b in bytes)
                    cell.Append(CultureInfo.InvariantCulture, $"%{b:X2}");
            }
        }
        return cell.ToString();
    }

    private static string Escaped(char c) =>
        IsControl(c) ? JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(c.ToString()) : c.ToString();

    /// <summary>A per cent sign that a reader would take for the begin of an encoded byte.</summary>
    private static bool LooksEncoded(ReadOnlySpan<char> text) =>
        text is ['%', var high, var low, ..] && char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low);

    private static bool EndsValue(char c) => c == '"' || char.IsWhiteSpace(c) || IsControl(c);

    /// <summary>Programs end a line at some of them; terminals obey others.</summary>
    private static bool IsControl(char c) => char.IsControl(c) || c is '\u2028' or '\u2029';
}
