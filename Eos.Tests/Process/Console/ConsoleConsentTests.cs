using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests in Chromium that no click publishes or destroys what it has not named.</summary>
public sealed class ConsoleConsentTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string Top = "/eos/dev/home/ann/project";

    [ChromiumFact]
    public async Task Only_the_private_entries_that_the_owner_selects_are_opened_to_a_share()
    {
        await node.RunAsync(
            $"""
            eos mkdir -p {Top}/drafts
            for name in figure.txt salaries.txt drafts/letter.txt; do
              eos cp notes.txt {Top}/$name; eos share close {Top}/$name
            done
            """
        );
        await using var ann = await node.OpenConsoleAsync();
        await ann.GoAsync($"files?path={Top}");
        await ann.SeesAsync("salaries.txt", "tbody");
        await ann.SeesAsync("Share", ".head .tools");
        await ann.ClickAsync("Share");
        await ann.Page.TypeAsync("dialog [name=recipient]", "bob\n");

        await ann.ClickAsync("Choose which to share");
        Assert.Contains("drafts/letter.txt", await ann.SeesAsync("salaries.txt", ".plan"));
        await ann.Page.ClickAsync($"dialog input[value='{Top}/figure.txt']");
        await ann.CaptureAsync("share-private");
        await ann.Page.ClickAsync("dialog:has(.plan) .buttons > :last-child");
        await Eventually.Is(() => ann.TextOfAsync(".plan"), list => list.Length == 0, "the dialog closes");

        Assert.Equal(GuideNode.Notes, await node.RunAsync($"sudo eos -r bob bob cat {Top}/figure.txt"));
        foreach (var name in (string[])["salaries.txt", "drafts/letter.txt"])
            Assert.Equal(13, (await node.TryAsync($"sudo eos -r bob bob cat {Top}/{name}")).Code);
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task Revoking_a_browser_names_its_key_first_and_logging_it_out_keeps_the_key()
    {
        await using var first = await node.OpenConsoleAsync();
        await first.GoAsync("account");
        await first.ClickAsync("Create an S3 key");
        var key = Regex.Match(await first.SeesAsync("AWS_", "dialog"), @"AWS_ACCESS_KEY_ID=(\S+)").Groups[1].Value;
        var rows = await first.SeesAsync("this browser", "[data-route=credentials] tbody");
        var session = Regex.Match(rows, @"(console:\S+)\s+this browser").Groups[1].Value;
        await using var second = await node.OpenConsoleAsync();
        await second.GoAsync("account");

        await second.ClickAsync("Revoke", session);
        await second.SeesAsync($"This also revokes s3:{key}", "dialog");
        await second.CaptureAsync("revoke");
        await second.ClickAsync("Cancel");
        await second.ClickAsync("Log out", session);
        await second.SubmitAsync();

        await first.SeesAsync("Log in with password");
        var left = await node.RunAsync("eos user credentials");
        Assert.Contains($"s3:{key}", left);
        Assert.DoesNotMatch($@"(?m)^\W*{session}", left); // The key still names it as its origin.
        Assert.Empty(second.Faults);
    }
}
