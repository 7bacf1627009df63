using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests the requests and output of <c>ln</c>, <c>touch</c> and <c>file symlink|touch|tag</c>.</summary>
public sealed class EntryCommandTests
{
    private readonly FakeGateway _gateway = new();

    private async Task<(T Asked, string Output)> Ask<T>(params string[] args)
        where T : IRequest
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line(args));
        return (_gateway.Requests.OfType<T>().Last(), run.Output);
    }

    [Fact]
    public async Task A_link_target_is_sent_as_typed()
    {
        var (plain, output) = await Ask<MakeLink>("ln", "/eos/dev/l", "../f");
        Assert.Equal(("/eos/dev/l", "../f", false), (plain.Path, plain.Target, plain.Replace));
        Assert.Equal("success: linked '/eos/dev/l'\n", output);
        Assert.True((await Ask<MakeLink>("file", "symlink", "-f", "/eos/dev/l", "fxid:1f")).Asked.Replace);
    }

    [Fact]
    public async Task Stat_treats_an_unresolved_link_as_neither_a_file_nor_a_directory()
    {
        var run = new Run(_gateway.SymbolicLink("/eos/dev/l"));

        Assert.Equal(1, await run.Line("stat", "-d", "/eos/dev/l"));
        Assert.Equal(1, await run.Line("stat", "-f", "/eos/dev/l"));
    }

    [Fact]
    public async Task Touch_accepts_several_paths()
    {
        var (last, output) = await Ask<TouchFile>("touch", "-n", "/eos/dev/a", "fid:12");
        Assert.Equal(("fid:12", false, false), (last.Path, last.Placed, last.Truncate));
        Assert.Equal("success: touched '/eos/dev/a'\nsuccess: touched 'fid:12'\n", output);
        Assert.True((await Ask<TouchFile>("file", "touch", "-0", "/eos/dev/a")).Asked.Truncate);
    }

    [Theory]
    [InlineData("+123456", PlaceTag.Add)]
    [InlineData("-123456", PlaceTag.Remove)]
    [InlineData("~123456", PlaceTag.Unlink)]
    public async Task File_tag_selects_the_action_by_the_sign_of_the_location(string place, PlaceTag tag)
    {
        var asked = (await Ask<TagPlace>("file", "tag", "/eos/dev/f", place)).Asked;
        Assert.Equal((new FsId(123456), tag), (asked.Fs, asked.Tag));
    }

    [Theory]
    [InlineData("123")]
    [InlineData("+")]
    [InlineData("+x")]
    public async Task File_tag_rejects_a_location_without_a_sign_or_number(string place) =>
        Assert.Equal(22, await new Run(_gateway).Line("file", "tag", "/eos/dev/f", place));

    [Fact]
    public async Task A_trailing_slash_is_sent_to_the_gateway()
    {
        await new Run(_gateway).Line("stat", "/eos/dev/f/");
        Assert.Equal("/eos/dev/f/", _gateway.Requests.OfType<Stat>().Last().Path);
    }
}
