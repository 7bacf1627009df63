using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.DirectoryWire;

namespace Eos.Namespace;

/// <summary>Defines a directory's commands and queries for S3 keys. A name is the last component of a key.</summary>
internal static class KeyCommands
{
    /// <param name="Marker">The file id of a new delete marker, or of the copy to preserve.</param>
    public sealed record AlterKey(DirectoryId Directory, Call Call, string Name, KeyChange Change, FileId Marker)
        : IFileCommand
    {
        /// <summary>Where a replaced file goes in an unversioned bucket, or null if it is deleted.</summary>
        public Displacement? Displaces { get; init; }

        /// <summary>The target of the hard link that a copy replaces, or null if there is none.</summary>
        public FileRecord? Shared { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            [Name, ObjectNames.EscapedFile + Name, HiddenNames.VersionsOf(Name), Change.Source];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => KeyRules.Alter(directory, this, facts);
    }

    /// <summary>
    /// Creates a sub-directory, escaping the name of a conflicting file. The reply is <see cref="ChildMade"/>.
    /// </summary>
    /// <param name="Note">The value of <see cref="ObjectAttributes.Folder"/>.</param>
    public sealed record MakeFolder(DirectoryId Directory, Call Call, string Name, DirectoryId Child, string Note)
        : INamedCommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name, ObjectNames.EscapedFile + Name];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => KeyRules.MakeFolder(directory, this, facts);
    }

    /// <summary>Looks up one version of a key. The reply is <see cref="Found"/>.</summary>
    /// <param name="Version">The version id, or empty for the latest version.</param>
    public sealed record LookupKey(DirectoryId Directory, OpId Op, string Name, string Version) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [Name];

        IReply IQuery.Answer(DirectoryState directory) =>
            new Found(
                Directory,
                Op,
                directory.Self!,
                directory.Counts,
                new StoredKey(directory, Name).Find(Version),
                null
            );
    }

    /// <summary>Lists a range of keys. The reply is <see cref="KeyPage"/>.</summary>
    public sealed record ReadKeys(DirectoryId Directory, OpId Op, KeyRange Range) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => directory.Prepared.Keys;

        IReply IQuery.Answer(DirectoryState directory) => KeyOrder.ReadPage(directory, this);
    }

    /// <summary>A page of keys. The key of a sub-directory is its name followed by a slash.</summary>
    public sealed record KeyPage(
        DirectoryId Directory,
        OpId Op,
        DirectoryRecord Self,
        ImmutableArray<KeyRow> Rows,
        bool More
    ) : IReply;

    public static IEnumerable<Manifest> Manifests =>
        [
            Command<AlterKey>(
                "dir.alter-key",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Part(4, KeyWire.Change, m.Change);
                    w.UInt(5, m.Marker.Value);
                    w.Part(6, HandoverWire.Displaced, m.Displaces);
                    w.Part(7, RecordShapes.File, m.Shared);
                },
                r => new AlterKey(To(r), CallOf(r), r.Text(3), r.Part(4, KeyWire.Change), new FileId(r.UInt(5)))
                {
                    Displaces = r.OptionalPart(6, HandoverWire.Displaced),
                    Shared = r.OptionalPart(7, RecordShapes.File),
                }
            ),
            Command<MakeFolder>(
                "dir.make-folder",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.UInt(4, m.Child.Value);
                    w.Text(5, m.Note);
                },
                r => new MakeFolder(To(r), CallOf(r), r.Text(3), new DirectoryId(r.UInt(4)), r.Text(5))
            ),
            Query<LookupKey>(
                "dir.lookup-key",
                (m, w) =>
                {
                    w.Text(3, m.Name);
                    w.Text(4, m.Version);
                },
                r => new LookupKey(To(r), OpOf(r), r.Text(3), r.Text(4))
            ),
            Query<ReadKeys>(
                "dir.read-keys",
                (m, w) => w.Part(3, KeyWire.Range, m.Range),
                r => new ReadKeys(To(r), OpOf(r), r.Part(3, KeyWire.Range))
            ),
            Reply<KeyPage>(
                "dir.key-page",
                (m, w) =>
                {
                    w.Part(3, RecordShapes.Directory, m.Self);
                    w.Parts(4, KeyWire.Row, m.Rows);
                    w.Flag(5, m.More);
                },
                r => new KeyPage(To(r), OpOf(r), r.Part(3, RecordShapes.Directory), r.Parts(4, KeyWire.Row), r.Flag(5))
            ),
        ];
}
