using System.Buffers;

namespace Eos.Fst;

internal static class VolumeFileExtensions
{
    /// <summary>Reads a range, padded with zeros beyond the end of the file.</summary>
    public static byte[] ReadPadded(this IVolumeFile file, long at, long length)
    {
        var bytes = new byte[length];
        for (int done = 0, read = 1; done < bytes.Length && read > 0; done += read)
            read = DiskFault.Guard(() => file.Read(bytes.AsSpan(done), at + done));
        return bytes;
    }

    /// <summary>Copies a range to another file, or as much of it as the source has.</summary>
    public static void CopyTo(this IVolumeFile from, long start, long length, IVolumeFile to, long at)
    {
        using var owner = MemoryPool<byte>.Shared.Rent(BlockTable.UsualBlockSize);
        var buffer = owner.Memory.Span;
        for (var done = 0L; done < length; )
        {
            var read = from.Read(buffer[..(int)Math.Min(buffer.Length, length - done)], start + done);
            if (read == 0)
                return;
            to.Write(buffer[..read], at + done);
            done += read;
        }
    }
}
