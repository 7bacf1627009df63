using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>What the user of a home, or a team's member, is told about its recycle bin.</summary>
/// <param name="Bytes">The size of the files in the bin.</param>
internal sealed record BinSummary(ulong Bytes, BinNotices Notices, BinLosses Losses)
{
    public static readonly BinSummary Empty = new(0, BinNotices.None, BinLosses.None);

    /// <summary>The lines about early purges, both announced and past.</summary>
    public IEnumerable<string> Lines
    {
        get
        {
            if (Notices.Notices is [var first, ..])
                yield return $"the bin is over its allowance: {Describe(Notices.Count, Notices.Bytes)} will be purged "
                    + $"early, beginning at {UtcTime.Format(first.Due)}; see 'eos recycle ls -H'";
            if (Losses.Count > 0)
                yield return $"purged early since {UtcTime.Format(Losses.First)}: "
                    + $"{Describe(Losses.Count, Losses.Bytes)}; see 'eos recycle purged'";
        }
    }

    /// <summary>Describes some entries, as in <c>2 entries with 5 MB</c>.</summary>
    public static string Describe(ulong count, ulong bytes) =>
        $"{count} {(count == 1 ? "entry" : "entries")} with {ByteCount.Format(bytes)}";

    public static string DescribeLifetime(RecyclePolicy policy) =>
        policy.Lifetime.Days >= 2 ? $"{policy.Lifetime.Days} days" : $"{(long)policy.Lifetime.TotalMinutes} min";

    /// <summary>Returns the home and the teams of a user.</summary>
    public static List<HistoryHolder> HoldersOf(uint uid, OperationFacts facts)
    {
        var accounts = facts.Users().Accounts;
        var teams = accounts.TeamsOf(uid).Select(gid => HistoryHolder.Of(accounts.Team(gid)!));
        return [.. accounts.User(uid) is { } user ? teams.Prepend(HistoryHolder.Of(user)) : teams];
    }

    public static async Task<BinSummary> ReadAsync(
        HistoryHolder holder,
        OperationFacts facts,
        IOperationContext context
    )
    {
        var (rows, bin) = (new BinNoticeRows(facts, context), BinNoticeRows.MainBinOf(holder));
        var usage = await new BinMeter(facts, context).MeasureAsync(holder);
        var notices = usage is { Physical: 0 } ? BinNotices.None : await rows.ReadNoticesAsync(bin);
        return new(usage?.Logical ?? 0, notices, (await rows.ReadLossesAsync(bin)).FirstOrDefault(BinLosses.None));
    }

    public AdminRecord AddTo(AdminRecord record) =>
        record
            .Add("bindue", Notices.Count)
            .Add("binduetime", (ulong)(Notices.Notices.FirstOrDefault()?.Due ?? 0))
            .Add("binpurged", Losses.Count)
            .Add("binpurgedtime", (ulong)Losses.Last);
}
