using System.Buffers.Text;

namespace Eos.Kv;

/// <summary>
/// Reads in pages: where to go on, how many, which. A cursor is `0` (begin; or: that was all) or `next:` and the first
/// key of the page. SCAN, HSCAN and SSCAN give numbers instead (<see cref="ScanCursors"/>) and take both.
/// </summary>
internal readonly record struct Paging(ReadOnlyMemory<byte> From, int Count, ReadOnlyMemory<byte>? Match)
{
    private const int DefaultCount = 100;
    private const int MaxCount = 1_000_000;

    /// <summary>The cursor as a number; 0: <see cref="From"/> counts.</summary>
    private ulong Number { get; init; }

    /// <summary>Only keys of this type, as TYPE names it; null: of any.</summary>
    private string? Type { get; init; }

    /// <summary>Reads the cursor at a word and the options behind it; a reply when they are wrong.</summary>
    /// <param name="option">The name of the option that takes a pattern; null if there is none.</param>
    public static Reply? Read(Request request, int cursor, string? option, out Paging paging)
    {
        var wrong = ReadOptions(request, cursor + 1, option, out paging);
        if (request[cursor].StartsWith("next:"u8))
            paging = paging with { From = request.Words[cursor][5..] };
        else if (!request[cursor].SequenceEqual("0"u8))
            return Reply.Err("invalid cursor");
        return wrong;
    }

    /// <summary>The same for SCAN, HSCAN and SSCAN, whose cursor may be a number.</summary>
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

    public bool Fits(KeyType type) =>
        Type is null || string.Equals(Type, KeyHead.Name(type), StringComparison.OrdinalIgnoreCase);

    public bool Fits(ReadOnlySpan<byte> text) => Match is not { } pattern || Pattern.Fits(pattern.Span, text);

    /// <summary>A page for SCAN, HSCAN or SSCAN: the next cursor as a number, and what each row gives.</summary>
    /// <param name="rows">The rows that are scanned, from a key on.</param>
    public Reply Scan(
        UserSpace space,
        Func<ReadOnlyMemory<byte>, IEnumerable<KvRow>> rows,
        Func<KvRow, IEnumerable<Reply>> give
    )
    {
        var from = From;
        if (Number != 0)
        {
            // an empty page with the same cursor: the client asks again, and the search goes on
            if (space.Cursors.Find(Number, rows) is not { } found)
                return Reply.Array(ScanCursors.Text(Number), Reply.Array());
            from = found;
        }
        return Page(space, rows(from), give, row => ScanCursors.Text(space.Cursors.Give(row.Key)));
    }

    /// <summary>A page of rows that begin at the cursor: the next cursor and what each row gives.</summary>
    /// <param name="next">The cursor of a page that begins with that row.</param>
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
            if (size > space.Room)
                return UserSpace.TooLarge;
        }
        return Reply.Array(Reply.Bulk("0"), Reply.Array(items));
    }

    /// <summary>
    /// The first rows, until they take a page; two at least, so that whoever begins with the last one gets on.
    /// </summary>
    public static IEnumerable<KvRow> Within(IEnumerable<KvRow> rows, Func<KvRow, long> size)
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
