using Eos.Host;

namespace Eos.Tests.Unit.Setup;

public sealed class ParsedOptionsTests
{
    [Theory]
    [InlineData("eos")]
    [InlineData("/mnt/eos")]
    [InlineData("@file")]
    [InlineData("[suggest]")]
    [InlineData("true")]
    [InlineData("a=b:c")]
    [InlineData("\"a b\"")]
    public void Operands_and_values_are_taken_literally(string text)
    {
        Assert.Equal([text], Parse(text).Operands);
        var parsed = Parse("--disk", text, "--init", text);
        Assert.Equal([text], parsed.Operands);
        Assert.Equal((text, "", null, null), (parsed["--disk"], parsed["--init"], parsed.Unknown, parsed.WithoutValue));
    }

    [Fact]
    public void Repeated_options_keep_their_order_and_the_last_value_wins()
    {
        var parsed = Parse("--disk", "b", "--name", "n", "--disk", "-a", "--disk=c");
        Assert.Equal(["b", "-a", "c"], parsed.Values("--disk"));
        Assert.Equal("c", parsed["--disk"]);
        Assert.Equal("--disk", parsed.LastOf("--name", "--disk"));
        Assert.Null(parsed["--init"]);
    }

    [Theory]
    [InlineData("--disk")]
    [InlineData("--disk", "")]
    [InlineData("--disk", "a", "--disk")]
    public void A_missing_value_is_reported(params string[] args) => Assert.Equal("--disk", Parse(args).WithoutValue);

    [Theory]
    [InlineData("--dis", "--dis", "a")]
    [InlineData("c", "--disk", "a", "b", "c")]
    [InlineData("--init=false", "--init=false")]
    public void An_unknown_argument_is_reported(string unknown, params string[] args) =>
        Assert.Equal(unknown, Parse(args).Unknown);

    private static ParsedOptions Parse(params string[] args) => new(args, 1, ["--disk=", "--name=", "--init"]);
}
