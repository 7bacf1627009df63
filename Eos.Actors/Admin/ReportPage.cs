using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Collects one part of a listing whose rows have positions. The next part starts after the position of the last row,
/// on any node, so the cost of a part does not depend on the length of the listing.
/// </summary>
/// <remarks>For a client of an earlier release, it collects the whole listing and returns a slice.</remarks>
internal sealed class ReportPage(Administer request)
{
    /// <summary>The number of rows after which a part ends even if few of them were selected.</summary>
    public const int MaxVisited = 5_000;

    private readonly List<AdminRecord> _records = [];
    private readonly List<string> _lines = [];
    private string _position = "";
    private int _size;
    private int _visited;

    /// <summary>The position after which the part starts, or empty at the beginning of the listing.</summary>
    public string After => request.Cursor;

    /// <summary>Whether a row was left for the next part, so that the listing must stop.</summary>
    public bool IsFull { get; private set; }

    /// <summary>The number of records in this part and those before it.</summary>
    public ulong Count => (request.AcceptsCursor ? request.From : 0) + (ulong)_records.Count;

    /// <summary>The number of rows that were added to this part or skipped.</summary>
    public int Visited => _visited;

    /// <summary>Lists the items of a table in memory, which are in the ordinal order of their keys.</summary>
    /// <param name="searched">The fields of a record in which the option <c>text</c> searches.</param>
    public static AdminVerdict List<T>(
        Administer request,
        IEnumerable<T> items,
        Func<T, string> keyOf,
        Func<T, AdminRecord> recordOf,
        params string[] searched
    )
    {
        var page = new ReportPage(request);
        foreach (var item in items.SkipWhile(item => string.CompareOrdinal(keyOf(item), page.After) <= 0))
        {
            var record = recordOf(item);
            page.Add(keyOf(item), Matches(request, searched.Select(key => record[key])) ? record : null);
            if (page.IsFull)
                break;
        }

        return new AdminVerdict.Finished(page.ToReport());
    }

    /// <summary>Checks whether a value contains the option <c>text</c>, in any case. True without the option.</summary>
    public static bool Matches(Administer request, params IEnumerable<string?> values) =>
        request.Options.GetValueOrDefault("text", "") is var text
        && (text.Length == 0 || values.Any(value => value?.Contains(text, StringComparison.OrdinalIgnoreCase) == true));

    /// <summary>Adds a row, or sets <see cref="IsFull"/> if it belongs to the next part.</summary>
    /// <param name="record">The row, or null if it is skipped.</param>
    /// <param name="line">The row as text, or null if the report has only records.</param>
    public void Add(string position, AdminRecord? record, string? line = null)
    {
        _size += record is null ? 0 : AdminOperation.SizeOf(record);
        _size += line is null ? 0 : AdminOperation.SizeOf(line);
        var isAtLimit = record is not null && request.Limit > 0 && _records.Count == request.Limit;
        var isTooLarge = _size > AdminOperation.PartSize && _records.Count > 0;
        IsFull |= request.AcceptsCursor && (isAtLimit || isTooLarge || _visited == MaxVisited);
        if (IsFull)
            return;

        _visited++;
        _position = position;
        if (record is not null)
            _records.Add(record);
        if (line is not null)
            _lines.Add(line);
    }

    /// <summary>Adds a heading to the first part.</summary>
    public void AddHeading(string line)
    {
        if (After.Length == 0)
            _lines.Add(line);
    }

    /// <summary>Adds a line after the last row of the listing.</summary>
    public void AddFooter(string line) => _lines.Add(line);

    public Report ToReport() =>
        request.AcceptsCursor
            ? new Report(request.Head.Op, [.. _records], [.. _lines], IsFull ? Count : 0)
            {
                Cursor = IsFull ? _position : "",
                UsesCursor = true,
            }
            : AdminOperation.Part(request, [.. _records], [.. _lines]);
}
