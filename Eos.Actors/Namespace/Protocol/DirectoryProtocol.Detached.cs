using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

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
    [Message("dir.drop-detached")]
    public sealed partial record DropDetached(
        DirectoryId Directory,
        Call Call,
        [Field(3)] FileId File,
        [Field(4)] bool Forget
    ) : IDetachedCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            DetachedRules.DropDetached(directory, this, facts);
    }

    /// <summary>Discards pending replica deletions without waiting for their confirmation. Root only.</summary>
    [Message("dir.forget-deletions")]
    public sealed partial record ForgetDeletions(
        DirectoryId Directory,
        Call Call,
        [Field(3)] FsId Fs,
        [Field(4)] ImmutableArray<FileId> Files
    ) : IDetachedCommand
    {
        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            DetachedRules.ForgetDeletions(directory, this, facts);
    }

    // Queries.

    /// <summary>
    /// Looks up a detached file, even in a removed directory. The reply is <see cref="DetachedFound"/>.
    /// </summary>
    [Message("dir.look-detached")]
    public sealed partial record LookDetached(DirectoryId Directory, OpId Op, [Field(3)] FileId File) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => new DetachedFound(Directory, Op, directory.DetachedOf(File));
    }

    // Replies.

    /// <param name="File">The file under its last name, or null if it was not found.</param>
    [Message("dir.detached-found")]
    public sealed partial record DetachedFound(
        DirectoryId Directory,
        OpId Op,
        [Field(3, As = nameof(DetachedFound.FileField))] FileEntry? File
    ) : IReply
    {
        private static void FileField(FieldWriter w, int field, FileEntry? value) =>
            w.Part(field, EntryShapes.Entry, value);

        private static FileEntry? FileField(FieldReader r, int field) =>
            r.OptionalPart(field, EntryShapes.Entry) as FileEntry;
    }

    // Events.

    /// <summary>Records that a detached file and its pending replica deletions were discarded.</summary>
    [Message("dir.e.detached-dropped")]
    public sealed partial record DetachedDropped(Stamp Stamp, [Field(2)] FileId File) : IDoneEvent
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
            DropDetached.Manifest,
            ForgetDeletions.Manifest,
            LookDetached.Manifest,
            DetachedFound.Manifest,
            DetachedDropped.Manifest,
        ];

    public static void WriteState(DirectoryState s, FieldWriter w) => w.Parts(23, PageStore.Page, s.Detached.Pages);

    public static DirectoryState ReadState(DirectoryState s, FieldReader r) =>
        s with
        {
            Detached = EntryPages.FromPages(r.Parts(23, PageStore.Page)),
        };
}
