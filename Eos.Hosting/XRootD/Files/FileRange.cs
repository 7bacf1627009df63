using System.Buffers.Binary;

namespace Eos.Host.XRootD;

/// <summary>A byte range of an open file in a <c>readv</c> or <c>writev</c> request.</summary>
internal readonly record struct FileRange(uint Handle, int Length, long Offset)
{
    public const int HeaderLength = 16;
    public const int MaxRanges = 1024;

    /// <summary>The max length of a range, which is the limit of XRootD's own servers.</summary>
    public const int MaxBytes = 2_097_136;

    public static readonly string InvalidListMessage =
        $"a range list may have at most {MaxRanges} ranges, and offsets and lengths must not be negative";

    /// <summary>Parses a list of ranges. Returns null if the list is invalid.</summary>
    public static FileRange[]? ParseAll(ReadOnlySpan<byte> list)
    {
        if (list.Length % HeaderLength != 0 || list.Length > MaxRanges * HeaderLength)
            return null;
        var ranges = new FileRange[list.Length / HeaderLength];
        for (var i = 0; i < ranges.Length; i++)
        {
            var head = list[(i * HeaderLength)..];
            ranges[i] = new FileRange(
                BinaryPrimitives.ReadUInt32BigEndian(head),
                BinaryPrimitives.ReadInt32BigEndian(head[4..]),
                BinaryPrimitives.ReadInt64BigEndian(head[8..])
            );
            if (ranges[i].Length < 0 || ranges[i].Offset < 0)
                return null;
        }
        return ranges;
    }

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteUInt32BigEndian(into, Handle);
        BinaryPrimitives.WriteInt32BigEndian(into[4..], Length);
        BinaryPrimitives.WriteInt64BigEndian(into[8..], Offset);
    }
}
