using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryStore;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

// Detached files: removed, in no directory any more (EOS: container 0), and kept by the one that they were removed from
// until every filesystem has said that its bytes are gone (Fst.FstProtocol.ReplicaDropped). They count nowhere and have
// no name that anybody could ask for; they are found by their numbers. A directory that was removed itself answers for
// them too.
public static partial class DirectoryProtocol
{
    /// <summary>
    /// About files that were removed: judged in every phase of a directory's life, once it has begun.
    /// </summary>
    public interface IDetachedCommand : IWholeCommand;

    // commands

    /// <summary>
    /// Orders the deletion of a detached file's replicas again. ENOENT: there is no such file, or no longer.
    /// </summary>
    /// <param name="Forget">The record goes at once, whatever becomes of the replicas. Root only.</param>
    public sealed record DropDetached(DirectoryId Directory, Call Call, FileId File, bool Forget) : IDetachedCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            DetachedRules.DropDetached(directory, this, facts);
    }

    /// <summary>These replicas wait for their deletion no longer, whatever becomes of them. Root only.</summary>
    public sealed record ForgetDeletions(DirectoryId Directory, Call Call, FsId Fs, ImmutableArray<FileId> Files)
        : IDetachedCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            DetachedRules.ForgetDeletions(directory, this, facts);
    }

    // queries

    /// <summary>Answered <see cref="DetachedFound"/>, by directories that are gone too.</summary>
    public sealed record LookDetached(DirectoryId Directory, OpId Op, FileId File) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => new DetachedFound(Directory, Op, directory.DetachedOf(File));
    }

    // replies

    /// <param name="File">With the name that it had; null: there is none.</param>
    public sealed record DetachedFound(DirectoryId Directory, OpId Op, FileEntry? File) : IReply;

    // events

    /// <summary>A detached file and the orders to delete its replicas are forgotten.</summary>
    public sealed record DetachedDropped(Stamp Stamp, FileId File) : IDoneEvent
    {
        DirectoryState IEvent.ApplyTo(DirectoryState directory) => directory.WithDetachedDropped(File);

        Touched IEvent.TouchedIn(DirectoryState before) => new() { Detached = [File] };
    }
}

/// <summary>The bytes of what is said about files that were removed, and of what happened.</summary>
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

    /// <summary>A snapshot's part.</summary>
    public static void WriteState(DirectoryState s, FieldWriter w) => w.Parts(23, PageStore.Page, s.Detached.Pages);

    public static DirectoryState ReadState(DirectoryState s, FieldReader r) =>
        s with
        {
            Detached = EntryPages.FromPages(r.Parts(23, PageStore.Page)),
        };
}
