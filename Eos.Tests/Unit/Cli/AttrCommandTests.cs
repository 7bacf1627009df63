using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests the requests and output of <c>attr ls|get|set|rm</c>.</summary>
public sealed class AttrCommandTests
{
    private readonly FakeGateway _gateway = new FakeGateway().File("/eos/dev/f", 1);

    private ChangeAttributes Change => Assert.Single(_gateway.Requests.OfType<ChangeAttributes>());

    [Fact]
    public async Task Ls_prints_all_attributes_and_get_prints_the_requested_one()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("attr", "ls", "/eos/dev"));
        Assert.Equal("sys.forced.space=\"default\"\nuser.tag=\"a b\"\n", run.Output);
        Assert.Equal(0, await run.Line("attr", "get", "user.tag", "/eos/dev"));
        Assert.Equal("user.tag=\"a b\"\n", run.Output);
        Assert.Equal(0, await run.Line("attr", "ls", "/eos/dev/f"));
        Assert.Equal("user.tag=\"a b\"\n", run.Output);
    }

    [Theory]
    [InlineData("get user.tag")]
    [InlineData("ls")]
    public async Task Json_output_nests_attributes_at_the_dots_in_their_keys(string verb)
    {
        var run = new Run(_gateway);
        var args = verb.Split(' ');
        Assert.Equal(0, await run.Line(["-j", "attr", .. args, "/eos/dev/f"]));
        var attributes = System.Text.Json.Nodes.JsonNode.Parse(run.Output)!["attr"]![args[0]]!;
        Assert.Equal("a b", (string?)attributes[0]!["user"]!["tag"]);
    }

    [Fact]
    public async Task A_missing_attribute_returns_ENODATA_and_a_missing_file_ENOENT()
    {
        var run = new Run(_gateway);
        Assert.Equal(61, await run.Line("attr", "get", "user.none", "/eos/dev"));
        Assert.Equal("error: attribute 'user.none' of /eos/dev is not set (errc=61) (No data available)\n", run.Error);
        Assert.Equal(2, await run.Line("attr", "ls", "/eos/none"));
    }

    [Fact]
    public async Task Set_sends_one_attribute_and_keeps_equals_signs_in_the_value()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("attr", "set", "user.rule=\"a=b\"", "/eos/dev"));
        Assert.Equal("success: set attribute 'user.rule'='a=b' in file/directory /eos/dev\n", run.Output);
        Assert.Equal(("user.rule", "a=b"), (Assert.Single(Change.Set).Key, Change.Set["user.rule"]));
        Assert.Equal(("/eos/dev", "", false), (Change.Path, Change.Removed, Change.OnlyNew));
    }

    [Fact]
    public async Task Set_c_sets_only_attributes_that_do_not_exist()
    {
        Assert.Equal(0, await new Run(_gateway).Line("attr", "set", "-c", "user.a=1", "/eos/dev"));
        Assert.True(Change.OnlyNew);
    }

    [Fact]
    public async Task Default_replica_expands_to_five_attributes()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("attr", "set", "default=replica", "/eos/dev"));
        Assert.Equal(
            [
                "sys.forced.blocksize",
                "sys.forced.checksum",
                "sys.forced.layout",
                "sys.forced.nstripes",
                "sys.forced.space",
            ],
            Change.Set.Keys.Order(StringComparer.Ordinal)
        );
        Assert.Equal(5, run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
    }

    [Theory]
    [InlineData(22, "user.a")]
    [InlineData(22, "=1")]
    [InlineData(95, "default=mirror")]
    public async Task An_invalid_assignment_is_rejected_without_a_request(int code, string pair)
    {
        Assert.Equal(code, await new Run(_gateway).Line("attr", "set", pair, "/eos/dev"));
        Assert.Empty(_gateway.Requests);
    }

    [Fact]
    public async Task Rm_sends_and_prints_the_attribute_name()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("attr", "rm", "user.tag", "/eos/dev"));
        Assert.Equal("success: removed attribute 'user.tag' from file/directory /eos/dev\n", run.Output);
        Assert.Equal(("user.tag", 0), (Change.Removed, Change.Set.Count));
    }
}
