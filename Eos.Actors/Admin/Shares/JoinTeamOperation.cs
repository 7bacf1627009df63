using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>team join</c>. The same change removes the shares that the new members made in the team's directory
/// during an earlier membership, which would otherwise give access again.
/// </summary>
/// <param name="change">The change of the membership.</param>
internal sealed class JoinTeamOperation(
    AdminFacts admin,
    ImmutableArray<uint> members,
    AdminVerdict.Alter change,
    OperationFacts facts
) : ShareOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var ended = Admin.Users.Accounts.Team(Admin.Word(0)) is { } team ? await FindDormantAsync(team) : [];
        return await ChangeInstanceAsync(Revise)
            ?? new Report(Op, [], [.. change.Lines, .. ShareRemoval.Describe(ended, Admin.Users)]);

        Revision Revise(InstanceState now)
        {
            var joined = change.Revise(now);
            return joined.Refusal is null && ended.Count > 0 ? ShareRemoval.AddTo(joined, ended, now, Facts) : joined;
        }
    }

    private async Task<List<Share>> FindDormantAsync(Team team)
    {
        var dormant = new List<Share>();
        var joining = members.Except(team.Members).ToHashSet();
        foreach (var share in CurrentShares.Where(one => joining.Contains(one.Owner)))
        {
            var state = await FindStateAsync(share);
            Context.NoteProgress();
            if (state.Path is null && await IsInDirectoryAsync(share, team))
                dormant.Add(share);
        }

        return dormant;
    }

    private async Task<bool> IsInDirectoryAsync(Share share, Team team)
    {
        var (top, end) = await ResolveDirectoryIdAsync(EosPath.ParseUnchecked(team.Directory));
        if (end is not null)
            return Scopes.IsWithin(share.Path, team.Directory);

        // Only the stored path tells where an entry in the recycle bin would return.
        return Scopes.IsWithin(share.Path, $"{top.Path}")
            || await Facts.ShareLocations.IsWithinAsync(Context, share.Entry, top.Directory, Facts.Now);
    }
}
