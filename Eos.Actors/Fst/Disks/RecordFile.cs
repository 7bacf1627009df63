using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Reads a replica's record from disk. For a long record, only the header is loaded, and block checksums are read on
/// demand. The file then stays open, so a replacement does not affect this reader. Not thread-safe.
/// </summary>
/// <remarks>Checksums that are read on demand are not verified: a corrupt one makes its block appear corrupt.</remarks>
internal sealed class RecordFile : IDisposable
{
    /// <summary>The size of one read, in bytes.</summary>
    private const int PageSize = 4096;

    private readonly IVolumeFile? _file;
    private readonly long _length;
    private ReplicaRecord? _whole;
    private byte[]? _page;
    private long _pageStart = -1;

    private RecordFile(ReplicaRecord head, IVolumeFile? file, long length)
    {
        Head = head;
        _file = file;
        _length = length;
        _whole = file is null ? head : null;
    }

    /// <summary>The record header. Its block checksums may not be loaded.</summary>
    public ReplicaRecord Head { get; }

    public ReplicaRecord Whole =>
        _whole ??= ReplicaRecordWire.Read(Read(_file!, 0, _length))
            ?? throw new DiskFault(Errno.InputOutput, $"the record of file {Head.File} is damaged");

    /// <summary>Returns null if the record is missing or corrupt.</summary>
    public static RecordFile? Open(IVolume volume, string path)
    {
        if (!volume.Exists(path))
            return null;
        IVolumeFile? file = null;
        try
        {
            file = volume.Open(path, FileMode.Open, FileAccess.Read);
            var length = file.Length;
            if (ReadHead(file, length) is not { } head || head.Blocks?.Unread?.Bytes >= length)
                return null;
            if (head.Blocks?.Unread is null)
                return new RecordFile(head, null, length);
            var record = new RecordFile(head, file, length);
            file = null;
            return record;
        }
        catch (FileNotFoundException)
        {
            return null; // The record was just renamed.
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Returns the CRC32C of a block that is not a hole, or null if it is beyond the table.</summary>
    public uint? CrcOf(long block)
    {
        var table = Head.Blocks!;
        var index = table.IndexOf(block);
        if (table.Unread is not { } unread)
            return index < table.Crcs.Length ? table.Crcs[(int)index] : null;
        if (index >= unread.Count)
            return null;
        var (page, inPage) = Math.DivRem(index * sizeof(uint), PageSize);
        var start = _length - ReplicaRecordWire.SumBytes - unread.Bytes + (page * PageSize);
        if (start != _pageStart)
            _page = Read(_file!, start, Math.Min(PageSize, _length - start));
        _pageStart = start;
        return BinaryPrimitives.ReadUInt32LittleEndian(_page.AsSpan((int)inPage));
    }

    public void Dispose() => _file?.Dispose();

    private static ReplicaRecord? ReadHead(IVolumeFile file, long length)
    {
        const int lead = ReplicaRecordWire.LeadBytes;
        if (length > PageSize && ReplicaRecordWire.HeaderLength(Read(file, 0, lead)) is { } head)
            return head > 0 && head < length - lead ? ReplicaRecordWire.Read(Read(file, lead, head)) : null;
        return length < Array.MaxLength ? ReplicaRecordWire.Read(Read(file, 0, length)) : null;
    }

    /// <summary>Reads a range, padded with zeros beyond the end of the file.</summary>
    private static byte[] Read(IVolumeFile file, long at, long length)
    {
        var bytes = new byte[length];
        for (int done = 0, read = 1; done < bytes.Length && read > 0; done += read)
            read = DiskFault.Guard(() => file.Read(bytes.AsSpan(done), at + done));
        return bytes;
    }
}
