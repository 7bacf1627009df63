using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A file's contents as a data server reads them, from local or remote copies. Not thread-safe.</summary>
internal interface IFileBytes : IAsyncDisposable
{
    /// <summary>The file's stored metadata.</summary>
    ReplicaRecord Record { get; }

    long Length { get; }

    /// <summary>Whether all data comes from this server's own disk.</summary>
    bool IsLocal { get; }

    /// <summary>Whether each block is verified on read, making the file checksum check unnecessary.</summary>
    bool ChecksBlocks { get; }

    /// <summary>
    /// Reads at least one byte at the offset. Throws <see cref="EosException"/> with EIO if no copy has it.
    /// </summary>
    ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel);

    /// <summary>Announces a range that will be read in order, so that it takes one request to each server.</summary>
    void Expect(ByteSpan range) { }

    /// <summary>Reads ranges that lie within the file.</summary>
    async Task ReadVectorAsync(IReadOnlyList<ReadTarget> ranges, CancellationToken cancel)
    {
        foreach (var range in ranges)
            await FillAsync(range, cancel);
    }

    /// <summary>Reads all of a range that lies within the file.</summary>
    sealed async Task FillAsync(ReadTarget range, CancellationToken cancel)
    {
        for (var done = 0; done < range.Into.Length; )
            done += await ReadAsync(range.Into[done..], range.At + done, cancel);
    }

    /// <summary>Switches to another copy after a file checksum mismatch, or throws the failure.</summary>
    Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel);

    /// <summary>Reports a file checksum mismatch found too late to switch copies.</summary>
    void ReportMismatch(EosException failure);

    EosException Broken(string why);
}
