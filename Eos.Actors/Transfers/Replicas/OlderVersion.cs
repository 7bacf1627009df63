using Eos.Fst;

namespace Eos.Transfers;

/// <summary>Presents the start of a replica as the version that it was before some appends. Not thread-safe.</summary>
internal sealed class OlderVersion(IStoredBytes newer, ReplicaRecord older) : IStoredBytes
{
    public ReplicaRecord Record { get; } = older with { Blocks = newer.Head.Blocks };

    public long Length => (long)Record.Size;

    /// <summary>Returns the replica as the given version if it is known to extend that, or else unchanged.</summary>
    /// <remarks>A stripe does not qualify, because an append rewrites the cells of the last group.</remarks>
    public static IStoredBytes Select(IStoredBytes stored, ReplicaRecord version) =>
        stored.Head.Stripe is null && stored.Head.Extends(version) ? new OlderVersion(stored, version) : stored;

    public int Read(Span<byte> into, long offset) => newer.Read(Within(into, offset), offset);

    public int ReadUnchecked(Span<byte> into, long offset) => newer.ReadUnchecked(Within(into, offset), offset);

    public void ReleaseBuffer() => newer.ReleaseBuffer();

    public void Dispose() => newer.Dispose();

    private Span<byte> Within(Span<byte> into, long offset) => into[..(int)Math.Clamp(Length - offset, 0, into.Length)];
}
