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

    /// <summary>The number of replica records that fit into one message.</summary>
    private const int DiskPageSize = 128;

    /// <summary>The number of directories, and of files, after which a page of a walk ends.</summary>
    private const int WalkDirectories = 64,
        WalkFiles = 1000;

    protected override async Task<IFinal> RunAsync() =>
        source switch
        {
            FileSource.Rows rows => await ReadRowsAsync(rows),
            FileSource.Findings => await ReadFindingsAsync(),
            FileSource.Unindexed disk => await ListDiskAsync(disk.Fs),
            FileSource.Strays => await ReadStraysAsync(),
            FileSource.Queue queue => await ReadQueueAsync(queue.Service),
            FileSource.Walk walk => await WalkAsync((at, items) => ReadDirectoryAsync(at, walk.Attribute, items)),
            FileSource.Unfinished => await WalkAsync(ReadUnfinishedAsync),
            _ => new SourcePage(Op, [new SourceItem(default, default, null)], null),
        };

    private async Task<SystemProtocol.IndexRows> ScanAsync(
        string index,
        byte[] prefix,
        byte[] from,
        int limit = PageSize
    ) => await Context.ReadRowsAsync(index, prefix, from, limit) ?? new SystemProtocol.IndexRows([], More: false);

    private SourcePage PageOf(IEnumerable<SourceItem> items, SystemProtocol.IndexRows rows) =>
        new(Op, [.. items], rows.NextCursor());

    private async Task<SourcePage> ReadRowsAsync(FileSource.Rows index)
    {
        var page = await ScanAsync(index.Index, index.Fs is { } fs ? NamespaceIndex.Key(fs) : [], after);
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

    /// <summary>Reads one page of a walk. The cursor is a directory and its last name read, empty when done.</summary>
    private async Task<SourcePage> WalkAsync(Func<NamespaceIndex.Spot, List<SourceItem>, Task<string>> read)
    {
        var at = after.Length == 0 ? new NamespaceIndex.Spot(DirectoryId.Root, "") : NamespaceIndex.SpotOf(after);
        var rows = await ScanAsync(NamespaceIndex.Directories, [], NamespaceIndex.Key(at.Directory), WalkDirectories);
        var directories = rows
            .Rows.Select(row => new NamespaceIndex.Spot(NamespaceIndex.DirectoryOf(row.Key.Span), ""))
            .ToList();
        if (after.Length == 0 || at.Name.Length > 0)
            directories.Insert(0, at);

        var items = new List<SourceItem>();
        foreach (var directory in directories)
        {
            at = directory with { Name = await read(directory, items) };
            if (items.Count >= WalkFiles)
                return new SourcePage(Op, [.. items], NamespaceIndex.Value(at));
        }

        return new SourcePage(Op, [.. items], rows.More ? NamespaceIndex.Value(at) : null);
    }

    /// <returns>The name to resume after, or an empty string if the directory is finished.</returns>
    private async Task<string> ReadDirectoryAsync(NamespaceIndex.Spot at, string attribute, List<SourceItem> items)
    {
        WalkedDirectory? walked = null;
        if (attribute.Length > 0)
        {
            walked = await DescribeAsync(at.Directory, attribute);
            if (walked is null)
                return "";
            if (at.Name.Length == 0)
                items.Add(new SourceItem(default, at.Directory, null) { Walked = walked });
        }

        await foreach (var page in Context.PeekPagesAsync(Facts, at.Directory, at.Name))
        {
            if (page is null)
                break;

            items.AddRange(
                page.Entries.OfType<FileEntry>()
                    .Select(entry => new SourceItem(entry.File.Id, at.Directory, entry) { Walked = walked })
            );
            if (items.Count >= WalkFiles && page.NextCursor() is { } name)
                return name;
        }

        return "";
    }

    /// <inheritdoc cref="ReadDirectoryAsync"/>
    private async Task<string> ReadUnfinishedAsync(NamespaceIndex.Spot at, List<SourceItem> items)
    {
        var name = at.Name.Length > 0 ? at.Name : HiddenNames.Atomic;

        // Read one entry first, which is enough to show that most directories have no unfinished uploads.
        for (
            uint limit = 1;
            await PeekAsync(at.Directory, name, limit) is DirectoryProtocol.Page page;
            limit = PageSize
        )
        {
            var found = page.Entries.Where(entry => EntryRoles.OfName(entry.Name).IsUnfinished()).ToList();
            items.AddRange(found.Select(entry => new SourceItem(default, at.Directory, null) { Name = entry.Name }));
            if (!page.More || found.Count < page.Entries.Length)
                break;

            name = found[^1].Name;
            if (items.Count >= WalkFiles)
                return name;
        }

        return "";
    }

    /// <summary>Describes a directory. Returns null if it no longer exists or has no matching attribute.</summary>
    private async Task<WalkedDirectory?> DescribeAsync(DirectoryId directory, string attribute)
    {
        var reply = await PeekAsync(directory, "", 1);
        var page = reply as DirectoryProtocol.Page;
        if ((reply is DirectoryProtocol.Unborn ? await SeedOfAsync(directory) : page?.Self) is not { } record)
            return null;

        var attributes = await EffectiveAsync(record);
        if (
            !attributes.Keys.Any(key =>
                attribute.Split(' ').Any(start => key.StartsWith(start, StringComparison.Ordinal))
            )
        )
            return null;

        var path = await AscendAsync(directory, new Stack<string>());
        return path is null ? null : new WalkedDirectory(path, record, attributes, page?.Entries.IsEmpty ?? true);
    }

    /// <summary>Reads the record of a never-used directory from its parent, the only place where it exists.</summary>
    private async Task<DirectoryRecord?> SeedOfAsync(DirectoryId directory)
    {
        if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is not { } spot)
            return null;

        var reply = await Context.AskDirectoryAsync(Lookup(spot.Directory, spot.Name));
        return reply is DirectoryProtocol.Found { Entry: ChildEntry child } && child.Id == directory
            ? child.Seed
            : null;
    }

    private Task<DirectoryProtocol.IReply?> PeekAsync(DirectoryId directory, string name, uint limit) =>
        Context.AskDirectoryAsync(new DirectoryProtocol.Peek(directory, Facts.NewOp(), name, limit));
}
