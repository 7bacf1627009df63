using Eos.Cli.Shell;

namespace Eos.Tests.Unit.Cli;

public class ArgumentSplitterTests
{
    [Theory]
    [InlineData("ls  -l /eos", new[] { "ls", "-l", "/eos" })]
    [InlineData("cat 'a b' \"c'd\"", new[] { "cat", "a b", "c'd" })]
    [InlineData("x a\\ b \"\\\"\" ''", new[] { "x", "a b", "\"", "" })]
    [InlineData("   ", new string[0])]
    public void A_line_is_split_by_shell_rules(string line, string[] expected)
    {
        Assert.True(ArgumentSplitter.TrySplit(line, out var args, out _));
        Assert.Equal(expected, args);
    }

    [Fact]
    public void An_unclosed_quote_is_reported()
    {
        Assert.False(ArgumentSplitter.TrySplit("ls 'abc", out _, out var problem));
        Assert.Contains("'", problem);
    }

    [Theory]
    [InlineData("a b")]
    [InlineData("it's")]
    [InlineData("q\"uote")]
    [InlineData("back\\slash")]
    public void A_quoted_argument_round_trips(string arg)
    {
        Assert.True(ArgumentSplitter.TrySplit(ArgumentSplitter.Quote(arg), out var args, out _));
        Assert.Equal(arg, Assert.Single(args));
    }

    [Fact]
    public void The_last_argument_may_contain_escaped_spaces() =>
        Assert.Equal((4, "/a b/c"), ArgumentSplitter.Last("cat /a\\ b/c"));
}
