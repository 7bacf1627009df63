using Eos.Kernel;
using Eos.Raft;
using Eos.Roster;
using static Eos.Admin.NodeAdminProtocol;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Raft.RaftNodeProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Host;

/// <summary>Runs <c>eos qdb …</c> commands on the leader, except <c>lead</c>, which runs on the named member.</summary>
internal sealed class QdbMemberCommands(NodeNames names, GroupMembers members)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private const int MaxLeaderPolls = 100;

    /// <returns>The response, or null if the command is for another node.</returns>
    public async Task<Answer?> RunAsync(Order order)
    {
        if (await members.DescribeAsync() is not { } status)
            return null;
        if (order.Verb == "lead")
            return await LeadAsync(order.Argument(0), status);
        if (!status.Leadership.Serves)
            return null;

        var infos = await names.ReadAsync();
        if (order.Verb == "ls")
            return List(status, infos.NodeInfos, await members.ReadCandidatesAsync());
        var member = new MemberId(NodeNames.Find(infos, order.Argument(0))?.Address ?? order.Argument(0));
        return Success(
            order.Verb == "add"
                ? await AddAsync(member, order.Options.ContainsKey("observer"), status.Membership)
                : await ChangeAsync(order.Verb, member, status)
        );
    }

    private async Task<string> AddAsync(MemberId member, bool staysObserver, Membership now)
    {
        var port = member.Value[(member.Value.LastIndexOf(':') + 1)..];
        var host = NodeNames.HostOf(member.Value).Trim('[', ']');
        if (Uri.CheckHostName(host) == UriHostNameType.Unknown || !Digits.TryParse(port, out ushort _))
            throw new EosException(Errno.Invalid, $"'{member}' is not a valid host:port");
        if (now.Voters.Contains(member))
            return $"{member} is already a voter";
        if (!staysObserver)
            await members.NominateAsync(member.Value);
        else if (!now.Knows(member))
            await members.ChangeAsync(Change.AddObserver, member);
        return staysObserver
            ? $"{member} is an observer"
            : $"added {member}; it becomes a voter when that gives an odd number of voters, up to eos.qdb.voters";
    }

    private async Task<string> ChangeAsync(string verb, MemberId member, MemberStatus status)
    {
        var now = status.Membership;
        if (!now.Knows(member))
            throw new EosException(
                Errno.NoEntry,
                $"'{member}' is not a member of the metadata store: see 'eos qdb ls'"
            );
        if (member == status.Identity.Self && verb != "promote")
            throw new EosException(Errno.Busy, $"{member} is the leader: run 'eos qdb lead' with another member first");
        var (change, isDue, text) = verb switch
        {
            "promote" => (Change.Promote, !now.Voters.Contains(member), "is a voter"),
            "demote" => (Change.Demote, now.Voters.Contains(member), "is an observer"),
            _ => (Change.Remove, true, "is no longer a member"),
        };
        if (change != Change.Promote)
            await members.WithdrawAsync(member.Value);
        if (isDue)
            await members.ChangeAsync(change, member);
        return $"{member} {text}";
    }

    private async Task<Answer?> LeadAsync(string arg, MemberStatus status)
    {
        if (!await names.IsSelfAsync(arg))
            return null;
        if (!status.Leadership.Serves)
            await members.LeadAsync();
        using var timer = new PeriodicTimer(PollInterval);
        for (var looks = 0; looks < MaxLeaderPolls; looks++)
        {
            if (await members.DescribeAsync() is { Leadership.Serves: true })
                return Success($"{names.Self.Address} is the leader");
            await timer.WaitForNextTickAsync();
        }
        throw new EosException(
            Errno.TimedOut,
            $"{names.Self.Address} did not become the leader in time: see 'eos qdb ls'"
        );
    }

    private Answer List(
        MemberStatus status,
        IReadOnlyList<NodeInfo> infos,
        IReadOnlyDictionary<string, string> candidates
    )
    {
        return new Answer(names.Self.Address, [.. status.Membership.All.Select(RecordOf)], []);

        AdminRecord RecordOf(MemberId member)
        {
            var replica = status.Replicas.FirstOrDefault(other => other.Member == member);
            var isLeader = member == status.Identity.Self;
            var role =
                isLeader ? "leader"
                : status.Membership.Voters.Contains(member) ? "voter"
                : candidates.ContainsKey(member.Value) ? "candidate"
                : "observer";
            var standing = isLeader ? ReplicaStanding.UpToDate : replica?.Standing ?? ReplicaStanding.Offline;
            var has = isLeader ? status.Log.Committed : replica?.Match ?? LogIndex.None;
            return AdminRecord
                .Empty.Add("member", member.Value)
                .Add("name", infos.FirstOrDefault(info => info.Address == member.Value)?.Name ?? "")
                .Add("role", role)
                .Add("state", standing == ReplicaStanding.UpToDate ? "up-to-date" : $"{standing}".ToLowerInvariant())
                .Add("behind", status.Log.Committed.Value - Math.Min(status.Log.Committed.Value, has.Value))
                .Add("version", isLeader ? status.Identity.Version : replica?.Version ?? "");
        }
    }

    private Answer Success(string text) => new(names.Self.Address, [], [$"success: {text}"]);
}
