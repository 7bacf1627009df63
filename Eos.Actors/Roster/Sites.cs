using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Eos.Roster;

/// <summary>
/// The sites of an instance, which are the first components of its nodes' geotags. The Raft leader, the master and all
/// shards stay at the home site, so that requests there avoid the latency between sites.
/// </summary>
internal sealed class Sites
{
    public const string HomeRow = "site.home",
        NoHome = "none";

    /// <summary>A cache per roster. Gateways need the sites for each request, and a roster lasts a second.</summary>
    private static readonly ConditionalWeakTable<RosterState, Sites> Cache = [];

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
            Names.Length < 2 || roster.ConfiguredHome == NoHome ? ""
            : Names.Contains(roster.ConfiguredHome) ? roster.ConfiguredHome
            : FindDefaultHome();
        HomeNodes =
        [
            .. roster.Running.Where(info => Home.Length > 0 && info.Site == Home).Select(info => info.Address),
        ];
        HomeGateways = [.. HomeNodes.Intersect(roster.Gateways).Except(roster.Drains.Keys)];
    }

    public ImmutableArray<string> Names { get; }

    /// <summary>The home site, or empty if there is none.</summary>
    public string Home { get; }

    /// <summary>The addresses of the running nodes at the home site.</summary>
    public ImmutableArray<string> HomeNodes { get; }

    /// <summary>The addresses of the home site's nodes that have a gateway and are not drained.</summary>
    public ImmutableArray<string> HomeGateways { get; }

    public static Sites Of(RosterState roster) => Cache.GetValue(roster, _ => new Sites(roster));

    /// <summary>Returns the site of the node at an address, or an empty string if it is unknown.</summary>
    public string SiteOf(string place) => _roster.NodeInfos.FirstOrDefault(info => info.Address == place)?.Site ?? "";

    public int CountVoters(string site) => _roster.Voters.Count(voter => SiteOf(voter) == site);

    /// <summary>Checks whether the other sites have a running majority of the voters, and a gateway.</summary>
    public bool KeepsMetadataWithout(string site) =>
        _roster.Voters.Count(voter => SiteOf(voter) != site && _roster.Running.Any(info => info.Address == voter))
            > _roster.Voters.Count / 2
        && _roster.Gateways.Any(gateway => SiteOf(gateway) != site);

    /// <summary>Returns the site with the most voters. A tie at one each gives none: all commits cross sites.</summary>
    private string FindDefaultHome()
    {
        var max = Names.Max(CountVoters);
        var largest = Names.Where(site => CountVoters(site) == max).ToList();
        return max > 1 || (max, largest.Count) == (1, 1) ? largest[0] : "";
    }
}
