using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Charges a tree's preserved files to the quota nodes of homes and teams. A node stores its charge, so the quota check
/// of an upload needs no further query.
/// </summary>
internal sealed class HistoryQuota(DirectoryId mark, OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), TreeSnapshotStore.Keeper, facts, context)
{
    /// <summary>A quota node's charge, including a copy that is about to be made.</summary>
    public sealed record Booking(DirectoryId Node, HistoryCharge Charge);

    public IEnumerable<HistoryHolder> Holders =>
        Accounts.Users.Select(HistoryHolder.Of).Concat(Accounts.Teams.Select(HistoryHolder.Of));

    private AccountTable Accounts => Facts.Users().Accounts;

    private ILookup<string, Team> TeamsByPath => field ??= Accounts.Teams.ToLookup(team => team.Directory);

    /// <summary>Returns the home or team whose quota covers a user's file in a directory.</summary>
    public async Task<HistoryHolder> FindHolderAsync(EosPath directory, uint uid)
    {
        for (var path = directory; !path.IsRoot; path = path.Parent)
        {
            if (Accounts.UserOfHome($"{path}") is { } user)
                return HistoryHolder.Of(user);
            if (TeamsByPath[$"{path}"].FirstOrDefault() is { } team)
                return HistoryHolder.Of(team);
            if ($"{path.Parent}" != ObjectNames.BucketsOf(Facts.Settings.Instance))
                continue;

            var (bucket, _) = await GetCachedDirectoryAsync(path);
            if (bucket is not { Record.IsQuotaNode: true } && Accounts.User(uid) is { CountsBuckets: true } owner)
                return HistoryHolder.Of(owner);
        }
        return HistoryHolder.Other;
    }

    /// <summary>
    /// Stores a holder's charge, or removes it if there is no allowance. Adds the excess to the result.
    /// </summary>
    public async Task<HeldHistory> ChargeAsync(HeldHistory held, HistoryAllowance? allowance)
    {
        if (await ReadNodeAsync(held.Holder) is not var (place, node))
            return held;

        var charge = new HistoryCharge(
            mark,
            held.Holder.Owner,
            allowance is null ? 0 : held.Physical,
            allowance ?? new(0, 0)
        );
        await StoreAsync(new(place.Directory, charge));
        return held with { Node = place.Directory.Value, Excess = HistoryUse.Of(node.WithHistory(charge)).Excess };
    }

    /// <summary>Checks whether the copy of a file fits into the allowance, or else into the quota.</summary>
    /// <returns>The booking to store once the copy exists, or EDQUOT, or neither if nothing is charged.</returns>
    public async Task<(Booking? Booking, Refusal? Error)> BookCopyAsync(EosPath path, FileRecord file, uint writer)
    {
        if (writer == 0 || Facts.Snapshots[mark]?.Allowance is not { } allowance)
            return default;
        var holder = await FindHolderAsync(path.Parent, file.Owner.Uid);
        if (await ReadNodeAsync(holder) is not var (place, node))
            return default;

        var name = PreservedName.Of(file);
        var earlier = await AskAsync(Lookup(name.DirectoryIn(mark), $"{name}"));
        if (earlier is DirectoryProtocol.Found { Entry: FileEntry copy } && copy.File.Content.Size >= file.Content.Size)
            return default;

        var held = node.History.FirstOrDefault(one => one.Mark == mark)?.Bytes ?? 0;
        var charge = new HistoryCharge(mark, holder.Owner, held + Usage.Measure(file).Physical, allowance);
        var (before, after) = (HistoryUse.Of(node), HistoryUse.Of(node.WithHistory(charge)));
        var payer = holder.Owner.Uid == 0 ? holder.Owner with { Uid = writer } : holder.Owner;
        var left =
            after.Excess > before.Excess
                ? await Quota.AskVolumeLeftAsync(place, Facts.Settings.Usual.Space, payer)
                : null;
        if (left is null || before.Excess + left >= after.Excess)
            return (new(place.Directory, charge), null);

        var text =
            $"{ByteCount.Format(file.Content.Size)} fit neither into the snapshot allowance nor into the quota "
            + $"of {holder}; wait for snapshots to expire, or ask an administrator";
        return (null, new(Errno.QuotaExceeded, text));
    }

    /// <summary>
    /// Checks whether snapshots cover a directory, and hold more than the allowance that applies there.
    /// </summary>
    public async Task<bool> IsOverAllowanceAsync(KnownPlace directory, uint uid)
    {
        if (Facts.Snapshots[mark]?.Allowance is null || directory.Record.Exclusion.IsActive)
            return false;
        var holder = await FindHolderAsync(directory.Path, uid);
        return await ReadNodeAsync(holder) is var (_, node) && HistoryUse.Of(node).Excess > 0;
    }

    public Task StoreAsync(Booking booking) =>
        ChangeWithOwnIdAsync(call => new TreeSnapshotSpaceProtocol.ChargeHistory(booking.Node, call, booking.Charge));

    private async Task<(KnownPlace Place, QuotaNode Node)?> ReadNodeAsync(HistoryHolder holder)
    {
        if (holder.Path.Length == 0)
            return null;
        if (await GetCachedDirectoryAsync(EosPath.ParseUnchecked(holder.Path)) is not ({ } place, null))
            return null;

        var reply = await AskAsync(new QuotaProtocol.ReadQuota(place.Directory, Facts.NewOp()));
        return reply is QuotaProtocol.QuotaRead { Self.IsQuotaNode: true } read ? (place, read.Book) : null;
    }
}
