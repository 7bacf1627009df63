using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>A file to copy. <paramref name="Size"/> is null if it is unknown until the file is read.</summary>
/// <param name="Expected">The checksum of a remote source, used to verify the data that is read.</param>
internal sealed record FileCopy(TransferPath From, TransferPath To, long? Size, Checksum? Expected, Instant? Modified)
{
    /// <summary>The mode of a source file in Eos, or null if it is unknown.</summary>
    public uint? Mode { get; init; }

    /// <summary>The file in Eos whose contents an append repeats, or null if the copy is not such an append.</summary>
    public Gateway.GatewayProtocol.Entry? Extends { get; init; }
}

/// <summary>A target directory whose source is not readable by other users.</summary>
/// <param name="Gid">The group of the source, or null if the source is local.</param>
internal sealed record PrivateDirectory(TransferPath To, uint Mode, uint? Gid, bool IsModeInherited);

/// <summary>The work of a <c>cp</c> command: the directories to create, parents first, and the files to copy.</summary>
/// <param name="Skipped">An error for each source entry that cannot be copied.</param>
internal sealed record CopyPlan(
    IReadOnlyList<TransferPath> Directories,
    IReadOnlyList<FileCopy> Files,
    IReadOnlyList<EosException> Skipped
)
{
    /// <summary>The directories that must be created with a restricted mode.</summary>
    public IReadOnlyList<PrivateDirectory> Private { get; init; } = [];

    /// <summary>The named sources that are copied within Eos, each with the path of its copy.</summary>
    public IReadOnlyList<(string From, string To)> WithinEos { get; init; } = [];

    /// <summary>The total size of the files in bytes, or null if any size is unknown.</summary>
    public long? Bytes => Files.Any(f => f.Size is null) ? null : Files.Sum(f => f.Size!.Value);
}
