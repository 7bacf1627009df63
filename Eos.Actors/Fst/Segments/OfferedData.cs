using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Reads a draft's data on this disk for the transfer that commits it. Not thread-safe.</summary>
/// <param name="start">The offset in the file at which the data begins.</param>
/// <param name="release">Called once the data is closed.</param>
internal sealed class OfferedData(IVolumeFile data, long start, Action release) : IDisposable
{
    /// <summary>The error for data that is lost or damaged. The next attempt reads the draft itself.</summary>
    public static DiskFault Unusable(Exception? cause = null) =>
        new(Errno.Busy, "the data that was collected for the commit is missing or damaged", cause);

    /// <summary>Fills the buffer from an offset of the file, and verifies its CRC32C.</summary>
    public void Read(Span<byte> into, long at, uint crc)
    {
        var done = 0;
        try
        {
            while (at >= start && done < into.Length && data.Read(into[done..], at - start + done) is > 0 and var read)
                done += read;
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            throw Unusable(failure);
        }

        if (done < into.Length || Castagnoli.Compute(into) != crc)
            throw Unusable();
    }

    public void Dispose()
    {
        data.Dispose();
        release();
    }
}
