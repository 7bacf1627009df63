using Eos.Identity;
using Eos.Instance;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The shares that a change of accounts would revive, and that must end with it: those that a returning member made
/// during an earlier membership, and those by or with a removed account whose id is used again.
/// </summary>
internal sealed class DormantShares(List<Share> shares, OperationFacts facts)
{
    public static async Task<DormantShares> FindAsync(
        InstanceState instance,
        Revision change,
        OperationFacts facts,
        IOperationContext context
    )
    {
        var edits = instance.EditsFor(
            from row in change.Values
            let name = InstanceRows.Split(row.Key)
            select (name.Section, name.Key, row.Value)
        );
        var search = new Search(AccountTable.Of(instance), AccountTable.Of(instance.With(edits)), facts, context);
        var related = edits.SelectMany(edit => RelatedTo(edit, ShareTable.Of(instance))).DistinctBy(share => share.Id);
        var dormant = new List<Share>();
        foreach (var share in related.Where(one => !one.HasExpired(facts.Now)))
        {
            if (search.HasReusedId(share) || await search.IsOfEarlierMembershipAsync(share))
                dormant.Add(share);
        }

        return new(dormant, facts);
    }

    /// <summary>Adds the removal of the shares to the change.</summary>
    public Revision EndWith(Revision change, InstanceState now) =>
        change.Refusal is null && shares.Count > 0 ? ShareRemoval.AddTo(change, shares, now, facts) : change;

    public IEnumerable<string> Describe(UserBook users) => ShareRemoval.Describe(shares, users);

    /// <summary>Returns the shares by and with a changed account, and those by the new members of a team.</summary>
    private static IEnumerable<Share> RelatedTo(RowEdit edit, ShareTable table)
    {
        if (edit is { Section: AccountSections.User, After: { } user } && AccountTable.ParseUser(user).Uid is var uid)
            return table.OwnedBy(uid).Concat(table.ReceivedBy(ShareKind.User, uid));
        if (edit is not { Section: AccountSections.Team, After: { } row })
            return [];

        var team = AccountTable.ParseTeam(row);
        var earlier =
            edit.Before is { } old && AccountTable.ParseTeam(old) is { IsRemoved: false } was ? was.Members : [];
        return table
            .ReceivedBy(ShareKind.Team, team.Gid)
            .Concat(team.Members.Except(earlier).SelectMany(table.OwnedBy));
    }

    private sealed class Search(
        AccountTable before,
        AccountTable after,
        OperationFacts facts,
        IOperationContext context
    ) : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
    {
        public bool HasReusedId(Share share) =>
            IsReusedUid(share.Owner)
            || (share.Kind == ShareKind.User && IsReusedUid(share.With))
            || (share.Kind == ShareKind.Team && IsReusedGid(share.With));

        public async Task<bool> IsOfEarlierMembershipAsync(Share share)
        {
            var joined = after.TeamsOf(share.Owner).Except(before.TeamsOf(share.Owner)).ToList();
            if (joined.Count == 0)
                return false;

            var paths = await LocateAsync(share.Entry);
            Context.NoteProgress();
            if (paths.Find(one => !IsRemovedForHolders(one)) is not { } path)
                return joined.Exists(gid => IsInTeam(share.Path, gid) || paths.Exists(one => IsInBinOf(one, gid)));
            if (await OwnerReadsAsync(share, path, before))
                return false;
            return joined.Exists(gid => IsInTeam($"{path}", gid)) || await OwnerReadsAsync(share, path, after);
        }

        private bool IsReusedUid(uint uid) =>
            (before.User(uid)?.IsRemoved, after.User(uid)?.IsRemoved) is (true, false);

        private bool IsReusedGid(uint gid) =>
            (before.Team(gid)?.IsRemoved, after.Team(gid)?.IsRemoved) is (true, false);

        private bool IsInTeam(string path, uint gid) =>
            Array.Exists([before.Team(gid), after.Team(gid)], team =>
                team is { Directory.Length: > 0 } && Scopes.IsWithin(path, team.Directory)
            );

        private bool IsInBinOf(EosPath path, uint gid) =>
            Array.Exists([BinKind.Team, BinKind.PrivateTeam], kind =>
                RecycleBin.IsInside(
                    path,
                    RecycleBin.Root(Facts.Settings.Instance).Child($"{new AccountBin(kind, gid)}")
                )
            );

        private async Task<List<EosPath>> LocateAsync(SharedEntry entry)
        {
            var paths = new List<EosPath>();
            foreach (var spot in await ShareLocations.ReadAsync(Context, entry))
            {
                if (await AscendAsync(spot.Directory, new([spot.Name])) is { } path)
                    paths.Add(path);
            }

            return paths;
        }

        /// <summary>Ignores whether the owner is disabled, as the users of a mirror are until its promotion.</summary>
        private Task<bool> OwnerReadsAsync(Share share, EosPath path, AccountTable accounts)
        {
            var owner = ShareWalk.MapOwner(share, Who.Host, Facts.Users().With(accounts), Facts);
            return new OwnerView(HeadOf(Call), owner, Facts, Context).MayReadAsync(path);
        }
    }
}
