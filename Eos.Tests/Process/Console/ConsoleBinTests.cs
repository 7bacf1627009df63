using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the page of the recycle bin, and what the console says before a purge or a lower quota.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleBinTests(ConsoleInstance eos)
{
    [ChromiumFact]
    public async Task The_bin_fits_every_width_and_says_what_emptying_it_frees()
    {
        const string path = "/eos/dev/home/emptier/measurements of the second run, with corrections.csv";
        await eos.EosAsync("user", "add", "emptier");
        await StoreAsync(path);
        await eos.EosAsync("rm", path);
        await using var tab = await LogInAsync("emptier");
        await tab.GoAsync("bin");
        await tab.SeesAsync("second run", "tbody");

        foreach (var width in (int[])[1100, 375])
        {
            await tab.Page.SetViewportAsync(new() { Width = width, Height = 800 });
            var clipped = await tab.Page.EvaluateExpressionAsync<int>(
                "(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)(document.querySelector('.scroll'))"
            );
            Assert.Equal(0, clipped);
            Assert.Matches(@"(?s)4\sB.*\d{4}-\d\d-\d\d.*\d{4}-\d\d-\d\d", await tab.TextOfAsync("tbody"));
        }

        await tab.ClickAsync("Empty the bin");
        await tab.SeesAsync("The purge deletes 1 entry with 4 B permanently.", "dialog");
        await tab.CaptureAsync("bin-empty");
        await tab.SubmitAsync();
        await tab.SeesAsync("The recycle bin is empty.");
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task A_handover_that_fills_the_heir_s_home_needs_a_second_confirmation()
    {
        await eos.EosAsync("user", "add", "retiree");
        await eos.EosAsync("user", "add", "heir", "--quota", "3");
        await StoreAsync("/eos/dev/home/retiree/f");
        await using var tab = await eos.LogInAsync();
        await Eventually.Is(
            () => eos.EosAsync("user", "rm", "retiree", "--to", "heir", "--preview"),
            preview => preview.Contains("would be full"),
            "the totals include the file"
        );

        await tab.GoAsync("people");
        await tab.ClickAsync("Remove", "retiree");
        await tab.Page.TypeAsync("dialog [name=heir]", "heir\n");
        await tab.SeesAsync("The home of heir would be full", "dialog");
        await tab.CaptureAsync("handover");
        Assert.Contains("retiree", await eos.EosAsync("user", "ls"));

        await tab.SubmitAsync();
        Assert.Contains("from-retiree", await eos.EosAsync("ls", "/eos/dev/home/heir"));
        await eos.EosAsync("user", "set", "heir", "--quota", "1M");
    }

    [ChromiumFact]
    public async Task A_locked_out_user_sees_when_snapshots_return_her_space_and_when_her_bin_loses_entries()
    {
        const string home = "/eos/dev/home/locked";
        await eos.EosAsync("user", "add", "locked", "--quota", "2K");
        await eos.EosAsync("recycle", "config", "--allowance", "100%");
        await StoreAsync($"{home}/checkpoint", new string('x', 3000));
        // A schedule that is set anew creates a snapshot at once.
        await eos.EosAsync("snapshot", "schedule", "/eos/dev", "off");
        await eos.EosAsync("snapshot", "schedule", "/eos/dev", "daily=30", "--allowance", "100%");
        await Eventually.Is(
            () => eos.EosAsync("ls", $"{home}/.snap"),
            list => list.Contains("@GMT"),
            "a snapshot exists"
        );
        await eos.EosAsync("rm", "-F", $"{home}/checkpoint");
        await StoreAsync($"{home}/scratch of the second run.dat", new string('x', 3000));
        await StoreAsync($"{home}/note.txt");
        await eos.EosAsync("rm", $"{home}/note.txt", $"{home}/scratch of the second run.dat");

        await using var tab = await LogInAsync("locked");
        await tab.SeesAsync("held by snapshots", "aside");
        await tab.SeesAsync("Expiring snapshots return this space by 2", "aside");
        await tab.SeesAsync("Ask an administrator for a larger quota.", "aside");
        await tab.SeesAsync("1 due", "aside");
        await tab.Page.SetViewportAsync(new() { Width = 1100, Height = 800 });
        await tab.CaptureAsync("locked-out");
        await tab.GoAsync("bin");
        await tab.SeesAsync("early", "tbody");
        await tab.CaptureAsync("bin-early");

        // The instance is shared, and other tests expect it to be healthy.
        await eos.EosAsync("snapshot", "allowance", "/eos/dev", "off");
        await eos.EosAsync("user", "set", "locked", "--quota", "1M");
        Assert.Empty(tab.Faults);
    }

    private async Task<BrowserTab> LogInAsync(string user)
    {
        var link = await eos.Nodes[0].ProgramAsync("-r", user, user, "console", "--url", eos.Origin());
        Assert.True(link.Code == 0, link.Error);
        var tab = await eos.OpenAsync(link.Output.Trim());
        await tab.SeesAsync(user, "#caller");
        return tab;
    }

    /// <summary>Stores a file as root, because only root and its user can write to a home.</summary>
    private async Task StoreAsync(string path, string text = "text")
    {
        await eos.StoreAsync("/eos/dev/for-a-home", text);
        await eos.EosAsync("cp", "/eos/dev/for-a-home", path);
    }
}
