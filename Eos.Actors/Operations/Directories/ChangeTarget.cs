using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The path at which a change that follows links is tried.</summary>
/// <param name="Links">The number of links already followed.</param>
/// <param name="HardLink">The hard link that has led here, or null if the last link followed was not one.</param>
internal sealed record ChangeTarget(EosPath Path, int Links, EosPath? HardLink)
{
    public bool MustExist => HardLink is not null || ReservedNames.MustExist(Path);
}

/// <summary>A link that a change has found instead of a file, and the link's directory.</summary>
internal readonly record struct FoundLink(DirectoryClient.Place Place, DirectoryProtocol.LinkMet Link);
