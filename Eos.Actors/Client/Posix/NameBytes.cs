using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Eos.Api;

namespace Eos.Client;

/// <summary>
/// Converts between the kernel's names, which are any bytes, and those of the instance, which are Unicode. A byte that
/// is not part of UTF-8 is stored as the private character U+EF00 plus its value.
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

    /// <summary>A character that keys of attributes cannot have becomes U+EF00 and four hexadecimal digits.</summary>
    public static string ToKey(string name) =>
        string.Concat(
            name.Select(letter => AttributeKeys.Allows(letter) ? $"{letter}" : $"{KeyEscape}{(int)letter:x4}")
        );

    /// <summary>Keys that other protocols have stored stay, if they would become another key.</summary>
    public static string FromKey(string key)
    {
        var name = EscapedLetter.Replace(key, found => $"{(char)Convert.ToInt32(found.Value[1..], 16)}");
        return ToKey(name) == key && !name.Contains('\0', StringComparison.Ordinal) ? name : key;
    }

    /// <summary>Other protocols can store those characters too. They stay if their bytes would be another name.
    /// </summary>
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
