using Eos.Raft;

namespace Eos.Tests.Support.Raft;

/// <summary>A single-threaded simulation of a Raft group, with virtual time, network, disks and clocks.</summary>
internal sealed class World
{
    public World(RaftScenario scenario, Rules rules)
    {
        Scenario = scenario;
        Rules = rules;
        Settings = scenario.Settings;
        Random = new SimRandom(scenario.Seed);
        Safety = new Safety(this);
        Clients = scenario.Users?.Invoke(this) ?? new Clients(this);
        Net = new Net(this);
        Nemesis = new Nemesis(this);
        var ids = Enumerable.Range(1, RaftScenario.Members).Select(i => new MemberId("m" + i)).ToList();
        foreach (var id in ids)
            Members.Add(new SimMember(this, id, scenario.Founders(ids), (Random.Unit() - 0.5) * 2 * scenario.Drift));
    }

    public RaftScenario Scenario { get; }
    public SimRandom Random { get; }
    public Rules Rules { get; }
    public RaftSettings Settings { get; }
    public SimScheduler Scheduler { get; } = new();
    public Safety Safety { get; }
    public ISimClients Clients { get; }
    public Net Net { get; }
    public Nemesis Nemesis { get; }
    public List<SimMember> Members { get; } = [];

    public SimMember Member(MemberId id) => Members.First(m => m.Id == id);

    public SimMember? Leader => Members.FirstOrDefault(m => m is { Up: true, State.Role: RoleKind.Leader });

    /// <summary>Runs with faults, then heals everything, lets the group settle and checks the history.</summary>
    public void Run(TimeSpan faults, TimeSpan calm)
    {
        Clients.Start(faults);
        Nemesis.Start(faults);
        while (Scheduler.Now < faults && Scheduler.Step()) { }
        Net.Heal();
        foreach (var member in Members)
        {
            if (!member.Up)
                member.Boot();
            member.Resume();
        }
        while (Scheduler.Now < faults + calm && Scheduler.Step()) { }
        Clients.Check();
    }
}
