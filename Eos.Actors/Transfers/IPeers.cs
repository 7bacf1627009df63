using System.ComponentModel;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The data servers of other nodes, as a data server uses them: with the capability that it was given itself. All
/// failures are <see cref="PeerFault"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeers : IDisposable
{
    /// <summary>A server that neither takes nor gives anything for so long counts as dead.</summary>
    TimeSpan Patience { get; }

    /// <summary>
    /// Sends bytes to the place of that number in the chain; returns when it has them, and all after it, on stable
    /// storage.
    /// </summary>
    /// <param name="size">How many there will be; null: nobody knows yet.</param>
    /// <param name="write">Writes them; called when the place, and all after it, take bytes.</param>
    Task<PeerReplica> StoreAsync(
        ChainGrant to,
        ulong? size,
        Func<Stream, CancellationToken, Task> write,
        Instant modified,
        CancellationToken cancel
    );

    /// <summary>The same for all bytes of a small upload, which may travel together with those of others.</summary>
    internal Task<PeerReplica> StoreSmallAsync(
        ChainGrant to,
        ReadOnlyMemory<byte> bytes,
        Instant modified,
        CancellationToken cancel
    ) => StoreAsync(to, (ulong)bytes.Length, (stream, end) => stream.WriteAsync(bytes, end).AsTask(), modified, cancel);

    /// <summary>Says what has become of the upload whose bytes that place holds.</summary>
    Task SettleAsync(ChainGrant to, Settlement settlement, CancellationToken cancel);

    /// <summary>The bytes of that place's replica from an offset to the end.</summary>
    Task<IPeerBytes> ReadAsync(ChainGrant from, long offset, CancellationToken cancel);

    /// <summary>A part of that place's replica. Damage behind the part does not disturb it.</summary>
    internal Task<IPeerBytes> ReadPartAsync(ChainGrant from, ByteSpan part, CancellationToken cancel) =>
        ReadAsync(from, part.First, cancel);

    /// <summary>Has the place keep its stripe open for reads with this pin, until the result is disposed.</summary>
    /// <returns>Null: the protocol has no pins.</returns>
    internal Task<IDisposable?> PinAsync(ChainGrant at, CancellationToken cancel) =>
        Task.FromResult<IDisposable?>(null);

    /// <summary>Which stripe that place has, if its disk knows it; no byte of it is read.</summary>
    Task<int> FindStripeAsync(ChainGrant at, CancellationToken cancel);
}

/// <summary>Bytes that come from another data server, in order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerBytes : IDisposable
{
    /// <summary>The modification time that the server has of the file.</summary>
    Instant Modified { get; }

    /// <summary>Which stripe of the file they are; null: they are the file's own.</summary>
    int? Stripe { get; }

    /// <summary>Blocks that the server knows to be holes. They arrive as zeros.</summary>
    internal BlockHoles Holes => BlockHoles.None;

    /// <summary>0 at the end. <see cref="PeerFault"/>: the server is gone, or silent for too long.</summary>
    ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel);
}

/// <summary>What another data server says that it has stored.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeerReplica(ulong Size, Checksum? Checksum);

/// <summary>A filesystem of another node could not do its part: which one, the errno and a text for people.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerFault(FsId fs, Errno why, string text, Exception? inner = null) : IOException(text, inner)
{
    public FsId Fs { get; } = fs;

    public Errno Why { get; } = why;
}
