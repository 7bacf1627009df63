using System.Globalization;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Support.Raft;

/// <summary>
/// Measures failover time in simulated groups of three whose leader is repeatedly killed or stopped, with no other
/// faults.
/// </summary>
internal static class LeaderLoss
{
    private const int KillsOfAGroup = 10;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static RaftSettings SettingsOf(string preset) =>
        RaftSettings.From(new Settings(EosNode.Configuration, "eos.raft"), preset);

    /// <summary>Returns the sorted failover times for about <c>kills</c> leader losses.</summary>
    /// <param name="asked">True to stop leaders gracefully instead of killing them.</param>
    public static IReadOnlyList<TimeSpan> Times(RaftSettings settings, int kills, bool asked = false) =>
        [
            .. Enumerable
                .Range(1, (kills + KillsOfAGroup - 1) / KillsOfAGroup)
                .AsParallel()
                .SelectMany(seed => MeasureGroup((ulong)seed, settings, asked))
                .Order(),
        ];

    public static string Describe(string preset, IReadOnlyList<TimeSpan> times)
    {
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{preset}: {times.Count} kills, until another leader serves: median {Share(0.5)}, 99 % {Share(0.99)}, "
                + $"99.9 % {Share(0.999)}, worst {Share(1)}"
        );

        string Share(double share) =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"{times[Math.Min((int)(times.Count * share), times.Count - 1)].TotalSeconds:0.00} s"
            );
    }

    private static List<TimeSpan> MeasureGroup(ulong seed, RaftSettings settings, bool asked)
    {
        // Keep the log short, because the simulated disk scans all of it.
        var scenario = new RaftScenario(
            seed,
            FaultProfile.Users,
            Voters: 3,
            Drops: 0,
            Users: w => new Clients(w),
            Times: settings with
            {
                KeepEntries = 10,
            },
            Late: 0
        );
        var world = new World(scenario, new Rules());
        world.Clients.Start(TimeSpan.MaxValue);
        var times = new List<TimeSpan>();
        var leader = Await(world);
        while (times.Count < KillsOfAGroup)
        {
            Pass(world, settings.ElectionMax + world.Random.Between(0, settings.ElectionMax.TotalMilliseconds));
            leader = Await(world);
            var killed = world.Scheduler.Now;
            if (asked)
                leader.Input(new Retire(leader.Now, ISimClients.NoTag));
            else
                leader.Crash();
            // A member that stalls for a while may miss the request.
            while (asked && Find(world, leader) is null && world.Scheduler.Now < killed + settings.ElectionMax)
                world.Scheduler.Step();
            if (asked && Find(world, leader) is null)
                leader.Crash();
            Await(world, leader);
            times.Add(world.Scheduler.Now - killed);
            if (leader.Up)
                leader.Crash();
            leader.Boot();
        }
        return times;
    }

    private static SimMember Await(World world, SimMember? notThis = null)
    {
        var end = world.Scheduler.Now + Timeout;
        while (world.Scheduler.Now < end)
        {
            if (Find(world, notThis) is { } leader)
                return leader;
            world.Scheduler.Step();
        }
        throw new Violation(
            $"nobody leads for {Timeout}: "
                + string.Join(
                    " | ",
                    world.Members.Select(m => $"{m.Id} {m.Up} {m.State.Role} t{m.State.Term} last {m.State.Log.Last}")
                )
        );
    }

    private static SimMember? Find(World world, SimMember? notThis) =>
        world.Members.FirstOrDefault(m => m != notThis && Serves(m));

    private static bool Serves(SimMember m) =>
        m is { Up: true, State: { Lead: { } lead } state } && state.Committed >= lead.ServesFrom;

    private static void Pass(World world, TimeSpan time)
    {
        var end = world.Scheduler.Now + time;
        while (world.Scheduler.Now < end)
            world.Scheduler.Step();
    }
}
