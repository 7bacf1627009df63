using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

// Rows of the index that a directory has left behind: they name replicas of files that it does not have.
public static partial class DirectoryProtocol
{
    // commands

    /// <summary>
    /// Takes away the directory's rows for these files on the filesystem, but for those that it has there. Root only.
    /// </summary>
    public sealed record DropGhosts(DirectoryId Directory, Call Call, FsId Fs, ImmutableArray<FileId> Files)
        : IWholeCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            GhostRules.DropGhosts(directory, this, facts);
    }

    // events

    /// <summary>Changes nothing but the index.</summary>
    public sealed record GhostsDropped(Stamp Stamp, FsId Fs, ImmutableArray<FileId> Files) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory;

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Ghosts = GhostRules.Rows(this) };
    }
}

/// <summary>The bytes of <see cref="DropGhosts"/>.</summary>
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
