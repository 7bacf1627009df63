using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>A run of consecutive reads of one file version. Its read-ahead grows with its length.</summary>
internal sealed class ReadStream(Entry version, long start) : IDisposable
{
    private const int ReadAheadFactor = 2;

    /// <summary>The number of bytes after which a stream requests the rest of the file.</summary>
    private const long LongStreamBytes = 8 << 20;

    /// <summary>The max gap between two reads, in bytes. The kernel skips the pages that it has cached.</summary>
    private const long MaxSkip = 1 << 20;

    private long _position = start;
    private long _bytesRead;

    public Entry Version => version;

    /// <summary>The request that has data left, or null if the next read needs a new one.</summary>
    public RangeDownload? Download { get; set; }

    public bool HasReadWholeFile => _bytesRead == (long)version.Size;

    public bool ContinuesAt(long offset) =>
        offset == _position || (offset - _position is > 0 and <= MaxSkip && offset < Download?.End);

    /// <summary>Returns the offset up to which to request data for a read that ends at the given offset.</summary>
    public long RequestEndFor(long readEnd) =>
        _bytesRead >= LongStreamBytes
            ? (long)version.Size
            : Math.Min((long)version.Size, readEnd + (ReadAheadFactor * _bytesRead));

    /// <summary>Reads as much as <see cref="Download"/> has, and returns the number of bytes.</summary>
    public async Task<int> ReadAsync(long offset, Memory<byte> into)
    {
        var count = (int)Math.Min(into.Length, Download!.End - offset);
        await Download.ReadAsync(offset, into[..count]);
        _position = offset + count;
        _bytesRead += count;
        if (_position == Download.End)
            Dispose();
        return count;
    }

    /// <summary>Ends the download. The stream can continue with another one.</summary>
    public void Dispose()
    {
        Download?.Dispose();
        Download = null;
    }
}
