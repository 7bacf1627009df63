using System.Text;

namespace Eos.Cli.Sync;

/// <summary>Quotes arguments for bash. The source's users choose names and values, and root runs the result.</summary>
internal static class ShellText
{
    /// <summary>Returns an argument that expands to exactly the text, and has no control characters.</summary>
    public static string Quote(string text)
    {
        if (text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || "/._-=:,+@".Contains(c)))
            return text;
        if (!text.Any(char.IsControl))
            return $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

        var escaped = Encoding
            .UTF8.GetBytes(text)
            .Select(one => (char)one is >= ' ' and <= '~' and not ('\'' or '\\') ? $"{(char)one}" : $@"\x{one:x2}");
        return $"$'{string.Concat(escaped)}'";
    }
}
