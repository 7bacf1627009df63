using System.Collections.Immutable;
using Eos.Api;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Raft;
using static Eos.Benchmarks.GrowLayout;
using static Eos.Kv.SystemProtocol;

namespace Eos.Benchmarks;

/// <summary>A directory in its stored form, with its pages and its index rows in key order.</summary>
internal sealed record EncodedDirectory(DirectoryState State, ImmutableArray<PageRow> Pages, List<KvRow> IndexRows);

/// <summary>Encodes directories of copies of a real file, with different names, ids and times.</summary>
/// <param name="logIndex">The log entry recorded as the origin of the index rows.</param>
internal sealed class GrowEncoder(FileRecord template, LogIndex logIndex)
{
    private static readonly ShortIndexForm IndexForm = new();

    /// <summary>The template for the counts and totals of all directories.</summary>
    private readonly DirectoryState _full = Enumerable
        .Range(0, FilesPerDirectory)
        .Aggregate(DirectoryState.Unborn, (state, file) => state.WithEntry(new FileEntry(FileName(file), template)));

    public EncodedDirectory Encode(DirectoryRecord parent, int firstFile)
    {
        var self = parent with { Id = DirectoryIdOf(firstFile), Parent = parent.Id };
        var files = Enumerable.Range(firstFile, FilesPerDirectory).Select(CreateEntry).ToList();
        var pages = files.Chunk(EntryPages.MaxEntries).Select(CreatePage).ToList();
        var state = _full with { Life = Life.Live, Self = self, Entries = EntryPages.FromPages(pages) };
        var totals = state.Totals with { Version = FilesPerDirectory };
        return new EncodedDirectory(
            state with
            {
                Totals = totals,
            },
            [.. pages.Select(page => new PageRow(page.Key, Compression.Compress(PageStore.Encode(page))))],
            EncodeIndexRows(self.Id, files)
        );
    }

    /// <summary>Uses irregular times, because regular ones would compress better than real ones.</summary>
    private FileEntry CreateEntry(int file)
    {
        var jitter = unchecked((uint)file * 2654435761) % 1000;
        var time = template.Times.Born - TimeSpan.FromTicks(((MaxFiles - file) * 1000L) + jitter);
        var open = new OpenId(template.Open.Op with { Number = (ulong)file });
        return new FileEntry(
            FileName(file),
            template with
            {
                Id = FileIdOf(file),
                Open = open,
                Times = Times.At(time),
            }
        );
    }

    private static EntryPage CreatePage(FileEntry[] files, int number)
    {
        ImmutableArray<byte[]> records = [.. files.Select(EntryRecord.Encode)];
        var ids = new IdRange(files[0].File.Id.Value, files[^1].File.Id.Value);
        var head = new PageHead(files[0].Name, files.Length, records.Sum(record => record.Length), ids, default);
        var page = new EntryPage(head, records);
        page.IsStored((ulong)number + 1);
        return page;
    }

    private List<KvRow> EncodeIndexRows(DirectoryId directory, List<FileEntry> files)
    {
        var journal = SystemKeys.Bytes(DirectorySharding.PersistenceIdOf(directory));
        var rows = new List<KvRow>(files.Count);
        foreach (var (index, key, value) in files.SelectMany(file => IndexRules.RowsOf(directory, file)))
        {
            byte[] storedKey = [KeySpace.System, .. IndexForm.KeyOf(index, key, journal)];
            var row = new IndexRow(key, IsNumber: false, logIndex.Value, value);
            rows.Add(new KvRow(storedKey, IndexForm.ValueOf(row, journal)));
        }
        return rows;
    }
}
