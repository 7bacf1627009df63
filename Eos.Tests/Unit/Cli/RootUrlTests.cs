using Eos.Kernel;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests that a command with a <c>root://</c> URL never acts on a different instance.</summary>
public sealed class RootUrlTests
{
    private readonly Run _run = new(new FakeGateway().Directory("/eos/dev/d").File("/eos/dev/d/f", 3));

    [Theory]
    [InlineData("127.0.0.1:1194")]
    [InlineData("ann@localhost:1194")]
    [InlineData("127.0.0.3")]
    [InlineData("127.0.0.1:1194,127.0.0.3:1094")]
    public async Task An_address_of_the_connected_instance_is_accepted(string address)
    {
        Assert.Equal(0, await _run.Line("find", "-f", $"root://{address}//eos/dev/d"));
        Assert.Contains("/eos/dev/d/f\n", _run.Output);
    }

    [Theory]
    [InlineData("127.0.0.1:1195")]
    [InlineData("127.0.0.2:1194")]
    [InlineData("127.0.0.2")]
    [InlineData("127.0.0.1:1194,127.0.0.1:1195")]
    [InlineData("127.0.0.1:x")]
    public async Task An_address_of_another_instance_is_rejected(string address)
    {
        var url = $"root://{address}//eos/dev/d/f";
        string[][] lines =
        [
            ["cp", url, "-"],
            ["cp", "-", url],
            ["cp", "/eos/dev/d/f", url],
            ["find", url],
        ];
        foreach (var line in lines)
        {
            Assert.Equal((int)Errno.CrossDevice, await _run.Line(line));
            Assert.Contains("is not an address of the connected instance", _run.Error);
        }
    }

    [Theory]
    [InlineData("mkdir -p root://127.0.0.1:1195//eos/dev/e")]
    [InlineData("mv /eos/dev/d/f root://127.0.0.1:1195//eos/dev/f")]
    [InlineData("cp /eos/dev/d/f roots://127.0.0.1:1195//eos/dev/f")]
    [InlineData("cp /eos/dev/d/f root://127.0.0.1:1195")]
    public async Task A_url_is_never_treated_as_a_relative_path(string line) =>
        Assert.Equal((int)Errno.Invalid, await _run.Line(line.Split(' ')));

    [Fact]
    public async Task A_shell_line_cannot_address_another_instance()
    {
        var shell = new Run(new FakeGateway().Directory("/eos/dev/d"), "root://127.0.0.1:1195 rmdir /eos/dev/d\n");
        Assert.Equal((int)Errno.CrossDevice, await shell.Line());
    }
}
