using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests in Chromium how a user of a first-day instance gets files back, and undoes that again.</summary>
public sealed class ConsoleRestoreTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string Home = "/eos/dev/home/ann",
        Team = "/eos/dev/teams/physics";

    [ChromiumFact]
    public async Task The_restore_of_a_folder_keeps_a_teammate_s_newer_work_which_the_bin_gives_back()
    {
        const string text = $"{Team}/paper/text.txt";
        await node.RunAsync(
            $"""
            eos mkdir -p {Team}/paper/figures; eos cp notes.txt {Team}/paper/figures/plot.txt
            echo draft | sudo eos -r bob bob cp - {text}
            sudo eos snapshot create /eos/dev draft
            echo final | sudo eos -r bob bob cp - {text}
            eos rm -r --no-confirmation {Team}/paper/figures
            """
        );
        await using var ann = await node.OpenConsoleAsync();

        await ann.GoAsync($"entry?path={Team}/paper");
        await ann.ClickAsync("Restore", "draft");
        var plan = await ann.SeesAsync("The current contents are kept in the recycle bin.", "dialog");
        Assert.Matches(@"(?s)Adds 2 items.*paper/figures/plot\.txt.*Replaces 1 item.*paper/text\.txt", plan);
        await ann.CaptureAsync("restore-plan");
        await ann.SubmitAsync();

        await ann.SeesAsync($"The newer {text} is kept in the recycle bin.", "#notices");
        Assert.Equal($"draft\n{GuideNode.Notes}", await node.RunAsync($"eos cat {text} {Team}/paper/figures/plot.txt"));
        Assert.Contains(" bob ", await node.RunAsync($"eos ls -l {text}"));

        await ann.GoAsync("bin");
        await ann.ClickAsync("Restore", "text.txt");
        await ann.ClickAsync("Restore");
        await ann.SeesAsync("The name is in use", "dialog");
        await ann.CaptureAsync("restore-conflict");
        await ann.ClickAsync("Replace");

        await ann.SeesAsync($"The replaced {text} is kept in the recycle bin.", "#notices");
        Assert.Equal("final\n", await node.RunAsync($"eos cat {text}"));
        Assert.Contains(" bob ", await node.RunAsync($"eos ls -l {text}"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task A_deleted_folder_returns_from_a_snapshot_with_the_share_that_its_owner_chooses()
    {
        await node.RunAsync(
            $"""
            eos mkdir {Home}/slides; eos cp notes.txt {Home}/slides/talk.txt
            eos share add {Home}/slides --with bob; eos share add {Home}/slides --link
            sudo eos snapshot create /eos/dev shared
            eos rm -r --no-confirmation {Home}/slides
            """
        );

        // The address is opened without a session, and survives the login.
        await using var ann = await node.OpenConsoleAsync($"files?path={Home}/.snap/shared");
        await ann.ChooseAsync("Restore", "slides");
        await ann.SeesAsync("Anyone with the link", "dialog");
        await ann.Page.EvaluateExpressionAsync(
            "[...document.querySelectorAll('dialog label')].find((one) => one.innerText.includes('bob')).click()"
        );
        await ann.CaptureAsync("restore-shares");
        await ann.SubmitAsync();

        Assert.Equal(GuideNode.Notes, await node.RunAsync($"sudo eos -r bob bob cat {Home}/slides/talk.txt"));
        Assert.Single((await node.RunAsync("eos share ls")).Split('\n'), line => line.Contains("(deleted)"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task A_version_has_a_preview_and_returns_from_the_bin_with_its_file()
    {
        const string file = $"{Home}/versioned/log.txt";
        await node.RunAsync(
            $"""
            eos mkdir {Home}/versioned; sudo eos attr set sys.versioning=5 {Home}/versioned
            echo earlier | eos cp - {file}; echo later | eos cp - {file}; eos rm {file}
            """
        );
        await using var ann = await node.OpenConsoleAsync();

        await ann.GoAsync("bin");
        Assert.DoesNotContain(".sys.v#", await ann.SeesAsync("log.txt", "tbody"));
        await ann.ClickAsync("Restore", "log.txt");
        await ann.SubmitAsync();

        await ann.GoAsync($"entry?path={file}");
        await ann.ClickAsync($"version {(await node.RunAsync($"eos ls {Home}/versioned/.sys.v#.log.txt")).Trim()}");
        Assert.Contains("log.txt", await ann.SeesAsync("earlier", "dialog"));
        Assert.Empty(ann.Faults);
    }
}
