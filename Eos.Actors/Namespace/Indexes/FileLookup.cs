using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Looks up at most <see cref="Max"/> files by id. The reply is <see cref="FilesFound"/>.</summary>
[Message("dir.lookup-files")]
internal sealed partial record LookupFiles(DirectoryId Directory, OpId Op, [Field(3)] ImmutableArray<FileId> Files)
    : ISleepQuery
{
    public const int Max = 32;

    [Field(4)]
    public bool InSleep { get; init; }

    IQuery ISleepQuery.Waking => this with { InSleep = false };

    IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

    IReply IQuery.Answer(DirectoryState directory) =>
        new FilesFound(
            Directory,
            Op,
            [.. Files.Take(Max).Select(directory.Entries.FileOf).OfType<FileEntry>().Select(WithoutAttributes)]
        );

    private static FileEntry WithoutAttributes(FileEntry entry) =>
        entry with
        {
            File = entry.File with { Attributes = entry.File.Attributes.Clear() },
        };
}

/// <param name="Files">The requested files that are in the directory, without their attributes.</param>
[Message("dir.files-found")]
internal sealed partial record FilesFound(
    DirectoryId Directory,
    OpId Op,
    [Field(3, As = nameof(FilesFound.FilesField))] ImmutableArray<FileEntry> Files
) : IReply
{
    private static void FilesField(FieldWriter w, int field, ImmutableArray<FileEntry> value) =>
        w.Parts<DirectoryEntry>(field, EntryShapes.Entry, value);

    private static ImmutableArray<FileEntry> FilesField(FieldReader r, int field) =>
        [.. r.Parts(field, EntryShapes.Entry).OfType<FileEntry>()];
}
