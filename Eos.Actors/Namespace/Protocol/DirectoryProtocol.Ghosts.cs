using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

// Ghosts are stale index rows that list replicas of files which the directory does not have.
public static partial class DirectoryProtocol
{
    // Commands.

    /// <summary>
    /// Removes the index rows of these files on a filesystem, unless the replicas are still registered. Root only.
    /// </summary>
    [Message("dir.drop-ghosts")]
    public sealed partial record DropGhosts(
        DirectoryId Directory,
        Call Call,
        [Field(3)] FsId Fs,
        [Field(4)] ImmutableArray<FileId> Files
    ) : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            GhostRules.DropGhosts(directory, this, facts);
    }

    // Events.

    /// <summary>Records the removal of ghost rows. Only the index changes.</summary>
    [Message("dir.e.ghosts-dropped")]
    public sealed partial record GhostsDropped(Stamp Stamp, [Field(2)] FsId Fs, [Field(3)] ImmutableArray<FileId> Files)
        : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory;

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Ghosts = GhostRules.Rows(this) };
    }
}

/// <summary>Lists <see cref="DropGhosts"/> and its event.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GhostWire
{
    public static IEnumerable<Manifest> Manifests => [DropGhosts.Manifest, GhostsDropped.Manifest];
}
