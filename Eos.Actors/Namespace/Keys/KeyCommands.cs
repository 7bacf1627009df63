using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Defines a directory's commands and queries for S3 keys. A name is the last component of a key.</summary>
internal static partial class KeyCommands
{
    /// <param name="Marker">The file id of a new delete marker, or of the copy to preserve.</param>
    [Message("dir.alter-key")]
    public sealed partial record AlterKey(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] KeyChange Change,
        [Field(5)] FileId Marker
    ) : IFileCommand
    {
        /// <summary>Where a replaced file goes in an unversioned bucket, or null if it is deleted.</summary>
        [Field(6)]
        public Displacement? Displaces { get; init; }

        /// <summary>The target of the hard link that a copy replaces, or null if there is none.</summary>
        [Field(7)]
        public FileRecord? Shared { get; init; }

        /// <summary>Whether the caller acts as the bucket's owner, who may overwrite whatever she may delete.</summary>
        [Field(8)]
        public bool IsByBucketOwner { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            [Name, ObjectNames.EscapedFile + Name, HiddenNames.VersionsOf(Name), Change.Source];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            UploadRules.Alter(directory, this, facts) ?? KeyRules.Alter(directory, this, facts);
    }

    /// <summary>
    /// Creates a sub-directory, escaping the name of a conflicting file. The reply is <see cref="ChildMade"/>.
    /// </summary>
    /// <param name="Note">The value of <see cref="ObjectAttributes.Folder"/>.</param>
    [Message("dir.make-folder")]
    public sealed partial record MakeFolder(
        DirectoryId Directory,
        Call Call,
        string Name,
        [Field(4)] DirectoryId Child,
        [Field(5)] string Note
    ) : INamedCommand
    {
        /// <inheritdoc cref="ChildAdded.IsAwaited"/>
        [Field(6)]
        public bool IsAwaited { get; init; }

        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) => [Name, ObjectNames.EscapedFile + Name];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForNewEntries;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => KeyRules.MakeFolder(directory, this, facts);
    }

    /// <summary>
    /// Unlinks the current files of keys, either all or none, and removes the entries of sealed subfolders. The reply
    /// is <see cref="Done"/>, also for keys that do not exist.
    /// </summary>
    /// <param name="Origin">If set, seals the directory if it becomes empty and still matches this.</param>
    [Message("dir.remove-entries")]
    public sealed partial record RemoveEntries(
        DirectoryId Directory,
        Call Call,
        [Field(3, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Keys,
        [Field(4)] ImmutableArray<SealedFolder> Folders,
        [Field(5)] FolderOrigin? Origin
    ) : ICommand
    {
        IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
            [.. Keys, .. Keys.Select(key => ObjectNames.EscapedFile + key), .. Folders.Select(folder => folder.Name)];

        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
            KeyRemovalRules.Remove(directory, this, facts);
    }

    /// <param name="Removal">The operation that has sealed the folder.</param>
    [Wire("sealed-folder")]
    public sealed partial record SealedFolder(
        [Field(1)] string Name,
        [Field(2)] DirectoryId Id,
        [Field(3)] OpId Removal
    );

    /// <summary>An S3 folder's parent with its mode, and the folder's attributes at its creation.</summary>
    [Wire("folder-origin")]
    public sealed partial record FolderOrigin(
        [Field(1)] DirectoryId Parent,
        [Field(2)] uint Mode,
        [Field(3)] ImmutableSortedDictionary<string, string> Attributes
    );

    /// <summary>Looks up one version of a key. The reply is <see cref="Found"/>.</summary>
    /// <param name="Version">The version id, or empty for the latest version.</param>
    [Message("dir.lookup-key")]
    public sealed partial record LookupKey(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] string Name,
        [Field(4)] string Version
    ) : IQuery
    {
        /// <summary>An operation that may already have been applied.</summary>
        [Field(5)]
        public OpId? Earlier { get; init; }

        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [Name];

        IReply IQuery.Answer(DirectoryState directory) =>
            new Found(
                Directory,
                Op,
                directory.Self!,
                directory.Counts,
                new StoredKey(directory, Name).Find(Version),
                Earlier is { } op ? directory.Seen.AnswerTo(op) as Done : null
            );
    }

    /// <summary>Lists a range of keys. The reply is <see cref="KeyPage"/>.</summary>
    [Message("dir.read-keys")]
    public sealed partial record ReadKeys(DirectoryId Directory, OpId Op, [Field(3)] KeyRange Range) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => directory.Prepared.Keys;

        IReply IQuery.Answer(DirectoryState directory) => KeyOrder.ReadPage(directory, this);
    }

    /// <summary>A page of keys. The key of a sub-directory is its name followed by a slash.</summary>
    [Message("dir.key-page")]
    public sealed partial record KeyPage(
        DirectoryId Directory,
        OpId Op,
        [Field(3)] DirectoryRecord Self,
        [Field(4)] ImmutableArray<KeyRow> Rows,
        [Field(5)] bool More
    ) : IReply;
}
