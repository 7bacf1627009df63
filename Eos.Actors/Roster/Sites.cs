using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Eos.Roster;

/// <summary>
/// The sites of an instance, which are the first steps of its nodes' geotags. The Raft leader, the master and all
/// shards stay at the home site, so that requests there do not wait for a long link.
/// </summary>
internal sealed class Sites
{
    public const string HomeRow = "site.home",
        NoHome = "none";

    /// <summary>Gateways ask for each request, and a roster stays the same for a second.</summary>
    private static readonly ConditionalWeakTable<RosterState, Sites> Known = [];

    private readonly RosterState _roster;

    private Sites(RosterState roster)
    {
        _roster = roster;
        Names =
        [
            .. roster
                .NodeInfos.Select(info => info.Site)
                .Where(site => site.Length > 0)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
        Home =
            Names.Length < 2 || roster.NamedHome == NoHome ? ""
            : Names.Contains(roster.NamedHome) ? roster.NamedHome
            : FindDefaultHome();
        HomeNodes = [.. roster.Running.Where(info => Home.Length > 0 && info.Site == Home).Select(info => info.Place)];
        HomeGateways = [.. HomeNodes.Intersect(roster.Gateways).Except(roster.Drains.Keys)];
    }

    public ImmutableArray<string> Names { get; }

    /// <summary>Empty: there is none.</summary>
    public string Home { get; }

    /// <summary>The addresses of the running nodes at the home site.</summary>
    public ImmutableArray<string> HomeNodes { get; }

    /// <summary>Those that have a gateway and are not drained.</summary>
    public ImmutableArray<string> HomeGateways { get; }

    public static Sites Of(RosterState roster) => Known.GetValue(roster, _ => new Sites(roster));

    /// <summary>Empty: it is not known.</summary>
    public string SiteOf(string place) => _roster.NodeInfos.FirstOrDefault(info => info.Place == place)?.Site ?? "";

    public int CountVoters(string site) => _roster.Voters.Count(voter => SiteOf(voter) == site);

    /// <summary>Whether the other sites have a majority of the voters, and a gateway.</summary>
    public bool KeepsMetadataWithout(string site) =>
        _roster.Voters.Count(voter => SiteOf(voter) != site && _roster.Running.Any(info => info.Place == voter))
            > _roster.Voters.Count / 2
        && _roster.Gateways.Any(gateway => SiteOf(gateway) != site);

    /// <summary>The site with most voters. If each of several has one, every commit crosses a link anyway.</summary>
    private string FindDefaultHome()
    {
        var max = Names.Max(CountVoters);
        var largest = Names.Where(site => CountVoters(site) == max).ToList();
        return max > 1 || (max, largest.Count) == (1, 1) ? largest[0] : "";
    }
}
