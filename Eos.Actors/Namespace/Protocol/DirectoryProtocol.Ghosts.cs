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
    public sealed record DropGhosts(DirectoryId Directory, Call Call, FsId Fs, ImmutableArray<FileId> Files)
        : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            GhostRules.DropGhosts(directory, this, facts);
    }

    // Events.

    /// <summary>Records the removal of ghost rows. Only the index changes.</summary>
    public sealed record GhostsDropped(Stamp Stamp, FsId Fs, ImmutableArray<FileId> Files) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory;

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Ghosts = GhostRules.Rows(this) };
    }
}

/// <summary>Serializes <see cref="DropGhosts"/> and its event.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GhostWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            DirectoryWire.Command<DropGhosts>(
                "dir.drop-ghosts",
                (m, w) =>
                {
                    w.UInt(3, m.Fs.Value);
                    w.Files(4, m.Files);
                },
                r => new DropGhosts(DirectoryWire.To(r), DirectoryWire.CallOf(r), new FsId(r.UInt32(3)), r.Files(4))
            ),
            DirectoryStore.Event<GhostsDropped>(
                "dir.e.ghosts-dropped",
                (m, w) =>
                {
                    w.UInt(2, m.Fs.Value);
                    w.Files(3, m.Files);
                },
                r => new GhostsDropped(DirectoryStore.At(r), new FsId(r.UInt32(2)), r.Files(3))
            ),
        ];
}
