using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

// A detached file is removed (container 0 in EOS), but its last directory keeps the record until every filesystem has
// confirmed the deletion (Fst.FstProtocol.ReplicaDropped). It counts toward no totals and can be found only by id. The
// directory serves these records even after its own removal.
public static partial class DirectoryProtocol
{
    /// <summary>A command about removed files. It is accepted in every state of an initialized directory.</summary>
    public interface IDetachedCommand : IWholeCommand;

    // Commands.

    /// <summary>Resends the deletion orders for a detached file. Fails with ENOENT if there is none.</summary>
    /// <param name="Forget">Whether to drop the record without waiting for the deletions. Root only.</param>
    public sealed record DropDetached(DirectoryId Directory, Call Call, FileId File, bool Forget) : IDetachedCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            DetachedRules.DropDetached(directory, this, facts);
    }

    /// <summary>Discards pending replica deletions without waiting for their confirmation. Root only.</summary>
    public sealed record ForgetDeletions(DirectoryId Directory, Call Call, FsId Fs, ImmutableArray<FileId> Files)
        : IDetachedCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            DetachedRules.ForgetDeletions(directory, this, facts);
    }

    // Queries.

    /// <summary>
    /// Looks up a detached file, even in a removed directory. The reply is <see cref="DetachedFound"/>.
    /// </summary>
    public sealed record LookDetached(DirectoryId Directory, OpId Op, FileId File) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => new DetachedFound(Directory, Op, directory.DetachedOf(File));
    }

    // Replies.

    /// <param name="File">The file under its last name, or null if it was not found.</param>
    public sealed record DetachedFound(DirectoryId Directory, OpId Op, FileEntry? File) : IReply;

    // Events.

    /// <summary>Records that a detached file and its pending replica deletions were discarded.</summary>
    public sealed record DetachedDropped(Stamp Stamp, FileId File) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithDetachedDropped(File);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Detached = [File] };
    }
}

/// <summary>Serializes the messages, events and state for detached files.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DetachedWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            Command<DropDetached>(
                "dir.drop-detached",
                (m, w) =>
                {
                    w.UInt(3, m.File.Value);
                    w.Flag(4, m.Forget);
                },
                r => new DropDetached(To(r), CallOf(r), new FileId(r.UInt(3)), r.Flag(4))
            ),
            Command<ForgetDeletions>(
                "dir.forget-deletions",
                (m, w) =>
                {
                    w.UInt(3, m.Fs.Value);
                    w.Files(4, m.Files);
                },
                r => new ForgetDeletions(To(r), CallOf(r), new FsId(r.UInt32(3)), r.Files(4))
            ),
            Query<LookDetached>(
                "dir.look-detached",
                (m, w) => w.UInt(3, m.File.Value),
                r => new LookDetached(To(r), OpOf(r), new FileId(r.UInt(3)))
            ),
            Reply<DetachedFound>(
                "dir.detached-found",
                (m, w) => w.Part(3, EntryShapes.Entry, m.File),
                r => new DetachedFound(To(r), OpOf(r), r.OptionalPart(3, EntryShapes.Entry) as FileEntry)
            ),
            Event<DetachedDropped>(
                "dir.e.detached-dropped",
                (m, w) => w.UInt(2, m.File.Value),
                r => new DetachedDropped(At(r), new FileId(r.UInt(2)))
            ),
        ];

    public static void WriteState(DirectoryState s, FieldWriter w) => w.Parts(23, PageStore.Page, s.Detached.Pages);

    public static DirectoryState ReadState(DirectoryState s, FieldReader r) =>
        s with
        {
            Detached = EntryPages.FromPages(r.Parts(23, PageStore.Page)),
        };
}
