using Eos.Kernel;

namespace Eos.Client;

/// <summary>What a server says of its replica; the problem is null if it serves it.</summary>
public sealed record ReplicaState(FsId Fs, ulong Size, Checksum Checksum, Refusal? Problem)
{
    /// <summary>
    /// The bytes are one stripe of the file: the server has compared their number with what follows from the layout.
    /// </summary>
    public bool IsStripe { get; init; }

    /// <summary>Of bytes in a pack: its path below the filesystem, `@`, and their offset. Else null.</summary>
    public string? Item { get; init; }
}

/// <summary>Reports the file id, size and checksum of a committed upload.</summary>
public sealed record Stored(FileId File, ulong Size, Checksum Checksum);

/// <summary>Bytes from <paramref name="First"/> to <paramref name="Last"/>, both included; null: to the end.</summary>
public readonly record struct ByteRange(long First, long? Last);
