using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>One file to copy. <paramref name="Size"/> null: not known before it is read.</summary>
/// <param name="Expected">The checksum of a remote source, to compare what was read with.</param>
internal sealed record FileCopy(Place From, Place To, long? Size, Checksum? Expected, Instant? Modified)
{
    /// <summary>The mode of a source in Eos; null: it is not known.</summary>
    public uint? Mode { get; init; }
}

/// <summary>The copy of a directory that others cannot read.</summary>
/// <param name="Gid">The group of the source; null: the source is local.</param>
internal sealed record PrivateDirectory(Place To, uint Mode, uint? Gid);

/// <summary>All that a `cp` has to do: first the directories, parents before children, then the files.</summary>
/// <param name="Skipped">What can't be copied, and why.</param>
internal sealed record CopyPlan(
    IReadOnlyList<Place> Directories,
    IReadOnlyList<FileCopy> Files,
    IReadOnlyList<EosException> Skipped
)
{
    /// <summary>Those of the directories that need a mode of their own.</summary>
    public IReadOnlyList<PrivateDirectory> Private { get; init; } = [];

    /// <summary>Bytes in all; null when one size is not known.</summary>
    public long? Bytes => Files.Any(f => f.Size is null) ? null : Files.Sum(f => f.Size!.Value);
}
