using Akka.Actor;
using Eos.Raft;
using Eos.Tests.Support;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests Raft members that restart with lost or outdated files.</summary>
public class ForgottenMemberTests
{
    [Fact]
    public async Task A_voter_that_lost_its_folder_is_excluded_until_it_is_removed_and_added_again()
    {
        await using var group = await TestGroup.Start(3);
        await group.Write("a=1");
        var lost = (await group.Followers())[0];
        await group.Agreed();
        await Task.WhenAll(group.Members.Select(m => m.Stop()));
        lost.DeleteFiles();
        await Task.WhenAll(group.Members.Select(m => m.Start())); // the others have their known peers on disk
        var why = (await lost.Stopped.WaitAsync(Eventually.Timeout)).Message;
        Assert.Contains(lost.Folder, why, StringComparison.Ordinal);
        Assert.Contains("raft-remove-member", why, StringComparison.Ordinal);
        Assert.Contains("raft-add-observer", (await lost.Describe()).Health.Stopped, StringComparison.Ordinal);
        await group.Write("b=2");
        var leader = await group.Leader();
        Assert.NotSame(lost, leader);
        await Eventually.Is(
            async () => (await leader.Describe()).Replicas.SingleOrDefault(r => r.Member == lost.Id)?.Standing,
            s => s == ReplicaStanding.Offline,
            "nobody hears it"
        );

        await lost.Stop();
        Assert.Equal("done", await leader.Change(new ChangeMember(RaftProtocol.Change.Remove, lost.Id)));
        var removed = (await leader.Describe()).Log.Committed;
        foreach (var other in group.Members.Where(m => m != lost))
            await Eventually.Is(other.Describe, s => s.Log.Committed >= removed, "the removal is known");
        lost.DeleteFiles();
        await lost.Start();
        Assert.Equal("done", await leader.Change(new ChangeMember(RaftProtocol.Change.AddObserver, lost.Id)));
        await Eventually.Is(
            () => leader.Change(new ChangeMember(RaftProtocol.Change.Promote, lost.Id)),
            a => a == "done",
            "it has caught up"
        );
        await group.Write("c=3");
        Assert.Contains("c=3", await group.Agreed(), StringComparison.Ordinal);
        Assert.Contains(lost.Id, (await leader.Describe()).Membership.Voters);
    }

    [Fact]
    public async Task A_member_restored_from_an_old_copy_of_its_folder_is_detected_by_its_log()
    {
        await using var group = await TestGroup.Start(3);
        await group.Write("a=1");
        var old = (await group.Followers())[0];
        var why = (string?)null;
        // Only a leader that received the acknowledgements detects the rollback, so retry if the leader changed.
        for (var tries = 0; why is null && tries < 10; tries++)
            why = await RestoreOldCopy(group, old);
        Assert.Contains("old copy", why, StringComparison.Ordinal);
        Assert.Contains(old.Folder, why, StringComparison.Ordinal);
        await group.Write("b=2");
        await Eventually.Is(
            async () =>
                (await (await group.Leader()).Describe()).Replicas.SingleOrDefault(r => r.Member == old.Id)?.Standing,
            s => s == ReplicaStanding.Offline,
            "nobody hears it"
        );
    }

    [Fact]
    public async Task A_founder_that_has_fetched_only_the_start_of_its_lost_log_does_not_lead()
    {
        await using var group = TestGroup.Of(1);
        var leader = group[0].Id;
        var founder = group.AddOutsider("eos.raft.timeouts = tight");
        using var system = ActorSystem.Create("eos", Loopback.At(int.Parse(leader.Value.Split(':')[1])));
        system.ActorOf(Props.Create(() => new InterruptedLeader(leader)), RaftGroups.Name);

        await founder.Start();
        await Eventually.Is(founder.Describe, status => status.Log.Applied.Value > 0, "it has the first entry");
        await system.Terminate();
        await StaysFollower();

        await founder.Stop();
        await founder.Start();
        await StaysFollower();
        Assert.Equal([founder.Id], (await founder.Describe()).Membership.Voters);

        Task StaysFollower() =>
            Eventually.Stays(
                async () => (await founder.Describe()).Leadership.Role == RoleKind.Follower,
                TimeSpan.FromSeconds(1),
                "it leads a second group"
            );
    }

    /// <summary>Copies a member's files, lets the member acknowledge more entries, and restores the copy.</summary>
    /// <returns>The reason why the member stopped, or null if the leader changed meanwhile.</returns>
    private static async Task<string?> RestoreOldCopy(TestGroup group, TestMember old)
    {
        await group.Agreed();
        await old.Stop();
        var copy = old.Folder + "-copy";
        Directory.CreateDirectory(copy);
        foreach (var file in Directory.GetFiles(old.Folder))
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)), overwrite: true);
        await old.Start();
        for (var i = 0; i < 5; i++)
            await group.Write($"k{i}={i}");
        var leader = await group.Leader();
        if (leader == old)
            return null;
        var term = (await leader.Describe()).Leadership.Term;
        var told = await Eventually.Is(
            leader.Describe,
            s =>
                s.Leadership.Term != term
                || s.Replicas.SingleOrDefault(r => r.Member == old.Id)?.Match.Next == s.Log.LogSize,
            "it has acknowledged everything"
        );
        if (told.Leadership.Term != term)
            return null;
        await old.Stop();
        old.DeleteFiles();
        Directory.Move(copy, old.Folder);
        await old.Start();
        await Eventually.Is(
            leader.Describe,
            s =>
                old.Stopped.IsCompleted
                || s.Leadership.Term != told.Leadership.Term
                || s.Leadership.Role != RoleKind.Leader,
            "it stops itself, or another leads"
        );
        return old.Stopped.IsCompleted ? (await old.Stopped).Message : null;
    }

    /// <summary>A late leader that sends only the first entry, in which its peer is the sole voter.</summary>
    private sealed class InterruptedLeader : ReceiveActor
    {
        public InterruptedLeader(MemberId self)
        {
            if (Self.Path.Name == RaftGroups.Name)
                Context.ActorOf(Context.Props, "main");
            Receive<Hello>(hello =>
            {
                var trace = new MemberTrace("leader", Epoch: 6, new Term(2), LogPosition.Start);
                var founders = Membership.FromVoters([hello.Member]);
                var first = new LogBatch(
                    new Term(1),
                    new LogIndex(1),
                    1,
                    default,
                    BatchKind.Membership,
                    default,
                    founders
                );
                Sender.Tell(hello with { Member = self, Trace = trace, Known = null, Answer = false });
                Sender.Tell(new RaftProtocol.Append(trace.Term, LogPosition.Start, [first], first.Last, default));
            });
        }
    }
}
