using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>recycle purged</c>, which lists what bins over their allowance have lost. A caller sees the entries
/// that <c>recycle ls</c> would have shown.
/// </summary>
internal sealed class RecycleLossesOperation(AdminFacts admin, RecycleSelection selection, OperationFacts facts)
    : RecycleBinsOperation(admin, selection, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (names, end) = await SelectBinsAsync(EntryAction.List);
        if (end is not null)
            return end;

        var all = await ReadLossesAsync(names);
        var entries = new List<LostEntry>();
        foreach (var one in all.SelectMany(losses => losses.Latest).OrderByDescending(one => one.Purged))
        {
            var stored = new BinEntry(
                AccountBin.Parse(one.Bin),
                one.Path,
                one.Owner,
                one.IsTree,
                one.Deleted,
                one.Remover
            );
            if (IsAccessible(await Locator.LocateAsync(stored)))
                entries.Add(one);
        }

        var lines = entries.ConvertAll(one =>
            LineOf(UtcTime.Format(one.Purged), UtcTime.Format(one.Deleted), ByteCount.Format(one.Bytes), PathOf(one))
        );
        if (entries.Count > 0)
            lines.Insert(0, LineOf("PURGED", "DELETED", "SIZE", "PATH"));
        else
            lines.Add($"no entry was purged early in the last {BinLosses.Lifetime.Days} days");
        if (all.Sum(losses => (long)losses.Count - losses.Latest.Length) is > 0 and var unlisted)
            lines.Add($"earlier entries that are not listed: {unlisted}");
        return AdminOperation.Part(AdminContext, Facts, [.. entries.Select(RecordOf)], [.. lines]);
    }

    private static string LineOf(string purged, string deleted, string size, string path) =>
        $"{purged, -20}  {deleted, -20}  {size, 8}  {path}";

    private static string PathOf(LostEntry entry) => entry.IsTree ? $"{entry.Path}/" : entry.Path;

    private static AdminRecord RecordOf(LostEntry entry) =>
        AdminRecord
            .Empty.Add("restore-path", entry.Path)
            .Add("type", entry.IsTree ? "recursive-dir" : "file")
            .Add("size", entry.Bytes)
            .Add("deletion-time", (ulong)entry.Deleted)
            .Add("purge-time", (ulong)entry.Purged);

    /// <param name="names">The names of the bins, or null for all.</param>
    private async Task<List<BinLosses>> ReadLossesAsync(HashSet<string>? names)
    {
        var rows = new BinNoticeRows(Facts, Context);
        if (names is null)
            return await rows.ReadLossesAsync(null);

        var all = new List<BinLosses>();
        var bins = names.Select(AccountBin.Parse).OfType<AccountBin>();
        foreach (var bin in bins.Select(BinNoticeRows.MainBinOf).Distinct())
            all.AddRange(await rows.ReadLossesAsync(bin));
        return all;
    }
}
