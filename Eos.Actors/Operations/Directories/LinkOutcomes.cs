using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>What a listed name stands for, after following it if it is a hard link.</summary>
internal abstract record LinkOutcome
{
    /// <summary>The name exists.</summary>
    /// <param name="Home">The directory that stores the entry.</param>
    public abstract record Present(DirectoryEntry Entry, DirectoryId Home) : LinkOutcome;

    /// <summary>The entry is the link's target under the link's name, or the name is not a hard link.</summary>
    public sealed record Resolved(DirectoryEntry Entry, DirectoryId Home) : Present(Entry, Home);

    /// <summary>The entry is the link itself, because its target is missing or keeps moving.</summary>
    public sealed record Dangling(DirectoryEntry Entry, DirectoryId Home) : Present(Entry, Home);

    /// <summary>The name was removed after it was listed.</summary>
    public sealed record Removed : LinkOutcome;
}

/// <summary>Where a hard link's target is. Without a path, the caller must look the link up again.</summary>
internal abstract record TargetLocation
{
    public sealed record At(EosPath Path) : TargetLocation;

    /// <summary>The target was misplaced and has just moved. It may have replaced its last link.</summary>
    public sealed record Moved : TargetLocation;

    /// <summary>The target, or the path of its directory, was not found.</summary>
    public sealed record Missing : TargetLocation;
}
