using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// A data server's client for other data servers, authorized by the capability that it received. All failures throw
/// <see cref="PeerFault"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeers : IDisposable
{
    /// <summary>The idle timeout after which another server is considered dead.</summary>
    TimeSpan Patience { get; }

    /// <summary>Sends data to a location. Completes when it is durable there.</summary>
    /// <param name="size">The total size, or null if unknown.</param>
    /// <param name="write">Writes the data. Called once the location is ready.</param>
    Task<PeerReplica> StoreAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    );

    /// <summary>Sends an upload's outcome to a location that holds its data.</summary>
    Task SettleAsync(ChainGrant to, Settlement settlement, CancellationToken cancel);

    /// <summary>Reads a location's replica from an offset to the end.</summary>
    Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, CancellationToken cancel);

    /// <summary>Reads a range of a location's replica. Damage after the range has no effect.</summary>
    internal Task<IPeerBytes> ReadPartAsync(ChainGrant from, ByteSpan part, CancellationToken cancel) =>
        ReadAsync(from, part.First, cancel);

    /// <summary>Opens a location's replica or stripe for its metadata. The result must not be read.</summary>
    internal Task<IPeerBytes> StatAsync(ChainGrant at, CancellationToken cancel) =>
        ReadPartAsync(at, new ByteSpan(0, 1), cancel);

    /// <summary>Keeps a location's stripe open for reads with this pin, until the result is disposed.</summary>
    /// <returns>Null if the protocol does not support pins.</returns>
    internal Task<IDisposable?> PinAsync(ChainGrant at, CancellationToken cancel) =>
        Task.FromResult<IDisposable?>(null);

    /// <inheritdoc cref="VersionSearch.DescribeAsync"/>
    internal Task<ReplicaRecord?> DescribeAsync(ChainGrant at, CancellationToken cancel) =>
        Task.FromResult<ReplicaRecord?>(null);

    /// <summary>Returns the index of a location's stripe, if known, without reading its data.</summary>
    Task<int> FindStripeAsync(ChainGrant at, CancellationToken cancel);
}

/// <summary>A sequential stream of bytes from another data server.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerBytes : IDisposable
{
    /// <summary>The file's modification time on that server.</summary>
    Instant Modified { get; }

    /// <summary>The stripe index, or null if the bytes are the file itself.</summary>
    int? Stripe { get; }

    /// <summary>The blocks that the server reports as holes. They arrive as zeros.</summary>
    internal BlockHoles Holes => BlockHoles.None;

    /// <summary>Returns 0 at the end. Throws <see cref="PeerFault"/> if the server disconnects or times out.</summary>
    ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel);
}

/// <summary>The size and checksum that another data server reports having stored.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerReplica(ulong Size, Checksum? Checksum)
{
    /// <inheritdoc cref="HeadCommit.Lost"/>
    internal ImmutableArray<FsId> Lost { get; init; } = [];

    /// <summary>The modification time, if the location is in this process.</summary>
    internal Instant? Modified { get; init; }
}

/// <summary>A failure of a filesystem on another node, with its fsid, errno and message.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerFault(FsId fs, Errno why, string text, Exception? inner = null) : IOException(text, inner)
{
    public FsId Fs { get; } = fs;

    public Errno Why { get; } = why;

    internal ErrorReason Reason { get; init; }
}
