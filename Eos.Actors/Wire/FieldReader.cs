using System.Buffers.Binary;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Eos.Wire;

/// <summary>
/// Reads the protobuf wire format by field number. Unknown fields are skipped, and absent fields are zero, empty or
/// null. Malformed input causes an <see cref="InvalidDataException"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FieldReader
{
    /// <summary>The max capacity of the field array that a reader keeps between messages.</summary>
    private const int MaxRetainedFields = 4096;

    private static readonly FieldReader EmptyMessage = new(ReadOnlyMemory<byte>.Empty);

    /// <summary>The field count of a closed reader, which makes any further read throw.</summary>
    private const int Closed = -1;

    /// <summary>The thread's cached reader, or null while it is in use.</summary>
    [ThreadStatic]
    private static FieldReader? _free;

    private readonly WireContract? _contract;
    private ReadOnlyMemory<byte> _body;
    private Field[] _fields = [];
    private int _count;

    /// <summary>The reader that is reused for nested messages.</summary>
    private FieldReader? _inner;

    public FieldReader(ReadOnlyMemory<byte> body) => Open(body);

    /// <summary>Creates a reader that records the fields read in the contract.</summary>
    internal FieldReader(ReadOnlyMemory<byte> body, WireContract contract)
        : this(body) => _contract = contract;

    /// <summary>Reads a whole message. The codec must not use the reader afterwards.</summary>
    public static T Read<T>(ReadOnlyMemory<byte> body, Shape<T> shape)
    {
        var reader = _free ?? new FieldReader(ReadOnlyMemory<byte>.Empty);
        _free = null;
        var value = reader.ReadWhole(body, shape);
        _free = reader;
        return value;
    }

    private T ReadPart<T>(Field field, Shape<T> codec) =>
        (_inner ??= new FieldReader(ReadOnlyMemory<byte>.Empty)).ReadWhole(Slice(field), codec);

    private T ReadWhole<T>(ReadOnlyMemory<byte> body, Shape<T> codec)
    {
        Open(body);
        var value = codec.Read(this);
        Close();
        return value;
    }

    private ReadOnlySpan<Field> Fields => _fields.AsSpan(0, _count);

    private void Open(ReadOnlyMemory<byte> body)
    {
        _body = body;
        var span = body.Span;
        var found = _fields;
        var count = 0;
        for (var at = 0; at < span.Length; count++)
        {
            if (count == found.Length)
                Array.Resize(ref found, Math.Max(16, 2 * count));
            var tag = Varint(span, ref at);
            var number = (int)(tag >> 3);
            var kind = (WireKind)(tag & 7);
            if (number == 0)
                throw new InvalidDataException("invalid field number 0");
            switch (kind)
            {
                case WireKind.Varint:
                    found[count] = new Field(number, kind, Varint(span, ref at));
                    break;
                case WireKind.Fixed64:
                    found[count] = new Field(
                        number,
                        kind,
                        BinaryPrimitives.ReadUInt64LittleEndian(Next(span, ref at, 8))
                    );
                    break;
                case WireKind.Fixed32:
                    found[count] = new Field(
                        number,
                        kind,
                        BinaryPrimitives.ReadUInt32LittleEndian(Next(span, ref at, 4))
                    );
                    break;
                case WireKind.Bytes:
                    var length = Varint(span, ref at);
                    if (length > (ulong)(span.Length - at))
                        throw new InvalidDataException("a field is longer than its message");
                    found[count] = new Field(number, kind, (ulong)at << 32 | length);
                    at += (int)length;
                    break;
                default:
                    throw new InvalidDataException($"unsupported wire type {(int)kind}");
            }
        }
        _fields = found;
        _count = count;
    }

    private void Close()
    {
        _body = default;
        _count = Closed;
        if (_fields.Length > MaxRetainedFields)
            _fields = [];
    }

    /// <param name="Value">The number or, for bytes, the offset (high 32 bits) and length (low 32).</param>
    private readonly record struct Field(int Number, WireKind Kind, ulong Value);

    /// <summary>Returns a reader of the same message that stays valid after this one is closed.</summary>
    public FieldReader Copy() => new(_body);

    public ulong UInt(int field) => Optional(field, "uint") ?? 0;

    public uint UInt32(int field) => checked((uint)UInt(field));

    public ulong? Optional(int field) => Optional(field, "uint?");

    public long Int(int field)
    {
        var raw = Optional(field, "int") ?? 0;
        return (long)(raw >> 1) ^ -(long)(raw & 1);
    }

    public bool Flag(int field) => (Optional(field, "flag") ?? 0) != 0;

    public double Real(int field)
    {
        RecordField(field, "real");
        return Last(field, WireKind.Fixed64) is { } found ? BitConverter.UInt64BitsToDouble(found.Value) : 0;
    }

    /// <summary>Reads the raw bits of a fixed-length number, as sent by the programs of CERN's EOS.</summary>
    public ulong Bits(int field) => (Last(field, WireKind.Fixed64) ?? Last(field, WireKind.Fixed32))?.Value ?? 0;

    public string Text(int field)
    {
        RecordField(field, "text");
        return Last(field, WireKind.Bytes) is { } found ? Encoding.UTF8.GetString(Slice(found).Span) : "";
    }

    /// <summary>Reads a string like <see cref="Text"/>, but reuses one instance for long, frequent values.</summary>
    public string SharedText(int field)
    {
        RecordField(field, "text");
        return Last(field, WireKind.Bytes) is { } found ? SharedTexts.Read(Slice(found).Span) : "";
    }

    public ReadOnlyMemory<byte> Bytes(int field)
    {
        RecordField(field, "bytes");
        return Last(field, WireKind.Bytes) is { } found ? Slice(found) : default;
    }

    internal Guid Id(int field) => Bytes(field) is { Length: 16 } id ? new Guid(id.Span, bigEndian: true) : default;

    /// <summary>Reads a nested message. If it is absent, all its fields are read as absent.</summary>
    public T Part<T>(int field, Shape<T> shape)
    {
        RecordField(field, shape);
        return Last(field, WireKind.Bytes) is { } found ? ReadPart(found, shape) : shape.Read(EmptyMessage);
    }

    /// <summary>Reads a nested message, or returns null if it is absent.</summary>
    public T? OptionalPart<T>(int field, Shape<T> shape)
        where T : class
    {
        RecordField(field, shape, "?");
        return Last(field, WireKind.Bytes) is { } found ? ReadPart(found, shape) : null;
    }

    /// <summary>Reads a nested value type, or returns null if it is absent.</summary>
    public T? OptionalValue<T>(int field, Shape<T> shape)
        where T : struct
    {
        RecordField(field, shape, "?");
        return Last(field, WireKind.Bytes) is { } found ? ReadPart(found, shape) : null;
    }

    public ImmutableArray<T> Parts<T>(int field, Shape<T> shape)
    {
        RecordField(field, shape, "*");
        var count = 0;
        foreach (var f in Fields)
            if (f.Number == field && f.Kind == WireKind.Bytes)
                count++;
        if (count == 0)
            return [];
        var values = new T[count];
        var next = 0;
        foreach (var f in Fields)
            if (f.Number == field && f.Kind == WireKind.Bytes)
                values[next++] = ReadPart(f, shape);
        return ImmutableCollectionsMarshal.AsImmutableArray(values);
    }

    public ImmutableArray<ulong> UInts(int field)
    {
        RecordField(field, "uint*");
        if (Last(field, WireKind.Bytes) is not { } found)
            return [];
        var span = Slice(found).Span;
        var count = 0;
        foreach (var b in span)
            count += b < 0x80 ? 1 : 0; // Counts the last byte of each varint.
        var values = new ulong[count];
        var at = 0;
        for (var i = 0; i < count; i++)
            values[i] = Varint(span, ref at);
        return at == span.Length
            ? ImmutableCollectionsMarshal.AsImmutableArray(values)
            : throw new InvalidDataException("the message ends in the middle of a number");
    }

    public ImmutableArray<ReadOnlyMemory<byte>> ByteStrings(int field)
    {
        RecordField(field, "bytes*");
        if (Last(field, WireKind.Bytes) is not { } found)
            return [];
        var body = Slice(found);
        var span = body.Span;
        var count = 0;
        for (var at = 0; at < span.Length; count++)
        {
            var length = Length(span, ref at);
            at += length;
        }
        var values = new ReadOnlyMemory<byte>[count];
        for (int at = 0, i = 0; i < count; i++)
        {
            var length = Length(span, ref at);
            values[i] = body.Slice(at, length);
            at += length;
        }
        return ImmutableCollectionsMarshal.AsImmutableArray(values);
    }

    /// <summary>Returns the prefix written by <see cref="FieldWriter.Kind"/>, and the fields that follow it.</summary>
    public static uint Kind(ReadOnlyMemory<byte> bytes, out ReadOnlyMemory<byte> fields)
    {
        var at = 0;
        var kind = Varint(bytes.Span, ref at);
        fields = bytes[at..];
        return checked((uint)kind);
    }

    private static int Length(ReadOnlySpan<byte> span, ref int at)
    {
        var length = Varint(span, ref at);
        return length <= (ulong)(span.Length - at)
            ? (int)length
            : throw new InvalidDataException("a string is longer than its field");
    }

    private ulong? Optional(int field, string kind)
    {
        RecordField(field, kind);
        return Last(field, WireKind.Varint)?.Value;
    }

    private Field? Last(int field, WireKind kind)
    {
        var fields = Fields;
        for (var i = fields.Length - 1; i >= 0; i--)
        {
            ref readonly var found = ref fields[i];
            if (found.Number == field && found.Kind == kind)
                return found;
        }
        return null;
    }

    private void RecordField(int field, string kind) => _contract?.Fields[field] = kind;

    private void RecordField<T>(int field, Shape<T> codec, string suffix = "")
    {
        _contract?.Fields[field] = codec.Name + suffix;
        _contract?.Parts.Add(codec.Name);
    }

    private ReadOnlyMemory<byte> Slice(Field field) => _body.Slice((int)(field.Value >> 32), (int)(uint)field.Value);

    private static ReadOnlySpan<byte> Next(ReadOnlySpan<byte> span, ref int at, int size)
    {
        if (span.Length - at < size)
            throw new InvalidDataException("the message ends in the middle of a field");
        at += size;
        return span.Slice(at - size, size);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Varint(ReadOnlySpan<byte> span, ref int at) =>
        at < span.Length && span[at] < 0x80 ? span[at++] : LongVarint(span, ref at);

    private static ulong LongVarint(ReadOnlySpan<byte> span, ref int at)
    {
        ulong value = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            if (at == span.Length)
                throw new InvalidDataException("the message ends in the middle of a number");
            var b = span[at++];
            value |= (ulong)(b & 0x7f) << shift;
            if (b < 0x80)
                return value;
        }
        throw new InvalidDataException("a varint is longer than 10 bytes");
    }
}
