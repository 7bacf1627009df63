using System.Buffers.Binary;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Reads one page of a <see cref="FileSource"/> as root.</summary>
/// <param name="after">The cursor returned with the previous page, or empty for the first page.</param>
internal sealed class SourceReader(FileSource source, byte[] after, Head head, OperationFacts facts)
    : Operation(head, RecycleBin.Keeper, facts)
{
    private const int PageSize = 256;

    private const int TreePagesPerRead = 64;

    /// <summary>The number of replica records that fit into one message.</summary>
    private const int DiskPageSize = 128;

    protected override async Task<IFinal> RunAsync() =>
        source switch
        {
            FileSource.Rows rows => await ReadRowsAsync(rows),
            FileSource.Findings => await ReadFindingsAsync(),
            FileSource.Unindexed disk => await ListDiskAsync(disk.Fs),
            FileSource.Strays => await ReadStraysAsync(),
            FileSource.Queue queue => await ReadQueueAsync(queue.Service),
            FileSource.Tree => await ReadTreeAsync(),
            FileSource.Unfinished => await ReadUnfinishedAsync(),
            FileSource.Lifecycles => await ReadLifecyclesAsync(),
            FileSource.Once => new SourcePage(Op, [new SourceItem(default, default, null)], null),
            _ => throw new InvalidOperationException($"{source} needs a {nameof(WalkReader)}"),
        };

    private async Task<SystemProtocol.IndexRows> ScanAsync(string index, byte[] prefix, byte[] from) =>
        await Context.ReadRowsAsync(index, prefix, from, PageSize) ?? new SystemProtocol.IndexRows([], More: false);

    private SourcePage PageOf(IEnumerable<SourceItem> items, SystemProtocol.IndexRows rows) =>
        new(Op, [.. items], rows.NextCursor());

    private async Task<SourcePage> ReadRowsAsync(FileSource.Rows index)
    {
        var page = await ScanAsync(index.Index, PrefixOf(index), after);
        var rows = page
            .Rows.Select(row =>
                (
                    File: new FileId(BinaryPrimitives.ReadUInt64BigEndian(row.Key.Span[^8..])),
                    Directory: NamespaceIndex.DirectoryOf(row.Value.Span)
                )
            )
            .ToList();
        var replies = await AskAllAsync(
            from directory in rows.GroupBy(row => row.Directory, row => row.File)
            from files in directory.Chunk(LookupFiles.Max)
            select new LookupFiles(directory.Key, Facts.NewOp(), [.. files])
        );
        var entries = replies.OfType<FilesFound>().SelectMany(found => found.Files).ToLookup(entry => entry.File.Id);
        var findings = await ServiceRows.ReadFindingsAsync(Context, rows.Select(row => row.File));
        return PageOf(
            rows.Select(row => new SourceItem(row.File, row.Directory, entries[row.File].FirstOrDefault())
            {
                Findings = [.. findings[row.File]],
            }),
            page
        );
    }

    /// <summary>With one disk, no file can get its second replica, so only unreadable ones are read.</summary>
    private byte[] PrefixOf(FileSource.Rows index)
    {
        if (index.Fs is { } fs)
            return NamespaceIndex.Key(fs);
        return index == FileSource.Degraded && Facts.Places.HasOneDisk ? NamespaceIndex.UnreadablePrefix : [];
    }

    private async Task<SourcePage> ReadTreeAsync()
    {
        var (files, next) = await TreeScan.Parse(after).ReadAsync(Context, Facts, TreePagesPerRead, PageSize);
        return new SourcePage(Op, [.. files], next.ToCursor());
    }

    private async Task<SourcePage> ReadFindingsAsync()
    {
        var page = await ScanAsync(ServiceRows.Findings, [], after);
        var files = page.Rows.Select(ServiceRows.FindingOf).GroupBy(row => row.File, row => row.Finding).ToList();
        if (page.More)
            files.RemoveAt(files.Count - 1); // The last file may have more rows, so it starts the next page.

        var items = new List<SourceItem>();
        foreach (var file in files)
            items.Add(await FindAsync(file.Key) with { Findings = [.. file] });
        return new SourcePage(
            Op,
            [.. items],
            page.More ? ServiceRows.Key(files[^1].Key, new FsId(uint.MaxValue)) : null
        );
    }

    private async Task<SourceItem> FindAsync(FileId file)
    {
        if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file)) is not { } spot)
            return new SourceItem(file, default, null);

        var found =
            await Context.AskDirectoryAsync(new LookupFiles(spot.Directory, Facts.NewOp(), [file])) as FilesFound;
        return new SourceItem(file, spot.Directory, found?.Files.FirstOrDefault());
    }

    private async Task<IFinal> ListDiskAsync(FsId fs)
    {
        var last = after.Length == 0 ? default : NamespaceIndex.FileOf(after);
        var order = new ReplicaOrder(fs, Facts.NewOp(), OrderKind.List, last, "") { Limit = DiskPageSize };
        if (await Context.OrderAsync([order], Facts.Settings.RequestDeadline / 2) is not [{ IsDone: true } list])
            return new Unknown(Op, $"filesystem {fs} did not list its files");

        var files = list.Listed.Select(record => record.File);
        var unindexed = await IndexProbe.FindMissingAsync(Context, NamespaceIndex.Replicas, files, file =>
            NamespaceIndex.Key(fs, file)
        );
        return new SourcePage(
            Op,
            [.. unindexed.Select(file => ItemOf(new Stray(file, fs, "")))],
            list.Listed.Length == DiskPageSize ? NamespaceIndex.Key(fs, list.Listed[^1].File) : null
        );
    }

    private async Task<SourcePage> ReadStraysAsync()
    {
        var page = await ScanAsync(ServiceRows.Strays, [], after);
        return PageOf(page.Rows.Select(row => ItemOf(Stray.Read(row))), page);
    }

    private static SourceItem ItemOf(Stray stray) => new(stray.File, default, null) { Stray = stray };

    private async Task<SourcePage> ReadQueueAsync(string service)
    {
        var page = await ScanAsync(ServiceRows.Jobs, ServiceRows.Key(service), after);
        var jobs = page.Rows.Select(row => StoredJob.Codec.Decode(row.Value)).ToList();
        var findings = await ServiceRows.ReadFindingsAsync(Context, jobs.Select(job => job.File));
        return PageOf(
            jobs.Select(job => new SourceItem(job.File, default, null)
            {
                Job = job,
                Findings = [.. findings[job.File]],
            }),
            page
        );
    }

    private async Task<SourcePage> ReadUnfinishedAsync()
    {
        var page = await ScanAsync(UploadIndex.Name, [], after);
        var locations = page.Rows.Select(UploadIndex.LocationOf).ToList();
        var replies = await AskAllAsync(
            locations.Select(at => new DirectoryProtocol.Lookup(at.Directory, Facts.NewOp(), at.Name, null)
            {
                InSleep = true,
            })
        );
        return PageOf(
            from row in page.Rows.Zip(locations, replies)
            where IsRead(row.Third)
            select row.Third is DirectoryProtocol.Found { Entry: not null }
                ? new SourceItem(default, row.Second.Directory, null) { Name = row.Second.Name }
                : Obsolete(UploadIndex.Name, row.First),
            page
        );
    }

    private async Task<SourcePage> ReadLifecyclesAsync()
    {
        var page = await ScanAsync(NamespaceIndex.Lifecycle, [], after);
        var replies = await AskAllAsync(
            from row in page.Rows
            select new DirectoryProtocol.Peek(NamespaceIndex.DirectoryOf(row.Key.Span), Facts.NewOp(), "", 1)
        );
        var items = new List<SourceItem>();
        foreach (var (row, reply) in page.Rows.Zip(replies).Where(pair => IsRead(pair.Second)))
        {
            if (
                reply is not DirectoryProtocol.Page { Self: var record } first
                || !record.Attributes.ContainsKey(ObjectAttributes.Lifecycle)
            )
                items.Add(Obsolete(NamespaceIndex.Lifecycle, row));
            else if (await AscendAsync(record.Id, []) is { } path)
                items.Add(
                    new(default, record.Id, null)
                    {
                        Walked = new(path, record, record.Attributes, first.Entries.IsEmpty),
                    }
                );
        }

        return PageOf(items, page);
    }

    /// <summary>A directory that cannot be read keeps its rows for the next pass.</summary>
    private static bool IsRead(DirectoryProtocol.IReply? reply) => reply is not (null or DirectoryProtocol.Refused);

    private static SourceItem Obsolete(string index, KvRow row) =>
        new(default, default, null) { Correction = new(index, row.Key, SystemProtocol.IndexChange.Delete, default, 0) };
}
