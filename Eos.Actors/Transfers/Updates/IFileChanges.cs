using Eos.Fst;

namespace Eos.Transfers;

/// <summary>
/// Collects changes to one file at one data server. The changes are invisible to others until they are committed.
/// Expected failures are disk and peer errors. Not thread-safe.
/// </summary>
internal interface IFileChanges : IAsyncDisposable
{
    /// <summary>The file size in bytes, with the changes applied.</summary>
    long Length { get; }

    /// <summary>Reads the file with the changes applied. Returns 0 only at the end of the file.</summary>
    ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel);

    /// <summary>Writes at the offset. A gap after the end of the file is filled with zeros.</summary>
    ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, long at, CancellationToken cancel);

    /// <summary>Truncates the file or extends it with zeros.</summary>
    ValueTask SetLengthAsync(long length, CancellationToken cancel);

    /// <summary>
    /// Ends the update. Returns the file's new record once all locations have the changes on stable storage, next to
    /// the old data.
    /// </summary>
    /// <param name="appends">See <see cref="ReplicaRecord.Appends"/>.</param>
    Task<ReplicaRecord> CompleteAsync(uint appends, CancellationToken cancel);
}
