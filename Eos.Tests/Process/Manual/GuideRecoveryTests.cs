using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows the guide's steps for what a member has taken from a team, and for a leaver's history.</summary>
public sealed class GuideRecoveryTests(GuideNode node) : IClassFixture<GuideNode>
{
    [Fact]
    public async Task A_team_recovers_what_a_member_has_moved_out()
    {
        const string file = "/eos/dev/teams/physics/run1";
        const string useAsBob = $"sudo eos -r bob bob cat {file}; echo more | sudo eos -r bob bob cp - {file}";

        await node.FollowAsync(Guide.UndoADeletion, "Recover what was moved out of a team");
        Assert.StartsWith("data\n", await node.RunAsync(useAsBob));
        Assert.Matches($"moved out of a team: team=physics by=ann .*{file}.*/home/ann/run1", node.Log);

        await node.RunAsync($"f=/eos/dev/home/ann/run1; eos mv {file} $f; eos chmod 600 $f; eos rm $f");
        await node.FollowAsync(Guide.UndoADeletion, "If it was changed or deleted since");
        Assert.StartsWith("data\n", await node.RunAsync(useAsBob));
    }

    [Fact]
    public async Task A_successor_gets_the_history_of_a_leaver()
    {
        await node.RunAsync(
            """
            work=/eos/dev/home/cem/work
            sudo eos -r cem cem mkdir $work
            echo old | sudo eos -r cem cem cp - $work/f
            sudo eos snapshot create /eos/dev friday
            echo new | sudo eos -r cem cem cp - $work/f
            """
        );

        Assert.Contains("friday", await node.FollowAsync(Guide.UndoADeletion, "Give a successor a leaver's history"));

        Assert.Equal("old\n", await node.RunAsync("sudo eos -r bob bob cat /eos/dev/home/bob/old-work/f"));
    }
}
