using Akka.Actor;
using Eos.Host;
using Eos.Kernel;
using Eos.Raft;
using Eos.Roster;
using Eos.Tests.Support;
using static Eos.Raft.RaftNodeProtocol;
using Change = Eos.Raft.RaftProtocol.Change;

namespace Eos.Tests.Cluster;

/// <summary>
/// Interrupts the membership changes that take several steps. The rows are in a real store, and the test acts as the
/// Raft leader. A member's host is also its site.
/// </summary>
public sealed class MemberChangeTests : IAsyncLifetime
{
    private KvNodes _store = null!;
    private MemberStatus _template = null!;
    private GroupMembers _members = null!;
    private RejoinRequests _requests = null!;
    private Membership _group = Membership.FromVoters([new("a:1"), new("a:2"), new("a:3")]);
    private MemberId _leader = new("a:1");
    private MemberId? _offline;
    private (Change Change, bool IsApplied)? _interruption;
    private bool _canCommit = true;
    private ulong _version;

    public async Task InitializeAsync()
    {
        _store = await KvNodes.Start(1);
        _template = await (await _store.Leader()).Describe();
        var rows = new GroupRows(_store[0].Client);
        _members = new GroupMembers(rows, _store[0].System.ActorOf(Props.Create(() => new Leader(this))), 3, Roster);
        _requests = new RejoinRequests(rows);
    }

    public async Task DisposeAsync() => await _store.DisposeAsync();

    [Fact]
    public async Task An_interrupted_swap_is_finished_by_any_leader()
    {
        var start = _group with { Observers = [new("b:1")] };
        foreach (var interruption in Interruptions(Change.Promote, Change.Demote))
        foreach (var next in start.Voters)
        {
            _group = start;
            _leader = new("a:1");
            await _members.NominateAsync("b:1");

            await InterruptAsync(interruption);
            _leader = _group.Voters.Contains(next) ? next : _leader;
            await SettleAsync();

            Assert.Equal("aab", string.Concat(_group.Voters.Select(voter => voter.Value[0])));
            Assert.Equal([Assert.Single(_group.Observers).Value], (await _members.ReadCandidatesAsync()).Keys);
        }
    }

    [Fact]
    public async Task An_interrupted_and_repeated_rejoin_keeps_the_role_and_is_no_final_removal()
    {
        var start = _group = _group with { Observers = [new("a:4")] };
        foreach (var interruption in Interruptions(Change.Remove, Change.AddObserver))
        foreach (var member in start.All.Skip(2))
        {
            await _requests.AskAsync(member);
            await InterruptAsync(interruption);
            Assert.False(await _requests.IsRemovedAsync(member));

            await _requests.AskAsync(member);
            await _members.AdvanceAsync();
            Assert.Empty(await _requests.ReadAsync());
            Assert.DoesNotContain(member, _group.Voters);
            Assert.False(await _requests.IsRemovedAsync(member));

            await SettleAsync();
            Assert.Equal(start.Voters, _group.Voters);
            Assert.Equal(start.Observers, _group.Observers);
            Assert.Empty(await _members.ReadCandidatesAsync());
        }
        Assert.True(await _requests.IsRemovedAsync(new("a:5")));
    }

    [Fact]
    public async Task Neither_an_uncommitted_removal_nor_an_earlier_one_completes_a_request()
    {
        await _requests.AskAsync(new("a:3"));
        await InterruptAsync((Change.Remove, IsApplied: true));
        _canCommit = false;

        await Assert.ThrowsAsync<EosException>(_members.AdvanceAsync);
        var earlier = Assert.Single(await _requests.ReadAsync());

        var later = await _requests.AskAsync(earlier.Member);
        await _requests.CompleteAsync(earlier);
        Assert.Equal(later, Assert.Single(await _requests.ReadAsync()).Id);
    }

    [Theory]
    [InlineData("a:1")]
    [InlineData("a:2")]
    public async Task The_request_of_a_member_that_has_its_files_back_blocks_no_other(string returned)
    {
        _offline = new("a:3");
        await _requests.AskAsync(new(returned));
        await _requests.AskAsync(_offline.Value);

        await SettleAsync();
        Assert.Empty(await _requests.ReadAsync());

        _offline = null;
        await SettleAsync();
        Assert.Equal(3, _group.Voters.Count);
    }

    private static IEnumerable<(Change, bool)> Interruptions(params Change[] changes) =>
        changes.SelectMany(change => new[] { (change, false), (change, true) });

    private async Task InterruptAsync((Change Change, bool IsApplied) interruption)
    {
        _interruption = interruption;
        await Assert.ThrowsAsync<EosException>(_members.AdvanceAsync);
        _interruption = null;
    }

    private async Task SettleAsync()
    {
        for (var step = 0; step < 4; step++)
            await _members.AdvanceAsync();
    }

    private RosterState Roster()
    {
        var infos = _group.All.Select(member => new NodeInfo(new(member.Value, 1), member.Value, "1", Levels.Current)
        {
            Geotag = member.Value[..1],
        });
        return new RosterState(++_version, [.. infos], []);
    }

    private MemberStatus Describe()
    {
        var replicas =
            from member in _group.All.Except([_leader])
            let standing = member == _offline ? ReplicaStanding.Offline : ReplicaStanding.UpToDate
            select new ReplicaStatus(member, MemberEndpoints.None, standing, default, 0, 0, "");
        var identity = _template.Identity with { Self = _leader };
        return _template with { Identity = identity, Membership = _group, Replicas = [.. replicas] };
    }

    private object Apply(Change change, MemberId member)
    {
        var voters = change == Change.Promote ? _group.Voters.Add(member) : _group.Voters.Remove(member);
        var observes = change is Change.AddObserver or Change.Demote;
        if (!_canCommit || member == _leader || voters.Count(voter => voter != _offline) <= voters.Count / 2)
            return new NotDone(null, "refused", Unknown: false);

        if (_interruption != (change, false))
            _group = new(0, voters, observes ? _group.Observers.Add(member) : _group.Observers.Remove(member));
        return _interruption?.Change == change ? new NotDone(null, "interrupted", Unknown: true) : new Done();
    }

    private sealed class Leader : ReceiveActor
    {
        public Leader(MemberChangeTests test)
        {
            Receive<DescribeMember>(_ => Sender.Tell(test.Describe()));
            Receive<ChangeMember>(request => Sender.Tell(test.Apply(request.Change, request.Member)));
        }
    }
}
