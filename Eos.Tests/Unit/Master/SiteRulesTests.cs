using System.Net;
using System.Net.Sockets;
using Eos.Host;
using Eos.Kernel;
using Eos.Master;
using Eos.Raft;
using Eos.Roster;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Master;

public sealed class SiteRulesTests
{
    /// <summary>Each letter is a voter at the site of that name; <c>-</c> is a voter without a geotag.</summary>
    [Theory]
    [InlineData("aab", "", "a", "b")]
    [InlineData("aab", "b", "b", "b")]
    [InlineData("aab", "gone", "a", "b")]
    [InlineData("aab", "none", "", "b")]
    [InlineData("abc", "", "", "abc")]
    [InlineData("aabbc", "", "a", "abc")]
    [InlineData("aaa", "", "", "")]
    [InlineData("---", "", "", "")]
    public void The_home_site_is_the_one_with_the_most_voters_unless_one_is_configured(
        string voters,
        string named,
        string home,
        string spare
    )
    {
        var nodes = voters
            .Select(
                (site, port) =>
                    new NodeInfo(new($"{site}:{port}", 1), $"n{port}", "", Levels.Current)
                    {
                        Geotag = site == '-' ? "" : $"{site}::rack{port}",
                    }
            )
            .ToList();
        var sites = Sites.Of(
            new RosterState(1, [.. nodes], [.. nodes.Select(node => node.Node)])
            {
                Members = [.. nodes.Select(node => node.Address)],
                Gateways = [.. nodes.Select(node => node.Address)],
                ConfiguredHome = named,
            }
        );
        Assert.Equal((home, spare), (sites.Home, string.Concat(sites.Names.Where(sites.KeepsMetadataWithout))));
    }

    [Fact]
    public void Swaps_spread_the_voters_evenly_over_the_sites_and_terminate() => Seeds.ForAll(200, random =>
        {
            var all = Enumerable
                .Range(0, random.Next(5, 12))
                .Select(port => new MemberId($"{"abc"[random.Next(3)]}:{port}"))
                .ToList();
            var members = Membership.FromVoters(all.Take(5)) with { Observers = [.. all.Skip(5)] };
            for (
                var swaps = 0;
                VoterRules.FindSwap(members, all, all[0], place => place[..1]) is var (candidate, voter);
                swaps++
            )
            {
                Assert.InRange(swaps, 0, 4);
                members = new(
                    0,
                    members.Voters.Remove(voter).Add(candidate),
                    members.Observers.Remove(candidate).Add(voter)
                );
            }
            Assert.Contains(all[0], members.Voters);
            Assert.All(members.Observers, observer =>
                Assert.InRange(members.Voters.Max(Beside) - Beside(observer), 0, 1)
            );

            int Beside(MemberId member) => members.Voters.Count(voter => voter.Value[0] == member.Value[0]);
        });

    [Fact]
    public void The_master_role_returns_to_the_home_site_unless_an_administrator_overrides_it()
    {
        Assert.Equal("b", MasterRules.Prefer(new("", true, "b"), "far", ["a", "b"]).Wanted);
        Assert.Equal("", MasterRules.Prefer(new("", true, "b"), "a", ["a", "b"]).Wanted);
        Assert.Equal("", MasterRules.Prefer(new("", false, ""), "far", ["a"]).Wanted);
        Assert.Equal("far", MasterRules.Prefer(new("far", true, ""), "far", ["a"]).Wanted);
    }

    [Fact]
    public async Task Connecting_skips_an_unreachable_address()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var open = new TcpListener(IPAddress.Loopback, 0);
        open.Start();
        var (dead, alive) = ((IPEndPoint)closed.LocalEndPoint!, (IPEndPoint)open.LocalEndpoint);

        using var socket = await HostSockets.RaceAsync([dead, alive, dead], CancellationToken.None);

        Assert.Equal(alive.Port, ((IPEndPoint)socket.RemoteEndPoint!).Port);
        await Assert.ThrowsAsync<SocketException>(() => HostSockets.RaceAsync([dead, dead], CancellationToken.None));
    }
}
