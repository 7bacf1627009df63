using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Raft;
using Eos.Roster;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host;

/// <summary>Reads the members and candidates of the Raft group on any node, and changes them on the leader.</summary>
/// <param name="member">This node's Raft member, or <c>Nobody</c> if it has none.</param>
internal sealed class GroupMembers(GroupRows rows, IActorRef member, int maxVoters, Func<RosterState> roster)
{
    private const string Members = RosterState.MembersRow,
        Candidates = "qdb/candidates/";

    /// <summary>The number of consecutive polls with the leader outside the home site before taking over.</summary>
    private const int PollsBeforeTakeover = 5;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly RejoinRequests _rejoins = new(rows);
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
        var counts = all.Select(Sites.Of(roster()).SiteOf)
            .Where(one => one.Length > 0)
            .CountBy(one => one)
            .ToDictionary();
        return all.Count < maxVoters
            || (
                site.Length > 0
                && counts.GetValueOrDefault(site) < Math.Min(maxVoters / 2, counts.Values.DefaultIfEmpty().Max() - 1)
            );
    }

    /// <summary>Checks for a candidate whose node has never started, as after a crash while it was joining.</summary>
    public async Task<bool> IsUnstartedCandidateAsync(string place)
    {
        var hasStarted = (await rows.ReadAsync(RosterState.InfoRowOf(place))).ContainsKey("");
        return !hasStarted && (await ReadCandidatesAsync()).ContainsKey(place);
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
    public async Task LeadAtHomeAsync(string ownAddress)
    {
        var now = roster();
        var home = Sites.Of(now).HomeNodes;
        var leader = now.Running.FirstOrDefault(info => info.Voters.Length > 0);
        var ready = now
            .Running.Where(info => info.MemberTrouble.Length == 0 && home.Contains(info.Address))
            .Select(info => info.Address)
            .Intersect(now.Voters)
            .Except(now.Drains.Keys)
            .Except(leader?.UnreachedVoters.Split(' ') ?? []);
        var isDue = leader is not null && !home.Contains(leader.Address) && ready.FirstOrDefault() == ownAddress;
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
        var current = (roster().Version, Members: string.Join(' ', status.Membership.All));
        if (current == _idleAt)
            return;

        await rows.SetAsync(Members, current.Members);
        if (await _rejoins.ReadAsync() is [_, ..] requests)
        {
            await RejoinAnyAsync(requests, status);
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
        var siteOf = Sites.Of(roster()).SiteOf;
        var ready = upToDate.Where(other => candidates.ContainsKey(other.Value));
        var self = status.Identity.Self;
        if (VoterRules.FindUnfinishedSwap(status.Membership, candidates, self, siteOf) is var (promoted, extra))
            await SwapAsync(promoted, extra, status.Membership);
        else if (VoterRules.Next(status.Membership, candidates, upToDate, maxVoters, siteOf) is var (change, other))
            await ChangeAsync(change, other);
        else if (VoterRules.FindSwap(status.Membership, ready, self, siteOf) is var (candidate, voter))
            await SwapAsync(candidate, voter, status.Membership);

        var members = (await DescribeAsync())!.Membership;
        await rows.ChangeAsync(Candidates, all => VoterRules.Settle(members, all));
    }

    /// <summary>On the leader, stores the member list. Returns null on any other node.</summary>
    public async Task PublishAsync()
    {
        if (await DescribeAsync() is { Leadership.Serves: true } status)
            await rows.SetAsync(Members, string.Join(' ', status.Membership.All));
    }

    /// <summary>Gives a voter's vote to a candidate. The plan is stored first, for a later leader.</summary>
    private async Task SwapAsync(MemberId candidate, MemberId voter, Membership now)
    {
        await rows.ChangeAsync(Candidates, all =>
            VoterRules.Settle(now, all).SetItem(voter.Value, VoterRules.YieldsTo(candidate))
        );
        if (!now.Voters.Contains(candidate))
            await ChangeAsync(RaftProtocol.Change.Promote, candidate);
        await ChangeAsync(RaftProtocol.Change.Demote, voter);
        await NominateAsync(voter.Value);
    }

    /// <summary>
    /// Completes one request. A member that has got its files back leaves its request behind, and may be the leader or
    /// be needed for a quorum. So those that are offline come first.
    /// </summary>
    private async Task RejoinAnyAsync(List<RejoinRequest> requests, MemberStatus status)
    {
        var request = requests.MinBy(one =>
            status.Replicas.Any(other => other.Member == one.Member && other.Standing != ReplicaStanding.Offline)
        )!;
        if (request.Member != status.Identity.Self)
            await RejoinAsync(request, status.Membership);
        await _rejoins.CompleteAsync(request);
    }

    /// <summary>
    /// Removes a member and adds it again. An observer that is not a candidate stays an observer. The role is stored
    /// first, for a later attempt.
    /// </summary>
    private async Task RejoinAsync(RejoinRequest request, Membership now)
    {
        var other = request.Member;
        var isCandidate = (await ReadCandidatesAsync()).ContainsKey(other.Value);
        if (request.StaysObserver || (now.Observers.Contains(other) && !isCandidate))
            await _rejoins.MarkObserverAsync(other);
        else
            await rows.SetAsync(Candidates + other.Value, VoterRules.New);

        if (now.Knows(other))
            await ChangeAsync(RaftProtocol.Change.Remove, other);

        // An earlier attempt's removal may be uncommitted. Only this commit proves that the member has no vote.
        await ChangeAsync(RaftProtocol.Change.AddObserver, other);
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
