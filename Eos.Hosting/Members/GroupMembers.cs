using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Raft;
using Eos.Roster;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host;

/// <summary>Who belongs to the group and who is to, as any node can read it, and as its leader changes it.</summary>
/// <param name="member">This node's member; nobody where it has none.</param>
internal sealed class GroupMembers(GroupRows rows, IActorRef member, int maxVoters, NodeRoster roster)
{
    private const string Members = RosterState.MembersRow,
        Candidates = "qdb/candidates/";

    /// <summary>How often in a row this member must find the leader away before it takes the lead.</summary>
    private const int LooksBeforeLead = 5;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private int _looksWithLeaderAway;

    /// <summary>Voters and observers, as the leader has last written them down.</summary>
    public async Task<ImmutableArray<string>> ReadAsync() =>
        [
            .. (await rows.ReadAsync(Members))
                .GetValueOrDefault("", "")
                .Split(' ', StringSplitOptions.RemoveEmptyEntries),
        ];

    public Task<ImmutableSortedDictionary<string, string>> ReadCandidatesAsync() => rows.ReadAsync(Candidates);

    /// <summary>Whether one more member could get a vote.</summary>
    public async Task<bool> HasRoomAsync(string site)
    {
        var all = (await ReadAsync()).Union((await ReadCandidatesAsync()).Keys).ToList();
        var counts = all.Select(Sites.Of(roster.Last).SiteOf)
            .Where(one => one.Length > 0)
            .CountBy(one => one)
            .ToDictionary();
        return all.Count < maxVoters
            || (
                site.Length > 0
                && counts.GetValueOrDefault(site) < Math.Min(maxVoters / 2, counts.Values.DefaultIfEmpty().Max() - 1)
            );
    }

    public Task NominateAsync(string place) =>
        rows.ChangeAsync(Candidates, all => all.ContainsKey(place) ? all : all.Add(place, VoterRules.New));

    public Task WithdrawAsync(string place) => rows.ChangeAsync(Candidates, all => all.SetItem(place, null));

    /// <summary>What this node's member knows; null: there is none.</summary>
    public async Task<MemberStatus?> DescribeAsync() =>
        member.IsNobody() ? null : await AskAsync<MemberStatus>(new DescribeMember());

    /// <summary>Returns when the change is committed. For the leader.</summary>
    public async Task ChangeAsync(RaftProtocol.Change change, MemberId other)
    {
        await OrderAsync(new ChangeMember(change, other));
        await PublishAsync();
    }

    /// <summary>Asks the leader to hand over to this node's member.</summary>
    public Task LeadAsync() => OrderAsync(new Coup());

    /// <summary>Takes the lead from another site, if this is the first voter of the home site that is ready.</summary>
    public async Task LeadAtHomeAsync()
    {
        var now = roster.Last;
        var home = Sites.Of(now).HomeNodes;
        var leader = now.Running.FirstOrDefault(info => info.Voters.Length > 0);
        var ready = now
            .Running.Where(info => info.MemberTrouble.Length == 0 && home.Contains(info.Place))
            .Select(info => info.Place)
            .Intersect(now.Voters)
            .Except(now.Drains.Keys)
            .Except(leader?.UnreachedVoters.Split(' ') ?? []);
        var isDue = leader is not null && !home.Contains(leader.Place) && ready.FirstOrDefault() == roster.Self.Place;
        _looksWithLeaderAway = isDue ? _looksWithLeaderAway + 1 : 0;
        if (_looksWithLeaderAway < LooksBeforeLead)
            return;
        _looksWithLeaderAway = 0;
        await LeadAsync();
    }

    /// <summary>Where this node leads: the next step that makes voters of candidates.</summary>
    public async Task AdvanceAsync()
    {
        if (await PublishAsync() is not { } status)
            return;
        var requests = new RejoinRequests(rows);
        if (await requests.ReadAsync() is [var damaged, ..])
        {
            await RejoinAsync(damaged, status.Membership);
            await requests.CompleteAsync(damaged);
            return;
        }

        var candidates = await ReadCandidatesAsync();
        if (candidates.IsEmpty)
            return;
        var upToDate = status
            .Replicas.Where(other => other.Standing == ReplicaStanding.UpToDate)
            .Select(other => other.Member)
            .ToHashSet();
        var siteOf = Sites.Of(roster.Last).SiteOf;
        var ready = upToDate.Where(other => candidates.ContainsKey(other.Value));
        if (VoterRules.Next(status.Membership, candidates, upToDate, maxVoters, siteOf) is var (change, other))
        {
            await ChangeAsync(change, other);
        }
        else if (VoterRules.FindSwap(status.Membership, ready, status.Identity.Self, siteOf) is var (candidate, voter))
        {
            await ChangeAsync(RaftProtocol.Change.Promote, candidate);
            await ChangeAsync(RaftProtocol.Change.Demote, voter);
            await NominateAsync(voter.Value);
        }

        var members = (await DescribeAsync())!.Membership;
        await rows.ChangeAsync(Candidates, all => VoterRules.Settle(members, all));
    }

    /// <summary>Where this node leads: writes the members down.</summary>
    /// <returns>Null: it does not lead.</returns>
    public async Task<MemberStatus?> PublishAsync()
    {
        if (await DescribeAsync() is not { Leadership.Serves: true } status)
            return null;
        await rows.SetAsync(Members, string.Join(' ', status.Membership.All));
        return status;
    }

    /// <summary>Removes a member and lets it begin again. An observer that is no candidate stays an observer.</summary>
    private async Task RejoinAsync(MemberId other, Membership now)
    {
        var staysObserver = now.Observers.Contains(other) && !(await ReadCandidatesAsync()).ContainsKey(other.Value);
        if (now.Knows(other))
            await ChangeAsync(RaftProtocol.Change.Remove, other);
        if (staysObserver)
            await ChangeAsync(RaftProtocol.Change.AddObserver, other);
        else
            await rows.SetAsync(Candidates + other.Value, VoterRules.New);
    }

    private async Task OrderAsync(object order)
    {
        if (await AskAsync<object>(order) is NotDone not)
            throw not.Unknown
                ? new EosException(Errno.TryAgain, $"{not.Why}; it is not known whether the change was made")
                : new EosException(Errno.Busy, not.Why);
    }

    private async Task<T> AskAsync<T>(object question)
    {
        try
        {
            return await member.Ask<T>(question, Timeout);
        }
        catch (AskTimeoutException)
        {
            throw new EosException(Errno.TryAgain, "the metadata store has not answered in time: see 'eos qdb ls'");
        }
    }
}
