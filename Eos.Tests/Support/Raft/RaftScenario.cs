using Eos.Raft;

namespace Eos.Tests.Support.Raft;

/// <summary>
/// The focus of a simulation. Any fault can occur in every run, but the focused ones are far more frequent.
/// </summary>
internal enum FaultProfile
{
    /// <summary>Any fault at any time.</summary>
    Anything = 0,

    /// <summary>
    /// Vote requests are delayed, voters crash right after voting, and leaders last only a few messages.
    /// </summary>
    Elections = 1,

    /// <summary>Leadership is transferred constantly, and the old leader is partitioned during the transfer.</summary>
    HandOvers = 2,

    /// <summary>Membership changes constantly while the group is partitioned.</summary>
    Memberships = 3,

    /// <summary>
    /// A follower that is cut off from a live leader starts an election, and the voters have just restarted.
    /// </summary>
    Restarts = 4,

    /// <summary>Faults are rare, because the run tests the group's clients.</summary>
    Users = 5,

    /// <summary>A single voter with observers. The voter has a slow disk and crashes right after sending.</summary>
    Alone = 6,

    /// <summary>
    /// Clock rates differ by 50%, the max that the settings allow, and the leader is partitioned repeatedly.
    /// </summary>
    Clocks = 7,
}

/// <summary>One simulation of a Raft group of five, reproducible from its seed.</summary>
/// <param name="Voters">The number of initial voters. The other nodes join only when added.</param>
/// <param name="Drops">The fraction of messages that are lost.</param>
/// <param name="Users">Creates the clients, which define the replicated state. Null selects register clients.</param>
/// <param name="Times">Raft settings that override the scenario's defaults.</param>
/// <param name="Late">The fraction of messages that are delayed by up to 600 ms.</param>
internal sealed record RaftScenario(
    ulong Seed,
    FaultProfile Profile,
    int Voters,
    double Drops = 0.05,
    Func<World, ISimClients>? Users = null,
    RaftSettings? Times = null,
    double Late = 0.03
)
{
    public const int Members = 5;

    private static readonly TimeSpan Faults = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(3);

    public static RaftScenario Of(ulong seed)
    {
        var plot = (FaultProfile)(seed % 5);
        // A single voter that loses its state can decide the outcome only in a small group.
        return new RaftScenario(
            seed,
            plot,
            plot is FaultProfile.Elections or FaultProfile.Restarts ? 3 : 3 + (int)(seed / 5 % 3)
        );
    }

    /// <summary>Creates a scenario with one voter and four observers.</summary>
    public static RaftScenario Alone(ulong seed) => new(seed, FaultProfile.Alone, 1);

    public static RaftScenario OfClocks(ulong seed) => new(seed, FaultProfile.Clocks, 3);

    public Membership Founders(IReadOnlyList<MemberId> members)
    {
        var voters = Membership.FromVoters(members.Take(Voters));
        return Profile == FaultProfile.Alone ? voters with { Observers = [.. members.Skip(Voters)] } : voters;
    }

    /// <summary>The max relative drift of a member's clock.</summary>
    public double Drift => Profile == FaultProfile.Clocks ? 0.2 : Settings.ClockDrift;

    /// <summary>The fraction of disk writes that are slow.</summary>
    public double SlowWrites => Profile == FaultProfile.Alone ? 0.5 : 0.02;

    /// <summary>
    /// The Raft settings. <c>Elections</c> spreads the timeouts widely, so that a voter can restart and vote again
    /// before a late request arrives, and sends batches one by one. <c>Restarts</c> uses a narrow range, so that a
    /// partitioned follower starts an election while the old leader's lease is valid.
    /// </summary>
    public RaftSettings Settings =>
        Times
        ?? Profile switch
        {
            FaultProfile.Elections => Of(60, 400, 15, window: 1, messageBytes: 1),
            FaultProfile.Clocks => Of(200, 250, 40, window: 8, messageBytes: 512) with { ClockDrift = 0.25 },
            FaultProfile.Restarts => Of(150, 200, 40, window: 8, messageBytes: 512),
            _ => Of(200, 400, 40, window: 8, messageBytes: 512),
        };

    private static RaftSettings Of(int electionMin, int electionMax, int heartbeat, int window, ulong messageBytes) =>
        new(
            TimeSpan.FromMilliseconds(electionMin),
            TimeSpan.FromMilliseconds(electionMax),
            TimeSpan.FromMilliseconds(heartbeat),
            0.02,
            window,
            messageBytes,
            KeepEntries: 10,
            TailEntries: 12,
            TailBytes: 1 << 20,
            PromoteWithin: 20
        );

    /// <summary>
    /// Returns a client's delay between operations. Election scenarios need idle periods, because only a member with an
    /// up-to-date log can win.
    /// </summary>
    public TimeSpan Pace(SimRandom chances) =>
        Profile is FaultProfile.Elections or FaultProfile.Restarts ? chances.Between(20, 500) : chances.Between(5, 60);

    /// <summary>Runs the simulation. Throws <see cref="Violation"/> if a safety property is broken.</summary>
    public World Run(Rules? rules = null)
    {
        var world = new World(this, rules ?? new Rules());
        try
        {
            world.Run(Faults, Calm);
        }
        catch (Exception e)
        {
            e.Data["at"] = $"{world.Scheduler.Now.TotalSeconds:0.000} s, step {world.Safety.Steps}";
            throw;
        }
        return world;
    }
}
