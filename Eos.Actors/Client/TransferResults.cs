using Eos.Kernel;

namespace Eos.Client;

/// <summary>The state of a replica as reported by its server. <c>Problem</c> is null if it can be read.</summary>
public sealed record ReplicaState(FsId Fs, ulong Size, Checksum Checksum, Refusal? Problem)
{
    /// <summary>Whether this is a stripe, whose size the server has already checked against the layout.</summary>
    public bool IsStripe { get; init; }

    /// <summary>
    /// <c>PACK@OFFSET</c> for packed data, with the pack's path relative to the filesystem; otherwise null.
    /// </summary>
    public string? Item { get; init; }
}

/// <summary>Reports the file id, size and checksum of a committed upload.</summary>
public sealed record Stored(FileId File, ulong Size, Checksum Checksum)
{
    /// <summary>The modification time, or null if unknown. It is exact at least if there is no checksum.</summary>
    internal Instant? Modified { get; init; }

    /// <inheritdoc/>
    public bool Equals(Stored? other) => (File, Size, Checksum) == (other?.File, other?.Size, other?.Checksum);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(File, Size, Checksum);
}

/// <summary>An inclusive range of byte offsets. A null <paramref name="Last"/> means the end of the file.</summary>
public readonly record struct ByteRange(long First, long? Last);
