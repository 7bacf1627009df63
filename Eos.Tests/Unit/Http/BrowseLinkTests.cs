using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Http;

public sealed class BrowseLinkTests
{
    private static readonly string[] Pieces =
    [
        "http",
        "javascript:",
        "%3D",
        "%2F",
        .. "a =+,@%?#&\"'<>\\\né".Select(c => $"{c}"),
    ];

    [Fact]
    public void A_link_leads_to_its_entry_and_is_neither_markup_nor_another_site() => Seeds.ForAll(2000, chance =>
        {
            var directory = $"/eos/{RandomName(chance)}";
            var name = RandomName(chance);

            var link = DirectoryPages.BrowseLinkOf(directory, name);

            // Unlike browsers, Uri can drop a final %20 unless a fragment follows.
            var target = new Uri(new Uri($"http://node/browse{HttpUrl.Escape(directory)}/"), $"{link}#");
            Assert.Equal($"/browse{directory}/{name}", RequestPath.Of(target.AbsolutePath));
            Assert.DoesNotMatch("^http|^//|[\"'<>&:\\s]", link);
        });

    [Theory]
    [InlineData("part1.csv", "part1.csv")]
    [InlineData("year=2026", "year=2026")]
    [InlineData("httpd.log", "/browse/eos/dev/httpd.log")]
    public void A_common_name_stays_unescaped(string name, string link) =>
        Assert.Equal(link, DirectoryPages.BrowseLinkOf("/eos/dev", name));

    private static string RandomName(Random chance) => string.Concat(chance.GetItems(Pieces, chance.Next(1, 4)));
}
