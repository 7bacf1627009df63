using System.Buffers.Binary;
using System.ComponentModel;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Eos.Kernel;

/// <summary>Computes CRC-32C. With hardware support, it takes one instruction per 8 bytes, or two per 64.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Castagnoli
{
    /// <summary>The initial CRC value. The checksum is the complement of the final value.</summary>
    public const uint Start = uint.MaxValue;

    /// <summary>The number of 64-bit words in each of three interleaved lanes, which total almost 4 KiB.</summary>
    private const int LaneLength = 170;

    /// <summary>A table that advances a CRC over one lane of zeros, indexed by byte position and value.</summary>
    private static readonly uint[] LaneShiftTable = CreateTable();

    public static uint Update(uint crc, ReadOnlySpan<byte> bytes) =>
        bytes.Length >= CrcFolding.Stride && CrcFolding.IsFast
            ? UpdateByFolding(crc, bytes)
            : UpdateByUInt64(crc, bytes);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static uint UpdateByUInt64(uint crc, ReadOnlySpan<byte> bytes)
    {
        var values = MemoryMarshal.Cast<byte, ulong>(bytes);
        var rest = bytes[(values.Length * sizeof(ulong))..];

        // The instruction has a latency of three cycles but is pipelined, so three independent CRCs cost as much as
        // one.
        for (; values.Length >= 3 * LaneLength; values = values[(3 * LaneLength)..])
        {
            ref var start = ref MemoryMarshal.GetReference(values);
            var second = 0u;
            var third = 0u;
            for (nint i = 0; i < LaneLength; i++)
            {
                crc = Add(crc, Unsafe.Add(ref start, i));
                second = Add(second, Unsafe.Add(ref start, LaneLength + i));
                third = Add(third, Unsafe.Add(ref start, (2 * LaneLength) + i));
            }
            crc = SkipLane(SkipLane(crc) ^ second) ^ third;
        }
        foreach (var value in values)
            crc = Add(crc, value);
        foreach (var x in rest)
            crc = BitOperations.Crc32C(crc, x);
        return crc;
    }

    public static uint Compute(ReadOnlySpan<byte> bytes) => ~Update(Start, bytes);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static uint UpdateByFolding(uint crc, ReadOnlySpan<byte> bytes)
    {
        var length = bytes.Length - (bytes.Length % CrcFolding.Stride);
        var folded = CrcFolding.Fold(crc, bytes[..length]);
        crc = UpdateByUInt64(0, MemoryMarshal.AsBytes(new ReadOnlySpan<Vector512<ulong>>(in folded)));
        return length == bytes.Length ? crc : UpdateByUInt64(crc, bytes[length..]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Add(uint crc, ulong value) =>
        BitOperations.Crc32C(crc, BitConverter.IsLittleEndian ? value : BinaryPrimitives.ReverseEndianness(value));

    private static uint SkipLane(uint crc) =>
        LaneShiftTable[(byte)crc]
        ^ LaneShiftTable[256 + (byte)(crc >> 8)]
        ^ LaneShiftTable[512 + (byte)(crc >> 16)]
        ^ LaneShiftTable[768 + (crc >> 24)];

    private static uint[] CreateTable()
    {
        var table = new uint[4 * 256];
        for (var i = 0; i < table.Length; i++)
        {
            var crc = (uint)(i % 256) << (8 * (i / 256));
            for (var value = 0; value < LaneLength; value++)
                crc = Add(crc, 0);
            table[i] = crc;
        }
        return table;
    }
}
