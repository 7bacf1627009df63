using System.Buffers;
using System.Buffers.Text;
using System.ComponentModel;
using System.Globalization;
using System.Text;

namespace Eos.Host.Resp;

/// <summary>The Redis protocol version of a connection's replies, as negotiated by HELLO.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum RespVersion
{
    Two = 2,
    Three = 3,
}

/// <summary>
/// Writes Redis replies. Types that RESP2 lacks are written as their closest equivalent: maps, sets and pushes as
/// arrays, booleans as 1 or 0, and doubles as strings.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RespWriter(IBufferWriter<byte> output)
{
    public RespVersion Version { get; set; } = RespVersion.Two;

    private bool IsThree => Version == RespVersion.Three;

    /// <summary>Writes a simple string, such as OK. Line breaks are replaced by spaces.</summary>
    public void Simple(string text) => Line('+', text);

    /// <summary>Writes an error. The text starts with an uppercase code, as in "ERR syntax error".</summary>
    public void Error(string text) => Line('-', text);

    public void Integer(long value) => Header(':', value);

    public void Bulk(ReadOnlySpan<byte> value)
    {
        Header('$', value.Length);
        output.Write(value);
        output.Write("\r\n"u8);
    }

    public void Bulk(string value) => Bulk(Encoding.UTF8.GetBytes(value));

    public void Null() => output.Write(IsThree ? "_\r\n"u8 : "$-1\r\n"u8);

    /// <summary>Writes null where an array is expected, as for an EXEC that did not run.</summary>
    public void NullArray() => output.Write(IsThree ? "_\r\n"u8 : "*-1\r\n"u8);

    public void Boolean(bool value) =>
        output.Write(
            IsThree
                ? value
                    ? "#t\r\n"u8
                    : "#f\r\n"u8
                : value
                    ? ":1\r\n"u8
                    : ":0\r\n"u8
        );

    public void Double(double value)
    {
        var text =
            double.IsPositiveInfinity(value) ? "inf"
            : double.IsNegativeInfinity(value) ? "-inf"
            : double.IsNaN(value) ? "nan"
            : value.ToString("R", CultureInfo.InvariantCulture);
        if (IsThree)
            Line(',', text);
        else
            Bulk(text);
    }

    /// <summary>Writes human-readable text: a verbatim string in RESP3, or a bulk string in RESP2.</summary>
    public void Verbatim(string text)
    {
        if (!IsThree)
        {
            Bulk(text);
            return;
        }
        var bytes = Encoding.UTF8.GetBytes("txt:" + text);
        Header('=', bytes.Length);
        output.Write(bytes);
        output.Write("\r\n"u8);
    }

    /// <summary>Writes an array header. The caller then writes the elements.</summary>
    public void Array(int count) => Header('*', count);

    /// <summary>Writes a map header. The caller then writes the keys and values.</summary>
    public void Map(int pairs) => Header(IsThree ? '%' : '*', IsThree ? pairs : 2L * pairs);

    public void Set(int count) => Header(IsThree ? '~' : '*', count);

    /// <summary>Writes the header of a push, such as a published message.</summary>
    /// <param name="always">Whether to use the push type even in RESP2, because the client supports it.</param>
    public void Push(int count, bool always = false) => Header(IsThree || always ? '>' : '*', count);

    private void Header(char kind, long value)
    {
        var span = output.GetSpan(24);
        span[0] = (byte)kind;
        Utf8Formatter.TryFormat(value, span[1..], out var digits);
        (span[digits + 1], span[digits + 2]) = ((byte)'\r', (byte)'\n');
        output.Advance(digits + 3);
    }

    private void Line(char kind, string text)
    {
        var clean = text.AsSpan().ContainsAny('\r', '\n') ? text.Replace('\r', ' ').Replace('\n', ' ') : text;
        var span = output.GetSpan(Encoding.UTF8.GetMaxByteCount(clean.Length) + 3);
        span[0] = (byte)kind;
        var length = Encoding.UTF8.GetBytes(clean, span[1..]) + 1;
        (span[length], span[length + 1]) = ((byte)'\r', (byte)'\n');
        output.Advance(length + 2);
    }
}
