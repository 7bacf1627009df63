using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Eos.Api;

namespace Eos.Client;

/// <summary>
/// Converts between kernel file names, which are arbitrary bytes, and the Unicode names of Eos. A byte that is not
/// valid UTF-8 is stored as the private-use character U+EF00 plus its value.
/// </summary>
internal static class NameBytes
{
    private const char Base = '\uef00',
        FirstEscape = '\uef80',
        LastEscape = '\uefff',
        KeyEscape = Base;

    private static readonly Regex EscapedLetter = new($"{KeyEscape}[0-9a-f]{{4}}");

    public static string ToText(ReadOnlySpan<byte> name)
    {
        if (Utf8.IsValid(name))
            return Encoding.UTF8.GetString(name);
        var text = new StringBuilder();
        while (!name.IsEmpty)
        {
            var isValid = Rune.DecodeFromUtf8(name, out var rune, out var length) == OperationStatus.Done;
            text.Append(isValid ? rune : new Rune(Base + name[0]));
            name = name[(isValid ? length : 1)..];
        }
        return text.ToString();
    }

    /// <summary>Escapes each character that is invalid in an attribute key as U+EF00 and four hex digits.</summary>
    public static string ToKey(string name) =>
        string.Concat(
            name.Select(letter => AttributeKeys.Allows(letter) ? $"{letter}" : $"{KeyEscape}{(int)letter:x4}")
        );

    /// <summary>Unescapes a key. A key from another protocol that would not round-trip stays unchanged.</summary>
    public static string FromKey(string key)
    {
        var name = EscapedLetter.Replace(key, found => $"{(char)Convert.ToInt32(found.Value[1..], 16)}");
        return ToKey(name) == key && !name.Contains('\0', StringComparison.Ordinal) ? name : key;
    }

    /// <summary>Encodes a name. Escape characters from other protocols stay if they would not round-trip.</summary>
    public static byte[] ToBytes(string name)
    {
        if (!name.AsSpan().ContainsAnyInRange(FirstEscape, LastEscape))
            return Encoding.UTF8.GetBytes(name);
        byte[] bytes =
        [
            .. name.EnumerateRunes()
                .SelectMany(rune =>
                    rune.Value is >= FirstEscape and <= LastEscape
                        ? [(byte)rune.Value]
                        : Encoding.UTF8.GetBytes($"{rune}")
                ),
        ];
        return ToText(bytes) == name ? bytes : Encoding.UTF8.GetBytes(name);
    }
}
