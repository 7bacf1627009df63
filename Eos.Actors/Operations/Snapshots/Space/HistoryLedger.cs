using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Serialization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Operations;

/// <summary>What a preserved file has added to the totals of the <see cref="HistoryLedger"/>.</summary>
/// <param name="Holder">The key of its holder.</param>
internal sealed record CountedFile(string Holder, ulong Bytes, ulong Physical, ulong OnlyEpoch)
{
    /// <summary>Its key in <see cref="HeldHistory.Spans"/>, or null if it is not counted there.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Span { get; init; }
}

/// <summary>
/// Keeps the totals of a tree's preserved files up to date, one file at a time. An instance collects the changes of one
/// step, which the tree's worker then stores in one commit. The rows are in <see cref="TreeRows"/>, after the mark:
/// <code>
///   key              value
///   p, shard, name   a <see cref="CountedFile"/>
///   h, holder        its <see cref="HeldHistory"/>
///   u, holder        a <see cref="HistoryHolder"/> whose quota node and line in the report may be out of date
///   x                by epoch, the size of the files that only that snapshot shows
/// </code>
/// </summary>
internal sealed class HistoryLedger(DirectoryId mark, OperationFacts facts, IOperationContext context)
{
    private const int ChargesPerStep = 32,
        MaxSpans = 500;

    private readonly List<IndexOp> _files = [];
    private readonly Dictionary<string, HeldHistory> _totals = [];
    private readonly Dictionary<string, HistoryHolder> _uncharged = [];
    private Dictionary<ulong, ulong>? _exclusive;

    public IEnumerable<IndexOp> Changes =>
        [
            .. _files,
            .. _totals.Select(one =>
                TreeRows.Write(Key(TreeRows.Holders, one.Key), one.Value.Files > 0 ? one.Value : null)
            ),
            .. _uncharged.Select(one => TreeRows.Write(Key(TreeRows.Uncharged, one.Key), one.Value)),
            .. _exclusive is null ? (IndexOp[])[] : [TreeRows.Write(Key(TreeRows.Exclusive), _exclusive)],
        ];

    public Task<CountedFile?> ReadAsync(int shard, string name) =>
        TreeRows.ReadAsync<CountedFile>(context, FileKey(shard, name));

    /// <summary>Replaces what a file has added to the totals. Null stands for nothing.</summary>
    public async Task ReplaceAsync(int shard, string name, CountedFile? before, MeasuredFile? now)
    {
        var after = now is null
            ? null
            : new CountedFile(IdOf(now.Holder), now.Usage.Logical, now.Usage.Physical, now.OnlyEpoch)
            {
                Span = await HasSpaceForSpanAsync(now) ? now.Span : null,
            };
        if (after == before)
            return;

        _files.Add(TreeRows.Write(FileKey(shard, name), after));
        _exclusive ??= await ReadExclusiveAsync();
        if (before is not null && await ReadTotalsAsync(before.Holder) is { } old)
        {
            SetTotals(
                new(
                    old.Holder,
                    Subtract(old.Files, 1),
                    Subtract(old.Bytes, before.Bytes),
                    Subtract(old.Physical, before.Physical)
                )
                {
                    Spans = ChangeSpan(old, before.Span, bytes => Subtract(bytes, before.Physical)),
                }
            );
            SetExclusive(before.OnlyEpoch, bytes => Subtract(bytes, before.Bytes));
        }

        if (after is not null)
        {
            var holder = now!.Holder;
            var sum = await ReadTotalsAsync(after.Holder) ?? new(holder, 0, 0, 0);
            SetTotals(
                new(holder, sum.Files + 1, sum.Bytes + after.Bytes, sum.Physical + after.Physical)
                {
                    Spans = ChangeSpan(sum, after.Span, bytes => bytes + after.Physical),
                }
            );
            SetExclusive(after.OnlyEpoch, bytes => bytes + after.Bytes);
        }
    }

    public Task<HeldHistory?> ReadTotalsAsync(HistoryHolder holder) => ReadTotalsAsync(IdOf(holder));

    public void RequireCharge(HistoryHolder holder) => _uncharged[IdOf(holder)] = holder;

    /// <summary>Requires a new report, and new charges for all holders or for those with an excess.</summary>
    public async Task RequireChargesAsync(bool ofAll)
    {
        var report = await HistoryReport.ReadAsync(context, mark);
        var reported = report.Holders.Where(held => ofAll || held.Excess > 0).Select(held => held.Holder);
        var accounts = ofAll ? new HistoryQuota(mark, facts, context).Holders : [];
        foreach (var holder in accounts.Concat(reported).Append(HistoryHolder.Other).DistinctBy(IdOf))
            RequireCharge(holder);
    }

    /// <summary>Charges the next holders that require it, and updates the report.</summary>
    /// <returns>Also the key to continue after, or null after the last holder.</returns>
    public async Task<(List<IndexOp> Changes, byte[]? Next)> ChargeAsync(HistoryAllowance? allowance, byte[] after)
    {
        var page = await context.ReadRowsAsync(TreeRows.Index, Key(TreeRows.Uncharged), after, ChargesPerStep);
        if (page is not { Rows.IsEmpty: false })
            return ([], null);

        var quota = new HistoryQuota(mark, facts, context);
        var report = await HistoryReport.ReadAsync(context, mark);
        var lines = report.Holders.DistinctBy(held => IdOf(held.Holder)).ToDictionary(held => IdOf(held.Holder));
        var changes = new List<IndexOp>();
        foreach (var holder in page.Rows.Select(ServiceRows.Decode<HistoryHolder>))
        {
            var totals = await ReadTotalsAsync(IdOf(holder)) ?? new(holder, 0, 0, 0);
            lines[IdOf(holder)] = await quota.ChargeAsync(totals with { Holder = holder, Spans = null }, allowance);
            changes.Add(TreeRows.Write<HistoryHolder>(Key(TreeRows.Uncharged, IdOf(holder)), null));
        }

        var exclusive = (await ReadExclusiveAsync()).ToImmutableDictionary();
        report = new(facts.Now.Seconds, HistoryReport.Largest(lines.Values), exclusive);
        return ([.. changes, TreeRows.Write(Key(TreeRows.History), report)], page.NextCursor());
    }

    /// <summary>Holders with the same path have one quota node, and so one row.</summary>
    private static string IdOf(HistoryHolder holder) => holder.Path.Length > 0 ? holder.Path : holder.Name;

    /// <summary>A damaged total must not turn into a huge charge.</summary>
    private static ulong Subtract(ulong total, ulong part) => total - Math.Min(total, part);

    private static ImmutableDictionary<string, ulong>? ChangeSpan(
        HeldHistory held,
        string? span,
        Func<ulong, ulong> change
    )
    {
        if (span is null)
            return held.Spans;

        var spans = held.Spans ?? ImmutableDictionary<string, ulong>.Empty;
        return change(spans.GetValueOrDefault(span)) is > 0 and var bytes
            ? spans.SetItem(span, bytes)
            : spans.Remove(span);
    }

    private async Task<bool> HasSpaceForSpanAsync(MeasuredFile file) =>
        file.Span is { } span
        && ((await ReadTotalsAsync(file.Holder))?.Spans is not { Count: >= MaxSpans } full || full.ContainsKey(span));

    private byte[] Key(char kind, string holder = "") =>
        [.. TreeRows.Key(mark, kind), .. Encoding.UTF8.GetBytes(holder)];

    private byte[] FileKey(int shard, string name) =>
        [.. Key(TreeRows.CountedFiles), (byte)shard, .. Encoding.UTF8.GetBytes(name)];

    private async Task<HeldHistory?> ReadTotalsAsync(string holder) =>
        _totals.GetValueOrDefault(holder)
        ?? await TreeRows.ReadAsync<HeldHistory>(context, Key(TreeRows.Holders, holder));

    private async Task<Dictionary<ulong, ulong>> ReadExclusiveAsync() =>
        await TreeRows.ReadAsync<Dictionary<ulong, ulong>>(context, Key(TreeRows.Exclusive)) ?? [];

    private void SetTotals(HeldHistory totals)
    {
        _totals[IdOf(totals.Holder)] = totals;
        RequireCharge(totals.Holder);
    }

    private void SetExclusive(ulong epoch, Func<ulong, ulong> change)
    {
        var bytes = epoch == 0 ? 0 : change(_exclusive!.GetValueOrDefault(epoch));
        if (bytes > 0)
            _exclusive![epoch] = bytes;
        else
            _exclusive!.Remove(epoch);
    }
}
