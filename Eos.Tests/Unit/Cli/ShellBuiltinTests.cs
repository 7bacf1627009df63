using System.Text.Json;
using Eos.Cli.Shell;
using Eos.Tests.Support;
using MakeDirectory = Eos.Gateway.GatewayProtocol.MakeDirectory;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests shell built-ins, script files, and options common to all commands.</summary>
public sealed class ShellBuiltinTests : IDisposable
{
    private readonly FakeGateway _gateway = new FakeGateway().Directory("/eos/dev/a").File("/eos/dev/f", 5);
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_json_builtin_toggles_json_output()
    {
        var run = new Run(_gateway, "json\nls -l /eos/dev\njson\nls /eos/dev\n");
        Assert.Equal(0, await run.Line());
        Assert.EndsWith("\na\nf\n", run.Output);
        Assert.Equal(
            "0",
            JsonDocument.Parse(run.Output[..^"a\nf\n".Length]).RootElement.GetProperty("retc").GetString()
        );
    }

    [Fact]
    public async Task A_role_lasts_until_changed_and_can_be_overridden_for_one_line()
    {
        var run = new Run(_gateway, "whoami\nrole 7 8\nwhoami\n-r 9 9 whoami\nwhoami\nrole nobody-knows-whom\n");
        Assert.Equal(22, await run.Line());
        string[] expected =
        [
            "Virtual Identity: uid=4001 gid=5001",
            "=> selected user role ruid=<7> and group role rgid=<8>",
            "Virtual Identity: uid=7 gid=8",
            "Virtual Identity: uid=9 gid=9",
            "Virtual Identity: uid=7 gid=8",
        ];
        Assert.Equal(expected, run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("no such user: 'nobody-knows-whom'", run.Error);
    }

    [Fact]
    public async Task Timing_prints_the_duration_of_each_line()
    {
        var run = new Run(_gateway, "timing\nls /eos\ntiming\nls /eos\n");
        Assert.Equal(0, await run.Line());
        Assert.Equal(
            2,
            run.Error.Split('\n')
                .Count(l =>
                    l.StartsWith("time: ", StringComparison.Ordinal) && l.EndsWith(" ms", StringComparison.Ordinal)
                )
        );
    }

    [Fact]
    public async Task Cd_supports_the_previous_and_the_home_directory()
    {
        var run = new Run(_gateway, "cd /eos/dev/a\ncd ..\npwd\ncd -\npwd\ncd\npwd\ncd ~/eos\npwd\n");
        Assert.Equal(0, await run.Line());
        Assert.Equal("/eos/dev/\n/eos/dev/a/\n/\n/eos/\n", run.Output);
    }

    [Fact]
    public void The_working_directory_is_saved_to_a_file()
    {
        var file = Path.Combine(_folder.Path, "pwd");
        Assert.Equal("/", WorkingDirectory.Load(file));
        WorkingDirectory.Save(file, "/eos/dev/a b");
        Assert.Equal("/eos/dev/a b", WorkingDirectory.Load(file));
        File.WriteAllText(file, "no path");
        Assert.Equal("/", WorkingDirectory.Load(file));
        WorkingDirectory.Save(null, "/eos");
    }

    [Fact]
    public async Task A_script_runs_line_by_line_and_can_source_other_scripts()
    {
        var outer = Path.Combine(_folder.Path, "outer.eos");
        var inner = Path.Combine(_folder.Path, "inner.eos");
        File.WriteAllText(inner, "pwd\nls none\n");
        File.WriteAllText(outer, $"# first\ncd /eos/dev\n. {inner}\nsource {inner}\nls\nquit\nmkdir never\n");
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line(outer));
        Assert.Equal("/eos/dev/\n/eos/dev/\na\nf\n", run.Output);
        Assert.Equal(2, await run.Line(inner));
        Assert.Equal(2, await run.Line(".", _folder.Path + "/none"));
        Assert.False(_gateway.Has("/eos/dev/never"));
    }

    [Fact]
    public async Task Infinitely_recursive_scripts_fail()
    {
        var file = Path.Combine(_folder.Path, "self");
        File.WriteAllText(file, $"source {file}\n");
        var run = new Run(_gateway);
        Assert.Equal(40, await run.Line(file));
        Assert.Contains("scripts are nested more than", run.Error);
    }

    [Theory]
    [InlineData("--comment", "why not", "mkdir", "/eos/dev/x")]
    [InlineData("mkdir", "/eos/dev/x", "--comment", "why not")]
    [InlineData("-b", "mkdir", "--comment", "why not", "-p", "/eos/dev/x")]
    public async Task The_comment_option_is_sent_with_the_request_from_any_position(params string[] args)
    {
        Assert.Equal(0, await new Run(_gateway).Line(args));
        Assert.Equal("why not", _gateway.Requests.OfType<MakeDirectory>().Single().Head.Claim.Comment);
    }

    [Fact]
    public async Task In_a_shell_a_comment_applies_only_to_its_line()
    {
        Assert.Equal(0, await new Run(_gateway, "mkdir /eos/dev/x --comment once\nmkdir /eos/dev/y\n").Line());
        Assert.Equal(["once", ""], _gateway.Requests.OfType<MakeDirectory>().Select(m => m.Head.Claim.Comment));
    }

    [Fact]
    public async Task License_help_and_quit_do_not_contact_an_instance()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("license"));
        Assert.Contains("Apache License", run.Output);
        Assert.Equal(0, await run.Line("help", "cp"));
        Assert.Contains("--no-overwrite", run.Output);
        Assert.Equal(0, await run.Line("quit"));
        Assert.Empty(_gateway.Requests);
    }

    [Fact]
    public async Task The_test_command_creates_lists_and_removes_directories_and_reports_the_rate()
    {
        var run = new Run(_gateway, "cd /eos/dev\ntest mkdir 2\ntest ls 2\ntest lsla 1 -m\n");
        Assert.Equal(0, await run.Line());
        Assert.StartsWith("test mkdir: 10 x 2 in ", run.Output);
        Assert.Contains("\ntest=lsla operations=10 seconds=", run.Output);
        Assert.True(_gateway.Has("/eos/dev/test/09/00001"));
        Assert.Equal(0, await new Run(_gateway, "cd /eos/dev\ntest rmdir 2\n").Line());
        Assert.False(_gateway.Has("/eos/dev/test"));
        Assert.Equal(22, await run.Line("test", "ls", "0"));
    }
}
