using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Api.FeedProtocol;

namespace Eos.Tests.Unit.Gateway;

public sealed class SitePartsTests
{
    private const int Part = SiteParts.PartLength;

    [Theory]
    [InlineData(10)]
    [InlineData(Part)]
    [InlineData(9 * Part + 1)]
    public async Task A_site_of_any_size_arrives_whole(int length)
    {
        var text = new string('a', length - 1) + "z";

        var described = await SiteParts.ReadAsync(part => Respond(part, text, "digest"));

        Assert.Equal(text, described.Site);
    }

    [Fact]
    public async Task Parts_of_different_versions_are_never_joined()
    {
        var requests = 0;

        var described = await SiteParts.ReadAsync(part =>
        {
            var version = requests++ < 2 ? 'a' : 'b';
            return Respond(part, new string(version, 3 * Part), $"{version}");
        });

        Assert.Equal(new string('b', 3 * Part), described.Site);
        await Assert.ThrowsAsync<EosException>(() =>
            SiteParts.ReadAsync(part => Respond(part, new string('a', Part), $"{requests++}"))
        );
    }

    [Fact]
    public async Task A_source_of_an_earlier_release_sends_the_site_at_once()
    {
        var whole = new Described(default, [], "") { Site = new string('a', Part) };

        Assert.Same(whole, await SiteParts.ReadAsync(_ => Task.FromResult(whole)));
    }

    private static Task<Described> Respond(uint part, string text, string digest)
    {
        var request = new Describe(default!, "/", []) { KnownSite = "none", SitePart = part };
        var response = SiteParts.AddTo(new Described(default, [], ""), request, text, digest);
        Assert.InRange(response.Site.Length, 0, Part);
        return Task.FromResult(response);
    }
}
