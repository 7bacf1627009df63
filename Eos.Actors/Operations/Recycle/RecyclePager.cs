using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Reads the items of bins from a position on, and reads little more than the caller takes. A position is the path of
/// an item below the recycle bin, and stays valid when the item is restored or purged.
/// </summary>
/// <param name="after">The position of the last item that the caller has seen, or empty.</param>
/// <param name="take">Receives each item with its position, and returns false to stop.</param>
internal sealed class RecyclePager(
    ImmutableArray<string> date,
    string after,
    Func<string, RecycleItem, Task<bool>> take,
    OperationFacts facts,
    IOperationContext context
) : RecycleWalk(_ => true, date, facts, context)
{
    /// <summary>The number of names in a position: bin, year, month, day, index and entry.</summary>
    private const int PositionLength = 6;

    /// <summary>The size of the first page of a directory. Each further page is twice as large.</summary>
    private const uint FirstPageSize = 32;

    /// <summary>The position to continue after, or empty once the walk has passed it.</summary>
    private string[] _start = after.Length > 0 ? after.Split('/') : [];

    /// <summary>Whether to read the latest day first, and the named bins together, instead of in name order.</summary>
    public bool StartsWithLatest { get; init; }

    /// <summary>The days to read, or null for all.</summary>
    public BinPeriod? Days { get; init; }

    /// <param name="bins">The names of the bins, or null for all.</param>
    /// <returns>An error if the position is invalid or a directory cannot be read, otherwise null.</returns>
    public async Task<Refused?> RunAsync(IEnumerable<string>? bins)
    {
        if (_start.Length is not (0 or PositionLength))
            return Refuse(Errno.Invalid, $"'{PlainText.OneLine(after)}' is not a position in the recycle bin");
        var (top, end) = await ReadDirectoryAsync(Bin);
        if (end is not null)
            return end as Refused ?? Refuse(Errno.TryAgain, "the recycle bin does not respond");

        if (top is not null)
            await (bins is null ? ReadAllBinsAsync(top) : ReadBinsAsync(top, bins.Distinct()));
        return ReadError;
    }

    protected override bool Enters(ImmutableArray<string> way) =>
        base.Enters(way)
        && (
            Days is not { } days
            || BinPeriod.Of(way) is not { } period
            || (period.First <= days.Last && period.Last >= days.First)
        );

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        var name = _start.Length > 0 && _start.AsSpan(..^1).SequenceEqual(folder.Way.AsSpan()) ? _start[^1] : "";
        _start = [];
        var way = string.Join('/', folder.Way);
        await foreach (var page in ReadFromAsync(folder.Entry.Id, name))
        foreach (var item in await ItemsOfAsync(folder, page.Self, page.Entries))
        {
            IsDone = ReadError is not null || !await take($"{way}/{item.Entry.Name}", item);
            if (IsDone)
                return;
        }
    }

    private async Task ReadAllBinsAsync(DirectoryProtocol.Found top)
    {
        var first = _start.Length > 0 ? _start[0] : "";
        if (first.Length > 0)
            await ReadBinsAsync(top, [first]);
        _start = [];
        await foreach (var page in ReadFromAsync(top.Directory, first))
        foreach (var bin in page.Entries.OfType<ChildEntry>())
            await DescendAsync([new([bin.Name], page.Self, bin)]);
    }

    private async Task ReadBinsAsync(DirectoryProtocol.Found top, IEnumerable<string> names)
    {
        var replies = await AskAllAsync(names.Order(StringComparer.Ordinal).Select(one => Lookup(top.Directory, one)));
        var bins = replies
            .Where(CheckRead)
            .Select(reply => (reply as DirectoryProtocol.Found)?.Entry)
            .OfType<ChildEntry>()
            .Select(bin => new RecycleFolder([bin.Name], top.Self, bin))
            .ToList();
        if (StartsWithLatest)
        {
            await DescendAsync(bins);
            return;
        }

        foreach (var bin in bins)
            if (IsAtOrAfterStart(bin.Entry.Name, 0))
                await DescendAsync([bin]);
    }

    /// <param name="level">The directories of one or more bins that stand for the same year, month or day.</param>
    private async Task DescendAsync(List<RecycleFolder> level)
    {
        if (IsDone || ReadError is not null || level.Count == 0)
            return;

        var depth = level[0].Way.Length;
        level.ForEach(one => Learn(one.Above.Id, one.Entry));
        if (depth == PositionLength - 1)
        {
            foreach (var folder in level)
                if (!IsDone && IsAtOrAfterStart(folder.Bin, 0))
                    await VisitAsync(folder);
            return;
        }

        var children = new List<RecycleFolder>();
        foreach (var parent in level)
        await foreach (var page in ReadAsync(parent.Entry.Id))
            children.AddRange(
                page.Entries.OfType<ChildEntry>()
                    .Select(child => new RecycleFolder(parent.Way.Add(child.Name), page.Self, child))
                    .Where(child => Enters(child.Way))
            );

        var groups = children.GroupBy(child => child.Entry.Name).OrderBy(group => group.Key, OrderAt(depth));
        foreach (var group in groups)
            if (IsAtOrAfterStart(group.Key, depth))
                await DescendAsync([.. group]);

        // The directories of the start may have been removed.
        _start = [];
    }

    private Comparer<string> OrderAt(int depth) =>
        Comparer<string>.Create(
            (a, b) => StartsWithLatest && depth > 0 ? string.CompareOrdinal(b, a) : string.CompareOrdinal(a, b)
        );

    /// <summary>Compares a name with that of the start at its depth, and forgets a start that it has passed.</summary>
    private bool IsAtOrAfterStart(string name, int depth)
    {
        var order = _start.Length > 0 ? OrderAt(depth).Compare(name, _start[depth]) : 1;
        if (order > 0)
            _start = [];
        return order >= 0;
    }

    private async IAsyncEnumerable<DirectoryProtocol.Page> ReadFromAsync(DirectoryId directory, string start)
    {
        var size = FirstPageSize;
        for (var name = start; name is not null && !IsDone; size = Math.Min(2 * size, EntryPages.MaxEntries))
        {
            var reply = await AskAsync(new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), name, size));
            Context.NoteProgress();
            if (!CheckRead(reply) || reply is not DirectoryProtocol.Page page)
                yield break;
            yield return page;
            name = page.NextCursor();
        }
    }
}
