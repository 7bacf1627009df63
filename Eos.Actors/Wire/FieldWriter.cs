using System.Buffers.Binary;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Text;

namespace Eos.Wire;

/// <summary>
/// Writes the protobuf wire format. Zero, empty and null values are omitted, except by <see cref="Optional"/>.
/// </summary>
/// <param name="room">The initial buffer size in bytes. A longer message costs a copy.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FieldWriter(int room = 256)
{
    private byte[] _buffer = new byte[room];
    private int _length;

    /// <summary>The bytes written so far, without a copy. The writer must not be used afterwards.</summary>
    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, _length);

    public byte[] ToArray() => _buffer.AsSpan(0, _length).ToArray();

    /// <summary>Resets the writer for reuse. Returns false if its buffer has grown too large to keep.</summary>
    internal bool Clear(int maxCapacity)
    {
        _length = 0;
        return _buffer.Length <= maxCapacity;
    }

    public void UInt(int field, ulong value)
    {
        if (value == 0)
            return;
        Optional(field, value);
    }

    /// <summary>Writes a number unless it is null. Zero is written too, so that it differs from null.</summary>
    public void Optional(int field, ulong? value)
    {
        if (value is not { } known)
            return;
        Tag(field, WireKind.Varint);
        Varint(known);
    }

    /// <summary>Writes a signed number in zigzag encoding, which is short for values near zero.</summary>
    public void Int(int field, long value) => UInt(field, (ulong)(value << 1) ^ (ulong)(value >> 63));

    public void Flag(int field, bool value) => UInt(field, value ? 1u : 0u);

    public void Real(int field, double value)
    {
        if (value == 0)
            return;
        Tag(field, WireKind.Fixed64);
        BinaryPrimitives.WriteDoubleLittleEndian(Reserve(8), value);
    }

    public void Text(int field, string value)
    {
        if (value.Length == 0)
            return;
        Tag(field, WireKind.Bytes);
        var size = Encoding.UTF8.GetByteCount(value);
        Varint((ulong)size);
        Encoding.UTF8.GetBytes(value, Reserve(size));
    }

    public void Bytes(int field, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
            return;
        Tag(field, WireKind.Bytes);
        Varint((ulong)value.Length);
        value.CopyTo(Reserve(value.Length));
    }

    /// <summary>Writes the 16 bytes of an id in big-endian order, as in its text form.</summary>
    public void Id(int field, Guid value)
    {
        Span<byte> bytes = stackalloc byte[16];
        value.TryWriteBytes(bytes, bigEndian: true, out _);
        Bytes(field, bytes);
    }

    /// <summary>Writes a nested message, unless it is null.</summary>
    public void Part<T>(int field, Shape<T> shape, T? value)
        where T : class
    {
        if (value is not null)
            Nested(field, shape, value);
    }

    /// <summary>Writes a value type as a nested message.</summary>
    public void Value<T>(int field, Shape<T> shape, T value)
        where T : struct => Nested(field, shape, value);

    /// <summary>Writes the values in order, as repeated nested messages with the same field number.</summary>
    public void Parts<T>(int field, Shape<T> shape, IEnumerable<T> values)
    {
        foreach (var value in values)
            Nested(field, shape, value);
    }

    /// <summary>Writes the numbers as one packed field.</summary>
    public void UInts(int field, IReadOnlyCollection<ulong> values)
    {
        if (values.Count == 0)
            return;
        Tag(field, WireKind.Bytes);
        Varint((ulong)values.Sum(VarintSize));
        foreach (var value in values)
            Varint(value);
    }

    /// <summary>Writes all byte strings, including empty ones, as one field, each prefixed with its length.</summary>
    public void ByteStrings(int field, ImmutableArray<ReadOnlyMemory<byte>> values)
    {
        if (values.IsEmpty)
            return;
        Tag(field, WireKind.Bytes);
        var size = 0;
        foreach (var value in values)
            size += VarintSize((ulong)value.Length) + value.Length;
        Varint((ulong)size);
        foreach (var value in values)
        {
            Varint((ulong)value.Length);
            value.Span.CopyTo(Reserve(value.Length));
        }
    }

    /// <summary>Writes a type number before all fields, which makes the bytes self-describing.</summary>
    public void Kind(uint kind) => Varint(kind);

    private void Nested<T>(int field, Shape<T> codec, T value)
    {
        Tag(field, WireKind.Bytes);
        Reserve(1); // One byte holds the length of most messages.
        var start = _length;
        codec.Write(value, this);
        var size = _length - start;
        var more = VarintSize((ulong)size) - 1;
        if (more > 0)
        {
            Reserve(more);
            _buffer.AsSpan(start, size).CopyTo(_buffer.AsSpan(start + more));
        }
        _length = start - 1;
        Varint((ulong)size);
        _length += size;
    }

    private void Tag(int field, WireKind kind) => Varint((ulong)field << 3 | (uint)kind);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Varint(ulong value)
    {
        if (value < 0x80 && _length < _buffer.Length)
            _buffer[_length++] = (byte)value;
        else
            LongVarint(value);
    }

    private void LongVarint(ulong value)
    {
        var target = Reserve(VarintSize(value));
        for (var i = 0; i < target.Length - 1; i++, value >>= 7)
            target[i] = (byte)(value | 0x80);
        target[^1] = (byte)value;
    }

    private static int VarintSize(ulong value) =>
        value == 0 ? 1 : (70 - System.Numerics.BitOperations.LeadingZeroCount(value)) / 7;

    private Span<byte> Reserve(int size)
    {
        if (_length + size > _buffer.Length)
            Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, _length + size));
        _length += size;
        return _buffer.AsSpan(_length - size, size);
    }
}

/// <summary>The wire types of the protobuf format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum WireKind
{
    Varint = 0,
    Fixed64 = 1,
    Bytes = 2,
    Fixed32 = 5,
}
