using System.Buffers.Text;

namespace Eos.Kv;

/// <summary>
/// The cursor, count and filter of a paged read. A cursor is <c>0</c> (start or end) or <c>next:</c> followed by the
/// page's first key. SCAN, HSCAN and SSCAN accept both, but return numbers (<see cref="ScanCursors"/>).
/// </summary>
internal readonly record struct Paging(ReadOnlyMemory<byte> From, int Count, ReadOnlyMemory<byte>? Match)
{
    private const int DefaultCount = 100;
    private const int MaxCount = 1_000_000;

    /// <summary>The numeric cursor, or 0 if <see cref="From"/> applies.</summary>
    private ulong Number { get; init; }

    /// <summary>The key type to match, as TYPE reports it, or null for any.</summary>
    private string? Type { get; init; }

    /// <summary>
    /// Parses the cursor argument and the options after it. Returns an error reply, or null if valid.
    /// </summary>
    /// <param name="option">The name of the option that takes a pattern, or null.</param>
    public static Reply? Read(Request request, int cursor, string? option, out Paging paging)
    {
        var wrong = ReadOptions(request, cursor + 1, option, out paging);
        if (request[cursor].StartsWith("next:"u8))
            paging = paging with { From = request.Words[cursor][5..] };
        else if (!request[cursor].SequenceEqual("0"u8))
            return Reply.Err("invalid cursor");
        return wrong;
    }

    /// <summary>Parses the arguments of SCAN, HSCAN or SSCAN, whose cursor may be a number.</summary>
    public static Reply? ReadScan(Request request, int cursor, out Paging paging)
    {
        var arg = request[cursor];
        if (!Utf8Parser.TryParse(arg, out ulong number, out var used) || used != arg.Length)
            return Read(request, cursor, "MATCH", out paging);
        var wrong = ReadOptions(request, cursor + 1, "MATCH", out paging);
        paging = paging with { Number = number };
        return wrong;
    }

    private static Reply? ReadOptions(Request request, int first, string? option, out Paging paging)
    {
        paging = new Paging(default, DefaultCount, null);
        for (var arg = first; arg < request.Count; arg += 2)
        {
            if (arg + 1 == request.Count)
                return Reply.Err("syntax error");
            if (request.Is(arg, "COUNT"))
            {
                if (request[arg + 1].StartsWith("-"u8) || request[arg + 1].SequenceEqual("0"u8))
                    return Reply.Err("syntax error");
                if (!request.TryInteger(arg + 1, out var count) || count < 1)
                    return Reply.Err("value is not an integer or out of range");
                paging = paging with { Count = (int)Math.Min(count, MaxCount) };
            }
            else if (option is not null && request.Is(arg, option))
                paging = paging with { Match = request.Words[arg + 1] };
            else if (request.Is(arg, "TYPE") && request.Is(0, "SCAN"))
                paging = paging with { Type = request.Text(arg + 1) };
            else
                return Reply.Err("syntax error");
        }
        return null;
    }

    public bool Matches(KeyType type) =>
        Type is null || string.Equals(Type, KeyDescriptor.Name(type), StringComparison.OrdinalIgnoreCase);

    public bool Matches(ReadOnlySpan<byte> text) => Match is not { } pattern || Pattern.Fits(pattern.Span, text);

    /// <summary>Returns a page for SCAN, HSCAN or SSCAN, with a numeric cursor.</summary>
    /// <param name="rows">Enumerates the rows from a given key.</param>
    public Reply Scan(
        UserSpace space,
        Func<ReadOnlyMemory<byte>, IEnumerable<KvRow>> rows,
        Func<KvRow, IEnumerable<Reply>> give
    )
    {
        var from = From;
        if (Number != 0)
        {
            // Return an empty page with the same cursor, so that the client's next request resumes the search.
            if (space.Cursors.Find(Number, rows) is not { } found)
                return Reply.Array(ScanCursors.Text(Number), Reply.Array());
            from = found;
        }
        return Page(space, rows(from), give, row => ScanCursors.Text(space.Cursors.Issue(row.Key)));
    }

    /// <summary>Returns the next cursor and the replies for one page of rows.</summary>
    /// <param name="next">Returns the cursor of the page that starts at a given row.</param>
    public Reply Page(
        UserSpace space,
        IEnumerable<KvRow> rows,
        Func<KvRow, IEnumerable<Reply>> give,
        Func<KvRow, Reply> next
    )
    {
        var items = new List<Reply>();
        var examined = 0;
        var size = 0L;
        foreach (var row in rows)
        {
            if (examined++ == Count || size >= KvLimits.MaxPage)
                return Reply.Array(next(row), Reply.Array(items));
            foreach (var item in give(row))
            {
                items.Add(item);
                size += item.Size + 8;
            }
            if (size > space.ReplyBudget)
                return UserSpace.TooLarge;
        }
        return Reply.Array(Reply.Bulk("0"), Reply.Array(items));
    }

    /// <summary>Returns one page of rows, but at least two, so that resuming at the last one makes progress.</summary>
    public static IEnumerable<KvRow> TakePage(IEnumerable<KvRow> rows, Func<KvRow, long> size)
    {
        var taken = 0L;
        var count = 0;
        foreach (var row in rows)
        {
            if (taken >= KvLimits.MaxPage && count >= 2)
                yield break;
            yield return row;
            taken = taken + size(row);
            count = count + 1;
        }
    }

    public static Reply Next(ReadOnlyMemory<byte> place) => Reply.Bulk((byte[])[.. "next:"u8, .. place.Span]);
}
