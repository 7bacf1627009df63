using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Looks up at most <see cref="Max"/> files by id. The reply is <see cref="FilesFound"/>.</summary>
internal sealed record LookupFiles(DirectoryId Directory, OpId Op, ImmutableArray<FileId> Files) : ISleepQuery
{
    public const int Max = 32;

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
internal sealed record FilesFound(DirectoryId Directory, OpId Op, ImmutableArray<FileEntry> Files) : IReply;

/// <summary>Serializes <see cref="LookupFiles"/> and its reply.</summary>
internal static class FileLookupWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            DirectoryWire.Query<LookupFiles>(
                "dir.lookup-files",
                (m, w) =>
                {
                    w.Files(3, m.Files);
                    w.Flag(4, m.InSleep);
                },
                r => new LookupFiles(DirectoryWire.To(r), DirectoryWire.OpOf(r), r.Files(3)) { InSleep = r.Flag(4) }
            ),
            DirectoryWire.Reply<FilesFound>(
                "dir.files-found",
                (m, w) => w.Parts<DirectoryEntry>(3, EntryShapes.Entry, m.Files),
                r => new FilesFound(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    [.. r.Parts(3, EntryShapes.Entry).OfType<FileEntry>()]
                )
            ),
        ];
}
