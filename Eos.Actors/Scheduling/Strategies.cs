namespace Eos.Scheduling;

/// <summary>Specifies how placement chooses among filesystems that spread a file equally well.</summary>
internal enum Strategy
{
    /// <summary>Random, weighted by free space and load.</summary>
    Weighted = 0,
    RoundRobin = 1,

    /// <summary>Round robin, weighted by free space and load.</summary>
    WeightedRoundRobin = 2,
    Random = 3,
}

/// <summary>Parses the values of <c>space.scheduler.type</c>, and implements each strategy.</summary>
internal static class Strategies
{
    /// <summary>2^64 divided by the golden ratio. Its multiples are spread more evenly than random numbers.</summary>
    private const ulong EvenStep = 0x9e3779b97f4a7c15;

    private static readonly Dictionary<string, Strategy> ByName = new()
    {
        ["geo"] = Strategy.Weighted,
        ["geoscheduler"] = Strategy.Weighted,
        ["weightedrandom"] = Strategy.Weighted,
        ["roundrobin"] = Strategy.RoundRobin,
        ["rr"] = Strategy.RoundRobin,
        ["tlrr"] = Strategy.RoundRobin,
        ["threadlocalrr"] = Strategy.RoundRobin,
        ["threadlocalroundrobin"] = Strategy.RoundRobin,
        ["weightedrr"] = Strategy.WeightedRoundRobin,
        ["weightedroundrobin"] = Strategy.WeightedRoundRobin,
        ["random"] = Strategy.Random,
        ["fid"] = Strategy.Random,
        ["fidrandom"] = Strategy.Random,
    };

    public static IEnumerable<string> Names => ByName.Keys;

    public static Strategy Parse(string text) => ByName.GetValueOrDefault(text);

    /// <summary>Chooses the filesystem for the n-th copy of a file.</summary>
    /// <param name="round">A counter that increases each time the candidates' group is used.</param>
    public static Candidate Choose(List<Candidate> from, ulong turn, ulong round, int n)
    {
        var lot = DeterministicRandom.Mix(turn * 31 + (ulong)n);
        return from[0].Strategy switch
        {
            Strategy.RoundRobin => from[(int)(round % (ulong)from.Count)],
            Strategy.WeightedRoundRobin when n == 0 => Placement.PickWeighted(from, round * EvenStep),
            Strategy.Random => from[(int)(lot % (ulong)from.Count)],
            _ => Placement.PickWeighted(from, lot),
        };
    }
}
