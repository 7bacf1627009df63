using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// One page of a directory in the console. A sorted page is selected while the directory streams by, so a request holds
/// two pages at most, and the node keeps nothing between requests.
/// </summary>
/// <param name="Next">The cursor of the next page, or null on the last one.</param>
/// <param name="Total">The number of entries in the directory, or null if the page is in the stored order.</param>
internal sealed record DirectoryPage(List<Entry> Entries, string? Next, int? Total)
{
    public const string Parameters = "{after?} {sort?} {order?} {from?}";

    /// <summary>The max number of entries in a directory that is sorted, including reserved names.</summary>
    public const int MaxSorted = 50_000;

    /// <summary>The max number of large directories that a node reads for sorting at a time.</summary>
    public const int MaxScans = 4;

    private const int PageSize = ConsoleLists.PageSize;
    private const int MaxParallelStats = 16;

    /// <summary>Reads the page that the call's <see cref="Parameters"/> select.</summary>
    public static async Task<DirectoryPage> ReadAsync(ConsoleCall call, string path)
    {
        if (call["sort"] == "" && call["order"] == "")
            return await ReadStoredAsync(call, path, call["after"]);

        var order = new DirectoryOrder(call["sort"] is "" ? "name" : call["sort"], call["order"] == "desc");
        var cursor = SortPosition.Parse(call["after"]);
        if (await SortIfSmallAsync(call, path, order, cursor) is { } small)
            return small;
        var info = await call.Client.InfoAsync(NamespaceCall.Join(path, ""), call.Cancel);
        if (info is DirectoryInformation directory && directory.Files + directory.Directories > MaxSorted)
            return await ReadStoredAsync(call, path, cursor is null ? call["after"] : "");

        await call.Dependencies.Scans.WaitAsync(call.Cancel);
        try
        {
            // A detailed listing loads every subdirectory, so an order by name loads only those on the page.
            var all = call.Client.ListAsync(path, detailed: !order.IsByName, call.Cancel);
            var page = await SelectAsync(all, order, cursor, call["from"]);
            return order.IsByName
                ? page with
                {
                    Entries = await DescribeAsync(call.Client, path, page.Entries, call.Cancel),
                }
                : page;
        }
        finally
        {
            call.Dependencies.Scans.Release();
        }
    }

    /// <summary>Returns the first entries that follow a cursor in an order.</summary>
    /// <param name="from">Without a cursor, the text at whose first match the page starts, or empty.</param>
    public static async Task<DirectoryPage> SelectAsync(
        IAsyncEnumerable<Entry> all,
        DirectoryOrder order,
        SortPosition? cursor,
        string from
    )
    {
        var first = cursor is null && from != "" ? await FindFirstAsync(all, order, from) : null;
        var firstKey = cursor is null && first is null ? DirectoryOrder.NaturalKeyOf(from) : "";
        var lastFirst = Comparer<SortPosition>.Create((x, y) => order.Compare(y, x));
        var selected = new PriorityQueue<Entry, SortPosition>(lastFirst);
        var total = 0;
        var hasMore = false;
        await foreach (var entry in all.Where(IsListed))
        {
            total++;
            var position = order.PositionOf(entry);
            if (cursor is not null && order.Compare(position, cursor) <= 0)
                continue;
            if (first is not null && order.Compare(position, first) < 0)
                continue;
            if (string.CompareOrdinal(position.NaturalKey, firstKey) < 0)
                continue;

            selected.Enqueue(entry, position);
            if (selected.Count <= PageSize)
                continue;
            selected.Dequeue();
            hasMore = true;
        }

        var page = selected.UnorderedItems.OrderBy(one => one.Priority, order).ToList();
        return new(page.ConvertAll(one => one.Element), hasMore ? page[^1].Priority.Cursor : null, total);
    }

    /// <summary>Numbers are sorted by value, so <c>run1200</c> can be many pages after <c>run12</c>.</summary>
    /// <returns>Null if no name begins with the text.</returns>
    private static async Task<SortPosition?> FindFirstAsync(
        IAsyncEnumerable<Entry> all,
        DirectoryOrder order,
        string text
    )
    {
        var start = DirectoryOrder.FoldedOf(text);
        return await all.Where(entry =>
                IsListed(entry) && DirectoryOrder.FoldedOf(entry.Name).StartsWith(start, StringComparison.Ordinal)
            )
            .Select(order.PositionOf)
            .MinAsync(order);
    }

    private static bool IsListed(Entry entry) => EntryRoles.OfName(entry.Name).IsListed();

    private static Task<Listing> ListAsync(ConsoleCall call, string path, string after) =>
        call.Client.AskAsync<Listing>(
            head => new List(head, path, after, Long: true) { FlushesMounts = true },
            call.Cancel
        );

    private static async Task<DirectoryPage> ReadStoredAsync(ConsoleCall call, string path, string after)
    {
        var page = await ListAsync(call, path, after == "" ? JustBefore(call["from"]) : after);
        var entries = page.Entries.Take(PageSize).ToList();
        var hasMore = entries.Count > 0 && (page.More || page.Entries.Length > PageSize);
        return new(entries.FindAll(IsListed), hasMore ? entries[^1].Name : null, Total: null);
    }

    /// <summary>Returns a cursor that precedes a text in the stored order, with no name in between.</summary>
    private static string JustBefore(string text) =>
        text.EnumerateRunes().LastOrDefault() is var last && Rune.TryCreate(last.Value - 1, out var previous)
            ? KeyRange.AfterPrefix($"{text[..^last.Utf16SequenceLength]}{previous}")
            : "";

    /// <summary>Returns null if the directory does not fit into one response of the gateway.</summary>
    private static async Task<DirectoryPage?> SortIfSmallAsync(
        ConsoleCall call,
        string path,
        DirectoryOrder order,
        SortPosition? cursor
    )
    {
        var first = await ListAsync(call, path, "");
        return first.More ? null : await SelectAsync(first.Entries.ToAsyncEnumerable(), order, cursor, call["from"]);
    }

    /// <summary>Adds the current sizes, times and permissions of the subdirectories.</summary>
    public static async Task<List<Entry>> DescribeAsync(
        EosClient client,
        string path,
        IEnumerable<Entry> entries,
        CancellationToken cancel
    )
    {
        var described = new List<Entry>();
        foreach (var batch in entries.Chunk(MaxParallelStats))
            described.AddRange(await Task.WhenAll(batch.Select(StatAsync)));
        return described;

        async Task<Entry> StatAsync(Entry entry)
        {
            try
            {
                return entry.Kind == EntryKind.Directory
                    ? await client.StatAsync(NamespaceCall.Join(path, entry.Name), cancel)
                    : entry;
            }
            catch (EosException error) when (error.Why is Errno.NoEntry or Errno.AccessDenied or Errno.NotPermitted)
            {
                return entry; // It was just removed, or the caller may only list it.
            }
        }
    }
}
