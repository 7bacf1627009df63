using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Fetches the parts of one command's report, and joins them.</summary>
internal sealed class ReportReader(
    EosClient client,
    string noun,
    string verb,
    IEnumerable<string> arguments,
    IEnumerable<KeyValuePair<string, string>> options
)
{
    /// <summary>The max number of parts for one page, which bounds a search that finds little.</summary>
    private const int MaxPartsPerPage = 20;

    private readonly ImmutableArray<string> _arguments = [.. arguments];

    private readonly ImmutableSortedDictionary<string, string> _options = ImmutableSortedDictionary.CreateRange(
        StringComparer.Ordinal,
        options
    );

    /// <summary>The <see cref="Report.Cursor"/> of the previous page, or empty to start at the beginning.</summary>
    public string After { get; init; } = "";

    /// <summary>The max number of records, or 0 for the whole report. A command without cursors ignores it.</summary>
    public uint Limit { get; init; }

    /// <summary>If set, receives the parts of a long report in batches, and the result has only the rest.</summary>
    public Action<Report>? TakeBatch { get; init; }

    /// <summary>The number of records at which a batch ends.</summary>
    public int BatchSize { get; init; } = 20_000;

    public async Task<Report> ReadAsync(CancellationToken cancel)
    {
        var parts = new List<Report>();
        var taken = 0ul;
        var request = new Administer(default!, noun, verb, _arguments, _options)
        {
            AcceptsCursor = true,
            Cursor = After,
            Limit = Limit,
        };
        while (true)
        {
            var part = await client.AskAsync<Report>(head => request with { Head = head }, cancel);
            parts.Add(part);
            var isPaged = request.Limit > 0 && part.Cursor.Length > 0;
            if (part is { Next: 0, Cursor: "" })
                return Join(parts);
            if (isPaged && (part.Records.Length >= request.Limit || parts.Count == MaxPartsPerPage))
                return Join(parts);
            if (TakeBatch is not null && part.Cursor.Length > 0 && part.Next - taken >= (ulong)BatchSize)
            {
                TakeBatch(Join(parts));
                parts.Clear();
                taken = part.Next;
            }

            request = request with
            {
                From = part.Next,
                AcceptsCursor = part.Cursor.Length > 0,
                Cursor = part.Cursor,
                Limit = isPaged ? request.Limit - (uint)part.Records.Length : 0,
            };
        }
    }

    private static Report Join(List<Report> parts) =>
        parts[0] with
        {
            Records = [.. parts.SelectMany(part => part.Records)],
            Lines = [.. parts.SelectMany(part => part.Lines)],
            Next = 0,
            Cursor = parts[^1].Cursor,
        };
}
