using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Raft;
using Eos.Roster;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host;

/// <summary>Reads the members and candidates of the Raft group on any node, and changes them on the leader.</summary>
/// <param name="member">This node's Raft member, or <c>Nobody</c> if it has none.</param>
internal sealed class GroupMembers(GroupRows rows, IActorRef member, int maxVoters, NodeRoster roster)
{
    private const string Members = RosterState.MembersRow,
        Candidates = "qdb/candidates/";

    /// <summary>The number of consecutive polls with the leader outside the home site before taking over.</summary>
    private const int PollsBeforeTakeover = 5;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private int _pollsWithRemoteLeader;

    /// <summary>The configuration version and the members for which the leader last had nothing to do.</summary>
    private (ulong Version, string Members)? _idleAt;

    /// <summary>Returns the voters and observers as last published by the leader.</summary>
    public async Task<ImmutableArray<string>> ReadAsync() =>
        [
            .. (await rows.ReadAsync(Members))
                .GetValueOrDefault("", "")
                .Split(' ', StringSplitOptions.RemoveEmptyEntries),
        ];

    public Task<ImmutableSortedDictionary<string, string>> ReadCandidatesAsync() => rows.ReadAsync(Candidates);

    /// <summary>Checks whether another member at the given site could become a voter.</summary>
    public async Task<bool> CanAddVoterAsync(string site)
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

    /// <summary>Returns the status of this node's member, or null if it has none.</summary>
    public async Task<MemberStatus?> DescribeAsync() =>
        member.IsNobody() ? null : await AskAsync<MemberStatus>(new DescribeMember());

    /// <summary>Changes the membership and waits for the commit. Call only on the leader.</summary>
    public async Task ChangeAsync(RaftProtocol.Change change, MemberId other)
    {
        await SendCommandAsync(new ChangeMember(change, other));
        await PublishAsync();
    }

    /// <summary>Asks the leader to transfer leadership to this node's member.</summary>
    public Task LeadAsync() => SendCommandAsync(new Coup());

    /// <summary>Takes over from a leader at another site if this is the home site's first ready voter.</summary>
    public async Task LeadAtHomeAsync()
    {
        var now = roster.Last;
        var home = Sites.Of(now).HomeNodes;
        var leader = now.Running.FirstOrDefault(info => info.Voters.Length > 0);
        var ready = now
            .Running.Where(info => info.MemberTrouble.Length == 0 && home.Contains(info.Address))
            .Select(info => info.Address)
            .Intersect(now.Voters)
            .Except(now.Drains.Keys)
            .Except(leader?.UnreachedVoters.Split(' ') ?? []);
        var isDue =
            leader is not null && !home.Contains(leader.Address) && ready.FirstOrDefault() == roster.Self.Address;
        _pollsWithRemoteLeader = isDue ? _pollsWithRemoteLeader + 1 : 0;
        if (_pollsWithRemoteLeader < PollsBeforeTakeover)
            return;
        _pollsWithRemoteLeader = 0;
        await LeadAsync();
    }

    /// <summary>On the leader, takes the next step in turning candidates into voters.</summary>
    public async Task AdvanceAsync()
    {
        if (await DescribeAsync() is not { Leadership.Serves: true } status)
            return;
        var current = (roster.Last.Version, Members: string.Join(' ', status.Membership.All));
        if (current == _idleAt)
            return;

        await rows.SetAsync(Members, current.Members);
        var requests = new RejoinRequests(rows);
        if (await requests.ReadAsync() is [var damaged, ..])
        {
            await RejoinAsync(damaged, status.Membership);
            await requests.CompleteAsync(damaged);
            return;
        }

        var candidates = await ReadCandidatesAsync();
        if (candidates.IsEmpty)
        {
            _idleAt = current;
            return;
        }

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

    /// <summary>On the leader, stores the member list. Returns null on any other node.</summary>
    public async Task PublishAsync()
    {
        if (await DescribeAsync() is { Leadership.Serves: true } status)
            await rows.SetAsync(Members, string.Join(' ', status.Membership.All));
    }

    /// <summary>Removes a member and adds it again. An observer that is not a candidate stays an observer.</summary>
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

    private async Task SendCommandAsync(object order)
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
            throw new EosException(Errno.TryAgain, "the metadata store did not respond in time: see 'eos qdb ls'");
        }
    }
}
