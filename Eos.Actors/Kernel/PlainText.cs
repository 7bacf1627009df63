using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;

namespace Eos.Kernel;

/// <summary>Escapes user text in machine-readable output, so that it cannot inject a key or a line.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PlainText
{
    /// <summary>Returns the name unchanged, or as a JSON string if it has control characters.</summary>
    public static string Name(string text) => text.Any(IsControl) ? Quoted(text) : text;

    /// <summary>Returns the value unchanged, or as a JSON string if it has whitespace or control characters.</summary>
    public static string Value(string text) =>
        text.Any(c => char.IsWhiteSpace(c) || IsControl(c)) ? Quoted(text) : text;

    public static string Quoted(string text) => $"\"{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(text)}\"";

    /// <summary>Escapes control characters as in JSON and leaves all others unchanged.</summary>
    public static string OneLine(string text) => text.Any(IsControl) ? string.Concat(text.Select(Escaped)) : text;

    /// <summary>Formats a table cell as EOS does, percent-encoding spaces and other delimiters.</summary>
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

    /// <summary>Checks whether the text starts with what looks like a percent-encoded byte.</summary>
    private static bool LooksEncoded(ReadOnlySpan<char> text) =>
        text is ['%', var high, var low, ..] && char.IsAsciiHexDigit(high) && char.IsAsciiHexDigit(low);

    private static bool EndsValue(char c) => c == '"' || char.IsWhiteSpace(c) || IsControl(c);

    /// <summary>Checks for characters that may end a line or control a terminal.</summary>
    private static bool IsControl(char c) => char.IsControl(c) || c is '\u2028' or '\u2029';
}
