using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Reads the bins and quota nodes of homes and teams, and charges the first to the second.</summary>
internal sealed class BinMeter(OperationFacts facts, IOperationContext context) : RecycleBinClient(facts, context)
{
    public static AccountBin[] BinsOf(HistoryHolder holder) =>
        holder.Kind == "team"
            ? [new AccountBin(BinKind.Team, holder.Owner.Gid), new AccountBin(BinKind.PrivateTeam, holder.Owner.Gid)]
            : [AccountBin.OfUser(holder.Owner.Uid)];

    /// <summary>Adds up the usage of all owners.</summary>
    public static Usage Sum(ImmutableArray<OwnerUsage> table) =>
        table.Aggregate(default(Usage), (sum, row) => sum + row.Usage);

    /// <summary>Returns the totals of a holder's bins, which lag by seconds, or null if one is unreadable.</summary>
    public async Task<Usage?> MeasureAsync(HistoryHolder holder)
    {
        var sum = default(Usage);
        foreach (var bin in BinsOf(holder))
        {
            var ((_, reply), end) = await AskAtAsync(Bin.Child($"{bin}"), ReadQuota);
            if (reply is QuotaProtocol.QuotaRead read)
                sum += Sum(read.Usage);
            else if (end is not Refused { Why: Errno.NoEntry })
                return null;
        }

        return sum;
    }

    /// <summary>Returns null if the holder's directory is missing, is not a quota node, or has another owner.</summary>
    public async Task<QuotaProtocol.QuotaRead?> ReadNodeAsync(HistoryHolder holder)
    {
        var ((_, reply), _) = await AskAtAsync(EosPath.ParseUnchecked(holder.Path), ReadQuota);
        if (reply is not QuotaProtocol.QuotaRead { Self.IsQuotaNode: true } node)
            return null;

        var owner = node.Self.Owner;
        var isOwn = holder.Kind == "team" ? owner.Gid == holder.Owner.Gid : owner.Uid == holder.Owner.Uid;
        return isOwn ? node : null;
    }

    /// <summary>Stores a charge unless the node has it already, and returns the node's new state.</summary>
    public async Task<QuotaNode> ChargeAsync(QuotaProtocol.QuotaRead node, HistoryCharge charge)
    {
        var charged = node.Book.WithHistory(charge);
        if (!charged.History.SequenceEqual(node.Book.History))
            await ChangeWithOwnIdAsync(call => new TreeSnapshotSpaceProtocol.ChargeHistory(
                node.Directory,
                call,
                charge
            ));
        return charged;
    }

    /// <summary>Returns the usage in buckets that counts against a holder's limits.</summary>
    public Task<ImmutableArray<OwnerUsage>> ReadBucketsAsync(HistoryHolder holder) =>
        Quota.ReadBucketsAsync(holder.Kind == "team" ? null : Facts.Users().Accounts.User(holder.Owner.Uid));

    private IForDirectory ReadQuota(DirectoryId directory) => new QuotaProtocol.ReadQuota(directory, Facts.NewOp());
}
