using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests the help, and the commands of ordinary users, with the real CLI and namespace rules.</summary>
public sealed class EverydayCommandTests
{
    private const string Work = $"{Homes}/ann/work",
        Plan = $"{Work}/plan";

    private readonly LabInMemory _lab = new();

    public EverydayCommandTests()
    {
        _lab.Mkdir(Ann, Work);
        _lab.Put(Ann, Plan);
    }

    [Theory]
    [InlineData("--help")]
    [InlineData("help")]
    public async Task The_help_begins_with_one_screen_and_then_has_every_command_once(string line)
    {
        await using var session = _lab.SessionOf(Ann, TextWriter.Null);

        var parts = (await _lab.CliAsync(Ann, line)).Split("\nFiles:");

        Assert.Contains("\n  login ", parts[0]);
        Assert.InRange(parts[0].Split('\n').Length, 10, 24);
        Assert.All(parts[0].Split('\n'), text => Assert.InRange(text.Length, 0, 80));
        Assert.All(new CommandLine(session).Root.Subcommands, command =>
            Assert.Equal(2, parts[1].Split($"\n  {command.Name} ").Length)
        );
        Assert.Contains("--mgm", parts[1]);
    }

    [Theory]
    [InlineData(Ann)]
    [InlineData(Root)]
    public async Task A_path_restores_what_was_deleted_there_last(uint uid)
    {
        _lab.Remove(Ann, Plan);
        _lab.Eos.Now += TimeSpan.FromMinutes(1);
        _lab.Eos.Put(Plan, Ann, size: 7);
        _lab.Remove(Ann, Plan);

        Assert.Contains($"restored path={Plan}", await _lab.CliAsync(uid, $"recycle restore {Plan}"));

        Assert.Equal(7ul, Assert.IsType<Status>(_lab.Eos.Do(h => new Stat(h, Plan))).Entry.Size);
        Assert.Equal(Plan, Assert.Single(_lab.Listed(Ann)));
    }

    [Fact]
    public async Task A_path_in_a_deleted_tree_names_that_tree_only_to_those_who_can_restore_it()
    {
        _lab.Remove(Ann, Work);

        Assert.Contains($"it may be in {Work},", await _lab.CliAsync(Ann, $"recycle restore {Plan}", Errno.NoEntry));
        Assert.Contains("see 'eos recycle ls'", await _lab.CliAsync(Cem, $"recycle restore {Plan}", Errno.NoEntry));

        await _lab.CliAsync(Ann, $"recycle restore {Work}/");
        Assert.True(_lab.Reads(Ann, Plan));
    }

    [Fact]
    public async Task The_list_of_who_has_access_names_each_share_and_what_cannot_be_listed()
    {
        var id = _lab.Run(Ann, $"share add {Work} --with=lab --expires=1d").Records[0]["id"];

        var printed = await _lab.CliAsync(Ann, $"permissions who {Plan}");

        Assert.Matches($"team lab.*read.*share {id} of {Work} by ann until 20", printed);
        Assert.Contains("tokens cannot be listed", printed);
    }
}
