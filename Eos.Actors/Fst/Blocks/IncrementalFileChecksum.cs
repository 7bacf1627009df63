using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Updates a file's checksum from its old value and the replaced ranges alone. Ranges must be passed in order, and gaps
/// beyond the old end are zeros. Only the last range of the old data may change its length, and only by growing;
/// otherwise the whole file must be read.
/// </summary>
internal sealed class IncrementalFileChecksum(ChecksumType type, Checksum before, long size)
{
    private readonly ChecksumJoiner _joiner = new(type);
    private bool _isKnown = ChecksumJoiner.Joins(type) && before.Hex.Length > 0;
    private ulong _sum =
        ChecksumJoiner.Joins(type) && before.Hex.Length > 0
            ? ulong.Parse(before.Hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
            : 0;

    /// <summary>The number of bytes that <see cref="_sum"/> covers.</summary>
    private long _length = size;

    public void Replace(long start, ReadOnlySpan<byte> old, ReadOnlySpan<byte> bytes)
    {
        if (_isKnown)
            Replace(start, old, (ChecksumStream.ComputeNumber(type, bytes), bytes.Length));
    }

    public void Replace(long start, ReadOnlySpan<byte> old, (ulong Sum, int Length) bytes)
    {
        if (!_isKnown)
            return;
        GrowTo(start);
        var oldSum = ChecksumStream.ComputeNumber(type, old);
        if (old.Length == bytes.Length)
            _sum = _joiner.Replace(_sum, oldSum, bytes.Sum, _length - start - old.Length);
        else if (start + old.Length == _length && bytes.Length > old.Length)
            _sum = _joiner.ReplaceEnd(_sum, (oldSum, old.Length), bytes);
        else
            _isKnown = false;
        _length = Math.Max(_length, start + bytes.Length);
    }

    /// <summary>Returns the new checksum, or null if it cannot be computed without reading the whole file.</summary>
    /// <param name="length">The new file size in bytes.</param>
    public Checksum? Finish(long length)
    {
        if (!_isKnown)
            return null;
        GrowTo(length);
        return length == _length ? ChecksumStream.FromNumber(type, _sum) : null;
    }

    private void GrowTo(long length)
    {
        if (length <= _length)
            return;
        _sum = _joiner.JoinZeros(_sum, length - _length);
        _length = length;
    }
}
