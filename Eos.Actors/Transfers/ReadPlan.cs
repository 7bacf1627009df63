namespace Eos.Transfers;

/// <summary>
/// Decides how much of a file to request from other servers: the range that the client reads, and more only after
/// ranges have followed each other. A response that is not read to its end costs disk reads and a connection.
/// </summary>
internal sealed class ReadPlan
{
    private const int ReadAheadFactor = 4;

    private ByteSpan _range;

    /// <summary>The number of bytes that were read in order before the current range.</summary>
    private long _sequentialBytes;

    /// <inheritdoc cref="IFileBytes.Expect"/>
    public void Expect(ByteSpan range)
    {
        var continues = range.First > _range.First && range.First <= _range.End;
        _sequentialBytes = continues ? _sequentialBytes + range.First - _range.First : 0;
        _range = range;
    }

    /// <summary>Records a read, and returns the offset up to which data is worth requesting.</summary>
    public long EndFor(long at, int count, long fileLength)
    {
        if (at < _range.First || at + count > _range.End)
            Expect(new ByteSpan(at, count));
        return Math.Min(fileLength, _range.End + (ReadAheadFactor * _sequentialBytes));
    }
}
