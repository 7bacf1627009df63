using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>Injects faults into a simulation: random ones at any time, and targeted ones at critical moments.</summary>
internal sealed class Nemesis(World world)
{
    private readonly HashSet<(MemberId, Term)> _late = [];
    private TimeSpan _until;

    private SimRandom Random => world.Random;

    public void Start(TimeSpan until)
    {
        _until = until;
        InjectRandomFaults();
        switch (world.Scenario.Profile)
        {
            case FaultProfile.Restarts:
                Repeat(100, 400, () => CutOffFollower(200, 500, oneWay: false));
                break;
            case FaultProfile.HandOvers:
                Repeat(20, 200, HandOver);
                break;
            case FaultProfile.Clocks:
                Repeat(300, 900, () =>
                    world.Net.Split(
                        [.. world.Members.Where(m => m == world.Leader).Select(m => m.Id)],
                        oneWay: false,
                        Random.Between(200, 500)
                    )
                );
                break;
            case FaultProfile.Memberships:
                Repeat(10, 80, Rearrange);
                break;
        }
    }

    private bool Over => world.Scheduler.Now >= _until;

    /// <summary>Returns the extra network delay for a message.</summary>
    public TimeSpan ExtraDelay(MemberId from, IPeerMessage message) =>
        world.Scenario.Profile switch
        {
            FaultProfile.Elections when message is AskVote && _late.Contains((from, message.Term)) => Random.Between(
                60,
                380
            ),
            FaultProfile.HandOvers when message is StandNow or AskVote { ByTransfer: true } && Random.Chance(0.3) =>
                Random.Between(20, 300),
            _ => TimeSpan.Zero,
        };

    public void OnSend(MemberId from, MemberId to, IPeerMessage message)
    {
        if (Over)
            return;
        switch (world.Scenario.Profile, message)
        {
            case (FaultProfile.Restarts, AskPreVote or AskVote) when Random.Chance(0.5):
                // Restart the voter, so that it loses the time of the leader's last heartbeat.
                world.Scheduler.After(Random.Between(0, 3), () => Bounce(world.Member(to), 0.2, 2));
                break;
            case (FaultProfile.Elections, AskVote) when Random.Chance(0.3):
                _late.Add((from, message.Term));
                break;
            case (FaultProfile.Elections, Vote { Granted: true }) when Random.Chance(0.5):
                // The voter crashes with its vote in flight and restarts before a late request. Its leader is cut off.
                world.Net.Split([to], oneWay: true, Random.Between(100, 500));
                world.Scheduler.After(Random.Between(0, 5), () => Bounce(world.Member(from), 1, 6));
                break;
            case (FaultProfile.Elections, Append { Batches.IsEmpty: true }) when Random.Chance(0.1):
                // The leader has its marker entry only on its own disk.
                world.Net.Split([from], oneWay: false, Random.Between(30, 120));
                world.Scheduler.After(Random.Between(8, 60), () => Bounce(world.Member(from), 1, 40));
                break;
            case (FaultProfile.Elections, Append) when Random.Chance(0.15):
                // The leader has replicated part of its log to one or two members, and this append to none.
                world.Net.Split([from], oneWay: false, Random.Between(60, 300));
                world.Scheduler.After(Random.Between(1, 60), () => Bounce(world.Member(from), 1, 100));
                break;
            case (FaultProfile.Alone, Append) when Random.Chance(0.1):
                world.Scheduler.After(Random.Between(0, 20), () => Bounce(world.Member(from), 1, 10));
                break;
            case (FaultProfile.HandOvers, StandNow) when Random.Chance(0.5):
                world.Scheduler.After(Random.Between(0, 15), () =>
                    world.Net.Split([from], oneWay: Random.Chance(0.3), Random.Between(100, 500))
                );
                break;
        }
    }

    private void Repeat(double fromMs, double toMs, Action what)
    {
        if (Over)
            return;
        what();
        world.Scheduler.After(Random.Between(fromMs, toMs), () => Repeat(fromMs, toMs, what));
    }

    /// <summary>Cuts the link from the leader to one follower.</summary>
    private void CutOffFollower(double fromMs, double toMs, bool oneWay)
    {
        if (world.Leader is not { } leader)
            return;
        var follower = Random.Pick(world.Members).Id;
        var time = Random.Between(fromMs, toMs);
        world.Net.Cut(leader.Id, follower, time);
        if (!oneWay)
            world.Net.Cut(follower, leader.Id, time);
    }

    private void HandOver()
    {
        if (world.Leader is { Paused: false } leader)
            leader.Input(new Transfer(leader.Now, ISimClients.NoTag, Random.Pick(world.Members).Id));
    }

    private void Rearrange()
    {
        foreach (
            var leader in world
                .Members.Where(m => m is { Up: true, Paused: false, State.Role: RoleKind.Leader })
                .ToList()
        )
            leader.Input(
                new ChangeMembership(
                    leader.Now,
                    ISimClients.NoTag,
                    (Change)Random.Below(4),
                    Random.Pick(world.Members).Id
                )
            );
        if (Random.Chance(0.1))
            SplitRandomly(oneWay: false, Random.Between(100, 900));
    }

    private void SplitRandomly(bool oneWay, TimeSpan time) =>
        world.Net.Split(world.Members.Where(_ => Random.Chance(0.5)).Select(m => m.Id).ToHashSet(), oneWay, time);

    /// <summary>Crashes a member and restarts it after a random delay.</summary>
    private void Bounce(SimMember victim, double fromMs, double toMs)
    {
        if (Over || !victim.Up)
            return;
        victim.Crash();
        world.Scheduler.After(Random.Between(fromMs, toMs), () =>
        {
            if (!victim.Up)
                victim.Boot();
        });
    }

    private void InjectRandomFaults()
    {
        if (Over)
            return;
        var victim = Random.Pick(world.Members);
        switch (Random.Below(10))
        {
            case 0 or 1:
                if (Random.Chance(0.4))
                    Bounce(victim, 1, 20);
                else
                    Bounce(victim, 20, 1500);
                break;
            case 2 or 3 when victim.Up:
                victim.Pause();
                world.Scheduler.After(Random.Between(20, 1500), victim.Resume);
                break;
            case 4:
                SplitRandomly(oneWay: Random.Chance(0.4), Random.Between(50, 1500));
                break;
            case 5 when victim is { Up: true, Paused: false }:
                victim.Input(
                    new ChangeMembership(
                        victim.Now,
                        ISimClients.NoTag,
                        (Change)Random.Below(4),
                        Random.Pick(world.Members).Id
                    )
                );
                break;
            case 6 when victim is { Up: true, Paused: false }:
                victim.Input(new Transfer(victim.Now, ISimClients.NoTag, Random.Pick(world.Members).Id));
                break;
            case 7 when world.Leader is { } leader:
                leader.Pause();
                world.Scheduler.After(Random.Between(100, 1500), leader.Resume);
                break;
            case 8 when world.Leader is { } leader:
                Bounce(leader, 20, 800);
                break;
            case 9:
                CutOffFollower(300, 1500, oneWay: true);
                break;
        }
        world.Scheduler.After(
            world.Scenario.Profile == FaultProfile.Users ? Random.Between(500, 2_500) : Random.Between(50, 500),
            InjectRandomFaults
        );
    }
}
