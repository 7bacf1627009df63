using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>A simulated network that delays, drops, duplicates and reorders messages, and cuts links.</summary>
internal sealed class Net(World world)
{
    private readonly Dictionary<(MemberId, MemberId), TimeSpan> _cutUntil = [];

    /// <summary>Partitions members from the rest for a time, or drops only their outgoing messages.</summary>
    public void Split(HashSet<MemberId> side, bool oneWay, TimeSpan time)
    {
        foreach (var a in world.Members.Select(m => m.Id).Where(side.Contains))
        foreach (var b in world.Members.Select(m => m.Id).Where(m => !side.Contains(m)))
        {
            Cut(a, b, time);
            if (!oneWay)
                Cut(b, a, time);
        }
    }

    public void Cut(MemberId from, MemberId to, TimeSpan time)
    {
        var until = world.Scheduler.Now + time;
        if (!_cutUntil.TryGetValue((from, to), out var known) || known < until)
            _cutUntil[(from, to)] = until;
    }

    public void Heal() => _cutUntil.Clear();

    public void Send(MemberId from, MemberId to, IPeerMessage message)
    {
        world.Nemesis.OnSend(from, to, message);
        var copies = world.Random.Chance(0.02) ? 2 : 1;
        for (var i = 0; i < copies; i++)
        {
            if (world.Random.Chance(world.Scenario.Drops))
                continue;
            var delay = world.Random.Chance(world.Scenario.Late)
                ? world.Random.Between(5, 600)
                : world.Random.Between(0.3, 8);
            world.Scheduler.After(delay + world.Nemesis.ExtraDelay(from, message), () => Arrive(from, to, message));
        }
    }

    private void Arrive(MemberId from, MemberId to, IPeerMessage message)
    {
        if (_cutUntil.TryGetValue((from, to), out var until) && world.Scheduler.Now < until)
            return;
        var target = world.Member(to);
        if (!target.Up)
            return;
        if (target.Paused)
            world.Scheduler.After(TimeSpan.FromMilliseconds(7), () => Arrive(from, to, message));
        else
            target.Input(new Received(target.Now, from, world.Rules.Deliver(message, target.Now)));
    }
}
