using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests in Chromium how a user of a first-day instance opens, replaces and receives files.</summary>
public sealed class ConsolePreviewTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string Home = "/eos/dev/home/ann";
    private const string Curl = "curl -fsS --cacert ~/.config/eos/ca.pem";

    private static readonly Dictionary<string, string> Documents = new()
    {
        ["1.md"] = """
            # Title
            **bold** <script>document.title = 'ran'</script> [bad](javascript:void(0)) ![far](https://localhost:1/x.png)
            """,
        ["2.csv"] = "name;note\nann;\"one; two\"\n",
        ["3.ipynb"] = """
            {"cells": [{"cell_type": "code", "source": ["print(", "42)"], "outputs": [
              {"data": {"text/html": "<script>document.title = 'ran'</script>", "text/plain": "forty-two"}}]}]}
            """,
        ["4.svg"] = """
            <svg xmlns="http://www.w3.org/2000/svg" width="90" height="90"><circle r="90"/>
            <script>top.document.title = 'ran'</script></svg>
            """,
        ["5.log"] = string.Concat(Enumerable.Repeat("a line\n", 20_000)) + "the end",
        ["6.pdf"] = "<script>top.document.title = 'ran'</script>",
    };

    [ChromiumFact]
    public async Task Files_open_one_after_another_in_the_console_and_on_a_link_page_and_run_nothing()
    {
        using var local = new TemporaryFolder();
        foreach (var (name, text) in Documents)
        {
            await File.WriteAllTextAsync(local.Of(name), text);
            await node.RunAsync($"eos mkdir -p {Home}/shown; eos cp {local.Of(name)} {Home}/shown/");
        }
        var link = await LinkAsync($"{Home}/shown --link");
        await using var ann = await node.OpenConsoleAsync();
        await ann.GoAsync($"files?path={Home}/shown");
        await using var outsider = await node.OpenAsync(link);

        await BrowseAsync(ann, "console");
        await BrowseAsync(outsider, "link");

        Assert.Equal("application/pdf", await node.RunAsync($"{TypeOf} '{link}/6.pdf?view=pdf'"));
        Assert.Equal("application/octet-stream", await node.RunAsync($"{TypeOf} '{link}/4.svg?view=pdf'"));
        await ann.Page.TypeAsync("[name=search]", "*.CSV\n");
        Assert.DoesNotContain("1.md", await ann.SeesAsync("2.csv", "[data-route='files/search'] tbody"));
    }

    [ChromiumFact]
    public async Task A_replaced_file_returns_from_the_bin_and_the_new_one_keeps_its_time()
    {
        using var local = new TemporaryFolder();
        await File.WriteAllTextAsync(local.Of("new"), "new");
        File.SetLastWriteTimeUtc(local.Of("new"), DateTime.UnixEpoch.AddSeconds(1_000_000_000));
        await node.RunAsync($"eos mkdir {Home}/edited; eos cp notes.txt {Home}/edited/a.txt");
        await using var ann = await node.OpenConsoleAsync();
        await ann.GoAsync($"entry?path={Home}/edited/a.txt");
        await ann.SeesAsync("Replace", "[data-route='files/info'] .tools");

        await (await ann.Page.QuerySelectorAsync("input[type=file]")).UploadFileAsync(local.Of("new"));
        await ann.ClickAsync("Replace the file");

        await ann.SeesAsync("2001-09-0", "dd");
        await ann.CaptureAsync("versions");
        await ann.ClickAsync("recycle bin");
        await ann.ClickAsync("Restore", "a.txt");
        await ann.ClickAsync("Restore");
        await ann.ClickAsync("Keep both");
        await ann.SeesAsync("Restored a (restored).txt", "#notices");
        Assert.Equal(GuideNode.Notes, await node.RunAsync($"eos cat '{Home}/edited/a (restored).txt'"));
        Assert.Equal("new", await node.RunAsync($"eos cat {Home}/edited/a.txt"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task Details_marks_a_private_file_below_a_link_as_private()
    {
        await node.RunAsync($"eos mkdir {Home}/linked; eos cp notes.txt {Home}/linked/a");
        await node.RunAsync($"eos share close {Home}/linked/a; eos share add {Home}/linked --link");
        await using var ann = await node.OpenConsoleAsync();

        await ann.GoAsync($"entry?path={Home}/linked/a");

        Assert.Equal("private", await ann.SeesAsync("private", "dd .badge"));
        Assert.DoesNotContain("Make private", await ann.SeesAsync("Replace", "[data-route='files/info'] .tools"));
    }

    [ChromiumFact]
    public async Task Versions_lists_the_states_of_a_file_in_snapshots()
    {
        await node.RunAsync($"eos cp notes.txt {Home}/kept");
        await using var ann = await node.OpenConsoleAsync();
        var state = new
        {
            snapshot = "monday",
            type = "file",
            path = $"{Home}/kept",
            size = 9,
            created = "2026-12-21T10:00:00Z",
            modified = "2026-12-20T10:00:00Z",
        };
        await ann.MockRouteAsync("files/history", [state]);

        await ann.GoAsync($"entry?path={Home}/kept");

        Assert.StartsWith("Versions", await ann.SeesAsync("monday", "[data-route='files/history']"));
        await ann.ClickAsync("monday");
        await ann.SeesAsync(GuideNode.Notes.Trim(), "dialog pre");
    }

    [ChromiumFact]
    public async Task Uploads_and_received_shares_are_counted_until_they_are_seen()
    {
        await node.RunAsync($"eos mkdir {Home}/inbox; eos share add {Home}/inbox --with cem");
        var link = await LinkAsync($"{Home}/inbox --link --upload 1M");
        await node.RunAsync($"for name in a trip/day/b trip/day/c; do {Curl} -T notes.txt {link}/$name; done");
        await using var ann = await node.OpenConsoleAsync();
        await using var cem = await node.AcceptInvitationAsync("cem", "blue river stone");

        foreach (var (tab, text) in new[] { (ann, "3 items arrived"), (cem, "ann shared it with you") })
        {
            await tab.SeesAsync("1", ".places .badge");
            await tab.GoAsync("news");
            await tab.SeesAsync(text);
            await tab.CaptureAsync(tab == ann ? "news-uploads" : "news-shares");
            await Eventually.Is(
                async () =>
                {
                    await tab.Page.ReloadAsync();
                    return await tab.SeesAsync(".", "[data-route='shares/news']");
                },
                page => page.Contains("Nothing is new", StringComparison.Ordinal),
                "the news is seen"
            );
            Assert.Empty(tab.Faults);
        }
    }

    [ChromiumFact]
    public async Task The_login_page_shows_no_error_and_offers_no_browsing_on_a_closed_instance()
    {
        await using var ann = await node.OpenConsoleAsync();
        await using var visitor = await node.OpenAsync(ann.Page.Url.Split('#')[0]);
        await ann.ClickAsync("Log out");

        foreach (var tab in new[] { visitor, ann })
        {
            Assert.DoesNotContain("Without logging in", await tab.SeesAsync("Log in with password"));
            Assert.Equal("", await tab.TextOfAsync(".problem"));
        }
        await visitor.CaptureAsync("login");
    }

    [ChromiumFact]
    public async Task Arrow_keys_move_between_rows_and_a_slow_share_keeps_what_is_typed_next()
    {
        await node.RunAsync($"eos mkdir -p {Home}/keys/a; eos mkdir {Home}/keys/b");
        await using var ann = await node.OpenConsoleAsync();
        await ann.GoAsync($"files?path={Home}/keys");
        await ann.SeesAsync("a/\nb/", "td.text a");

        await ann.Page.FocusAsync("#skip");
        await ann.Page.Keyboard.PressAsync("Enter");
        await ann.Page.Keyboard.PressAsync("ArrowDown");
        Assert.Equal("b/", await ann.TextOfAsync(":focus"));

        await ann.ClickAsync("Share", "b/");
        await ann.Page.EvaluateExpressionAsync(
            """
            const send = window.fetch;
            const held = new Promise((resolve) => (window.release = resolve));
            void (window.fetch = (url, how) => (how?.method ? held.then(() => send(url, how)) : send(url, how)));
            """
        );
        await ann.Page.TypeAsync("[name=recipient]", "bob\nphys");
        Assert.NotNull(await ann.Page.QuerySelectorAsync("dialog[aria-busy=true] button:disabled"));
        await ann.Page.EvaluateExpressionAsync("release()");
        await ann.SeesAsync("bob", "dialog[aria-busy=false] tbody");
        Assert.Equal("phys", await ann.TextOfAsync("[name=recipient]"));
    }

    private static string TypeOf => $"{Curl} -o /dev/null -w '%{{content_type}}'";

    private static async Task BrowseAsync(BrowserTab tab, string place)
    {
        await tab.ClickAsync("1.md");
        await tab.SeesAsync("bold", ".document strong");
        Assert.Empty(await tab.Page.QuerySelectorAllAsync(".preview :is(a, img, script)"));
        await tab.CaptureAsync($"{place}-markdown");
        await tab.ClickAsync("Next");
        await tab.SeesAsync("ann\none; two", ".preview td");
        await tab.CaptureAsync($"{place}-csv");
        await tab.Page.Keyboard.PressAsync("ArrowRight");
        await tab.SeesAsync("print(42)\nforty-two", ".preview pre");
        await tab.CaptureAsync($"{place}-notebook");
        await tab.ClickAsync("Next");
        await tab.Page.WaitForFunctionAsync("() => document.querySelector('.preview img')?.naturalWidth === 90");
        await tab.ClickAsync("Next");
        Assert.DoesNotContain("the end", await tab.SeesAsync("Showing the first", ".preview"));
        await tab.ClickAsync("Next");
        await tab.SeesAsync("6 of 6");
        await tab.ClickAsync("Previous");
        await tab.SeesAsync("5.log", "dialog h2");
        await tab.ClickAsync("Close");
        Assert.NotEqual("ran", await tab.Page.GetTitleAsync());
        Assert.Empty(tab.Faults);
    }

    private async Task<string> LinkAsync(string arguments) =>
        Regex.Match(await node.RunAsync($"eos share add {arguments}"), @"https://\S+").Value;
}
