using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

/// <summary>Tests what the commands for quotas and users say before an administrator makes a mistake.</summary>
public sealed class AdministrationTests
{
    private readonly LabInMemory _lab = new();

    [Theory]
    [InlineData("user add dora --quota 100")]
    [InlineData("team add crew --quota 100")]
    [InlineData("user set ann --quota 100")]
    [InlineData($"quota set -g 99 -v 100 -p {LabInMemory.Lab}")]
    public async Task A_small_quota_without_a_unit_gets_a_warning(string command)
    {
        Assert.Contains("warning: a quota of 100 means 100 bytes", await _lab.CliAsync(Root, command));
        Assert.DoesNotContain("means", await new LabInMemory().CliAsync(Root, command.Replace("100", "100G")));
    }

    [Theory]
    [InlineData("-u ann", $"{Homes}/ann", "the home of ann would no longer apply to ann", "1")]
    [InlineData("-u ann", LabInMemory.Lab, "the directory of team lab would no longer apply to ann", "0")]
    [InlineData("-g lab", LabInMemory.Lab, "the directory of team lab would no longer apply to group lab", "1")]
    public async Task A_limit_that_takes_the_place_of_a_home_s_or_team_s_says_so(
        string subject,
        string path,
        string warning,
        string isReplaced
    )
    {
        var command = $"quota set {subject} -v 1T -p {path}";

        Assert.StartsWith($"warning: the limit of 100 GB for {warning}", await _lab.CliAsync(Root, command));
        Assert.DoesNotContain("warning", await _lab.CliAsync(Root, command));
        var project = _lab.Run(Root, $"quota ls {path} --charged").Records.Single(row => row["gid"] == "project");
        Assert.Equal(("1", isReplaced), (project["exempt"], project["replaced"]));
    }

    [Fact]
    public async Task The_keys_of_a_team_are_listed_and_limited_under_the_team_s_name()
    {
        await _lab.CliAsync(Root, $"quota set -u lab(team) -v 1G -p {LabInMemory.Lab}");

        var uid = AccountTable.Of(_lab.Eos.Instance.State).Team("lab")!.KeyUid;
        Assert.Contains(_lab.Run(Root, $"quota ls {LabInMemory.Lab} --n").Records, row => row["uid"] == $"{uid}");
        Assert.Contains(_lab.Run(Root, $"quota ls {LabInMemory.Lab}").Records, row => row["uid"] == "lab(team)");
    }
}
