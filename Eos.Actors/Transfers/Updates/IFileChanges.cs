using Eos.Fst;

namespace Eos.Transfers;

/// <summary>
/// Changes to one file that are gathered at one data server. Nobody else sees them until they are committed. Failures
/// that may happen are those of disks and peers. Not thread-safe.
/// </summary>
internal interface IFileChanges : IAsyncDisposable
{
    /// <summary>Bytes that the file will have.</summary>
    long Length { get; }

    /// <summary>Reads what the file will be; 0 only at its end.</summary>
    ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel);

    /// <summary>Writes at the offset. What is skipped behind the end is zero.</summary>
    ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long at, CancellationToken cancel);

    /// <summary>Cuts the file, or lets it grow by bytes that are zero.</summary>
    ValueTask SetLengthAsync(long length, CancellationToken cancel);

    /// <summary>
    /// There are no more changes. Returns what the file will be, when all places have them on stable storage beside the
    /// older bytes.
    /// </summary>
    Task<ReplicaRecord> CompleteAsync(CancellationToken cancel);
}
