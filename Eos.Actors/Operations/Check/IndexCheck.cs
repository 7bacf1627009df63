using System.Buffers.Binary;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Compares entries with their index rows, in both directions. A directory stores both atomically, so a mismatch is an
/// error if one side is unchanged before and after reading the other.
/// </summary>
/// <param name="range">The slots whose directories' rows are compared with entries.</param>
internal sealed class IndexCheck(
    IOperationContext context,
    TreeReport report,
    OperationFacts facts,
    CheckFindings findings,
    SlotRange range
)
{
    /// <summary>The indexes in which every row corresponds to something in a directory.</summary>
    public static readonly string[] Indexes =
    [
        NamespaceIndex.Files,
        NamespaceIndex.Directories,
        NamespaceIndex.Replicas,
        NamespaceIndex.Incomplete,
    ];

    private const int PageSize = 1000;
    private const int MaxWaiting = 20_000;

    private readonly Dictionary<string, RowSums> _walked = Indexes.ToDictionary(index => index, _ => new RowSums());
    private readonly List<(Row Row, NamespaceIndex.Spot Entry)> _waiting = [];
    private readonly List<DirectoryId> _foundById = [];
    private readonly ParentCheck _parents = new(context, findings, facts);
    private readonly CycleCheck _cycles = new(context, report);

    public bool IsFull => _waiting.Count + _foundById.Count >= MaxWaiting;

    /// <summary>Adds a directory that was found by id, to check that it has a name.</summary>
    public void AddFoundById(DirectoryId directory) => _foundById.Add(directory);

    public void Add(DirectoryId directory, DirectoryEntry entry)
    {
        foreach (var row in RowsOf(directory, entry))
        {
            _walked[row.Index].Add(row.Key, row.Value);
            _waiting.Add((row, new NamespaceIndex.Spot(directory, entry.Name)));
        }
    }

    /// <summary>Reports added entries that have no row, and added directories that have no name.</summary>
    public async Task CompareEntriesAsync()
    {
        foreach (var ofIndex in _waiting.GroupBy(waiting => waiting.Row.Index))
        {
            var suspects = await IndexProbe.FindMissingAsync(
                context,
                ofIndex.Key,
                ofIndex,
                waiting => waiting.Row.Key,
                (waiting, found) => found.Value.Span.SequenceEqual(waiting.Row.Value)
            );
            foreach (var (row, entry) in suspects)
            {
                if (!await HasEntryAsync(row, entry))
                    continue;
                if (await IsStoredAsync(row))
                    continue;
                if (await HasEntryAsync(row, entry)) // The entry may have been removed together with its row.
                    report.Fail("/", Errno.BadMessage, $"{row}: has no row in the index");
            }
        }

        foreach (
            var directory in await IndexProbe.FindMissingAsync(
                context,
                NamespaceIndex.Directories,
                _foundById,
                NamespaceIndex.Key
            )
        )
            await _parents.CompareNamelessAsync(directory);
        await findings.ReportAsync();
        _waiting.Clear();
        _foundById.Clear();
    }

    /// <summary>Reports rows that have no entry. Rows whose checksums match those of the walk need no lookup.</summary>
    /// <param name="after">The key at which an earlier run stopped.</param>
    public async Task CompareRowsAsync(string index, byte[] after)
    {
        var read = new RowSums();
        await ScanAsync(index, default, async rows =>
        {
            foreach (var row in rows.Where(IsInRange))
            {
                read.Add(row.Key, row.Value);
                if (!row.IsOfFile)
                    await _cycles.RunAsync(NamespaceIndex.DirectoryOf(row.Key), NamespaceIndex.DirectoryOf(row.Value));
            }
        });
        var doubted = _walked[index].Differences(read);
        if (doubted.Count == 0)
            return;

        await ScanAsync(index, after, async rows =>
        {
            var suspects = rows.FindAll(row => doubted.Contains(RowSums.BucketOf(row.Key)) && IsInRange(row));
            foreach (var row in await FindOrphansAsync(suspects))
                await ConfirmOrphanAsync(row);

            report.At = rows.Count == 0 ? report.At : new CheckPosition.InRows(range, index, rows[^1].Key).ToString();
        });
    }

    /// <summary>Counts the rows of the indexes per filesystem.</summary>
    public async Task<Dictionary<FsId, ulong>> CountByFilesystemAsync(params string[] indexes)
    {
        var counts = new Dictionary<FsId, ulong>();
        foreach (var index in indexes)
            await ScanAsync(index, default, rows =>
            {
                foreach (var fs in rows.Select(row => NamespaceIndex.FsOf(row.Key)))
                    counts[fs] = counts.GetValueOrDefault(fs) + 1;
                return Task.CompletedTask;
            });
        return counts;
    }

    private static IEnumerable<Row> RowsOf(DirectoryId directory, DirectoryEntry entry) =>
        from row in IndexRules.RowsOf(directory, entry)
        where Indexes.Contains(row.Index)
        select new Row(row.Index, row.Key, row.Value);

    private bool IsInRange(Row row) => range.Has(NamespaceIndex.DirectoryOf(row.Value));

    private async Task ConfirmOrphanAsync(Row row)
    {
        if (!await IsStoredAsync(row))
            return;
        if (row.IsOfFile && !await AwaitRenameAsync(row))
            return;
        if (await FindOrphansAsync([row]) is [])
            return;
        if (!await IsStoredAsync(row))
            return; // The row was removed together with its entry.

        report.Fail("/", Errno.BadMessage, $"{row}: has a row in the index but no entry");
        if (!row.IsOfFile)
            await _parents.CompareNamelessAsync(NamespaceIndex.DirectoryOf(row.Key));
        await findings.ReportAsync();
    }

    /// <summary>Looks up the name to wait for a rename, as its rows are updated before the file arrives.</summary>
    /// <returns>False if the file has no name, as while it moves to the recycle bin or its versions.</returns>
    private async Task<bool> AwaitRenameAsync(Row row)
    {
        var read = await context.ReadRowsAsync(NamespaceIndex.Files, row.Key.AsMemory(^8), default, 1);
        if (read is not { Rows: [var file] })
            return true;
        var spot = NamespaceIndex.SpotOf(file.Value.Span);
        if (spot.Name.Length > 0)
            await HasEntryAsync(row, spot);
        return spot.Name.Length > 0;
    }

    private async Task ScanAsync(string index, ReadOnlyMemory<byte> after, Func<List<Row>, Task> take)
    {
        await foreach (var page in context.ReadRowPagesAsync(index, [], PageSize, after))
        {
            if (page is null)
                return;

            var rows = page.Rows.Select(row => new Row(index, row.Key.ToArray(), row.Value.ToArray()));
            await take([.. rows.Where(row => !row.IsDetached)]);
            await report.SendIfDueAsync();
        }
    }

    private async Task<bool> IsStoredAsync(Row row) =>
        await context.ReadRowsAsync(row.Index, row.Key, default, 1) is { Rows: [var found] }
        && found.Value.Span.SequenceEqual(row.Value);

    private async Task<bool> HasEntryAsync(Row row, NamespaceIndex.Spot spot) =>
        await context.AskDirectoryAsync(
            new DirectoryProtocol.Lookup(spot.Directory, facts.NewOp(), spot.Name, null) { InSleep = true }
        )
            is DirectoryProtocol.Found { Entry: { } entry }
        && RowsOf(spot.Directory, entry).Any(row.IsSame);

    /// <summary>Returns the rows for which their directories have no entry.</summary>
    private async Task<List<Row>> FindOrphansAsync(List<Row> rows)
    {
        var questions = rows.GroupBy(row => NamespaceIndex.DirectoryOf(row.Value))
            .SelectMany(ofDirectory => ofDirectory.Chunk(ofDirectory.First().IsOfFile ? LookupFiles.Max : 1));
        var lone = new List<Row>();
        foreach (var some in questions.Chunk(facts.Settings.WalkWidth))
        {
            foreach (var answer in Array.ConvertAll(some, FindOrphansInDirectoryAsync))
                lone.AddRange(await answer);
        }

        return lone;
    }

    private async Task<IEnumerable<Row>> FindOrphansInDirectoryAsync(Row[] rows)
    {
        if (!rows[0].IsOfFile)
            return await HasEntryAsync(rows[0], NamespaceIndex.SpotOf(rows[0].Value)) ? [] : rows;

        var directory = NamespaceIndex.DirectoryOf(rows[0].Value);
        var files = rows.Select(row => new FileId(BinaryPrimitives.ReadUInt64BigEndian(row.Key.AsSpan(^8))));
        var reply = await context.AskDirectoryAsync(
            new LookupFiles(directory, facts.NewOp(), [.. files]) { InSleep = true }
        );
        var due = (reply as FilesFound)?.Files.SelectMany(entry => RowsOf(directory, entry)).ToList() ?? [];
        return rows.Where(row => !due.Exists(row.IsSame));
    }

    private sealed record Row(string Index, byte[] Key, byte[] Value)
    {
        public bool IsOfFile => Index != NamespaceIndex.Directories;

        /// <summary>Whether the row is for a removed file with undeleted replicas, which has no entry.</summary>
        public bool IsDetached => Index == NamespaceIndex.Files && NamespaceIndex.SpotOf(Value).Name.Length == 0;

        public bool IsSame(Row other) =>
            Index == other.Index && Key.SequenceEqual(other.Key) && Value.SequenceEqual(other.Value);

        public override string ToString() => NamespaceIndex.Describe(Index, Key, Value);
    }
}
