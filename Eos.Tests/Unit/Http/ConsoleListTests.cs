using System.Text.RegularExpressions;
using Eos.Host.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests what the console's search and its news include.</summary>
public sealed class ConsoleListTests
{
    private const long Day = 86_400;

    [Theory]
    [InlineData("*.pdf", "Paper.PDF", true)]
    [InlineData("*.pdf", "paper.pdf.txt", false)]
    [InlineData("*.pdf", "a-pdf", false)]
    [InlineData("run?", "run1", true)]
    [InlineData("run?", "rerun1", false)]
    [InlineData(@"a\*", @"a\b", true)]
    [InlineData("(1)", "copy (1).txt", true)]
    public void A_pattern_matches_a_whole_name_and_a_text_a_part(string text, string name, bool matches) =>
        Assert.Equal(matches, Regex.IsMatch(name, ConsoleSearch.PatternOf(text), RegexOptions.NonBacktracking));

    /// <summary>The share was made on day 10.</summary>
    [Theory]
    [InlineData("in", "user", 0, 9, 11, "received")]
    [InlineData("in", "user", 0, 11, 12, null)]
    [InlineData("out", "user", 38, 0, 37, null)]
    [InlineData("out", "link", 38, 0, 34, null)]
    [InlineData("out", "link", 38, 34, 36, "expiring")]
    [InlineData("out", "link", 38, 36, 37, null)]
    [InlineData("out", "link", 11, 0, 10, null)]
    public void A_share_is_news_once(string direction, string kind, long expires, long since, long now, string? notice)
    {
        var share = AdminRecord
            .Empty.Add("direction", direction)
            .Add("kind", kind)
            .Add("created", $"{10 * Day}")
            .Add("expires", $"{expires * Day}");

        Assert.Equal(notice, ConsoleNews.NoticeOf(share, since * Day, now * Day)?.Kind);
    }
}
