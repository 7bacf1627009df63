using System.Buffers.Text;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using System.Text;

namespace Eos.Kv;

/// <summary>Represents a Redis protocol command, with its name and arguments as bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Request(ImmutableArray<ReadOnlyMemory<byte>> Words)
{
    public static Request FromWords(params IEnumerable<string> words) =>
        new([.. words.Select(w => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(w))]);

    public int Count => Words.Length;

    public ReadOnlySpan<byte> this[int word] => Words[word].Span;

    public string Text(int word) => Encoding.UTF8.GetString(this[word]);

    /// <summary>Parses an argument as a 64-bit decimal integer.</summary>
    public bool TryInteger(int word, out long value) => TryInteger(this[word], out value);

    public static bool TryInteger(ReadOnlySpan<byte> bytes, out long value) =>
        Utf8Parser.TryParse(bytes, out value, out var used) && used == bytes.Length && used > 0;

    public static bool TryReal(ReadOnlySpan<byte> bytes, out double value) =>
        double.TryParse(bytes, NumberStyles.Float, CultureInfo.InvariantCulture, out value) && double.IsFinite(value);

    /// <summary>Checks whether an argument equals the option, ignoring case.</summary>
    public bool Is(int word, string option) => Ascii.EqualsIgnoreCase(this[word], option);

    public static byte[] Decimal(long value) => Encoding.ASCII.GetBytes(value.ToString(CultureInfo.InvariantCulture));
}
