using System.Text.Json;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Stores the <see cref="BinNotices"/> and <see cref="BinLosses"/> of homes and teams.</summary>
/// <remarks>If the metadata store does not respond, the operation is given up.</remarks>
internal sealed class BinNoticeRows(OperationFacts facts, IOperationContext context)
{
    private const string NoticeRows = "bin-notice/",
        LossRows = "bin-loss/",
        NoResponse = "the metadata store does not respond";

    /// <summary>Returns the bin whose name is in the keys of the rows. A team's two bins share them.</summary>
    public static AccountBin MainBinOf(AccountBin bin) => bin.IsOfTeam ? bin with { Kind = BinKind.Team } : bin;

    public static AccountBin MainBinOf(HistoryHolder holder) => BinMeter.BinsOf(holder)[0];

    public async Task<BinNotices> ReadNoticesAsync(AccountBin bin) =>
        (await ReadAsync<BinNotices>(KeyOf(NoticeRows, bin))).Values.FirstOrDefault(BinNotices.None);

    /// <summary>Returns the bins that have notices.</summary>
    public async Task<IEnumerable<AccountBin>> ListNoticedAsync() =>
        (await ReadAsync<BinNotices>(NoticeRows))
            .Keys.Select(key => AccountBin.Parse(key.Split('/')[1]))
            .OfType<AccountBin>();

    public Task WriteAsync(AccountBin bin, BinNotices notices) =>
        WriteAsync(KeyOf(NoticeRows, bin), notices.Notices.IsEmpty ? null : JsonSerializer.Serialize(notices));

    /// <summary>Returns the recent losses of one home or team or, without a bin, of all.</summary>
    public async Task<List<BinLosses>> ReadLossesAsync(AccountBin? bin) =>
        [
            .. (await ReadAsync<BinLosses>(bin is { } one ? KeyOf(LossRows, one) : LossRows)).Values.Where(losses =>
                !losses.HasExpired(facts.Now)
            ),
        ];

    public Task WriteAsync(AccountBin bin, BinLosses losses) =>
        WriteAsync(KeyOf(LossRows, bin), JsonSerializer.Serialize(losses));

    public async Task RemoveExpiredLossesAsync()
    {
        foreach (var (key, losses) in await ReadAsync<BinLosses>(LossRows))
            if (losses.HasExpired(facts.ExpiryTime))
                await WriteAsync(key, null);
    }

    /// <summary>Rows are read by prefix, so a key ends with a slash.</summary>
    private static string KeyOf(string prefix, AccountBin bin) => $"{prefix}{MainBinOf(bin)}/";

    private async Task<Dictionary<string, T>> ReadAsync<T>(string prefix)
    {
        if (await context.AskInstanceAsync(new InstanceProtocol.ReadRows(prefix)) is InstanceProtocol.Rows rows)
            return rows.Values.ToDictionary(row => row.Key, row => JsonSerializer.Deserialize<T>(row.Value)!);

        await context.GiveUpAsync(NoResponse);
        return [];
    }

    private async Task WriteAsync(string key, string? value)
    {
        var request = new InstanceProtocol.WriteRows(Revision.None.AndRow(key, value).Rows);
        if (await context.AskInstanceAsync(request) is not InstanceProtocol.RowWritten)
            await context.GiveUpAsync(NoResponse);
    }
}
