using System.Net;
using Eos.Tests.Support;
using PuppeteerSharp;
using PuppeteerSharp.Input;

namespace Eos.Tests.Processes;

/// <summary>Tests how users move, copy, find and restore files in the console.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleFileTests(ConsoleInstance eos)
{
    [ChromiumFact]
    public async Task A_user_renames_copies_and_moves_a_file_and_undoes_its_deletion_on_a_phone()
    {
        const string home = "/eos/dev/home/tidy";
        await using var tab = await AddUserAsync("tidy");
        await tab.Page.EvaluateExpressionAsync(
            $"fetch('api/files/contents?path={home}/old.txt', {{ method: 'PUT', body: 'text' }}).then(() => true)"
        );
        await tab.ClickAsync("New directory");
        await tab.SubmitAsync(("path", "folder"));
        await tab.Page.SetViewportAsync(new ViewPortOptions { Width = 380, Height = 800 });

        await tab.ChooseAsync("Rename", "old.txt");
        await tab.Page.TypeAsync("form.rename input", "a/b\n");
        await tab.SeesAsync("cannot contain a slash", "form.rename");
        await tab.Page.Keyboard.PressAsync(Key.Escape);
        await tab.ChooseAsync("Rename", "old.txt");
        await tab.Page.Keyboard.TypeAsync("new\n");

        await tab.ChooseAsync("Copy", "new.txt");
        await tab.SeesAsync("folder/", "dialog");
        await tab.SubmitAsync(("name", "copy.txt"));
        await tab.ChooseAsync("Move", "copy.txt");
        await tab.SeesAsync("folder/", "dialog");
        await tab.ClickAsync("folder/");
        await tab.SubmitAsync();
        Assert.Equal("copy.txt", await eos.EosAsync("ls", $"{home}/folder"));

        await tab.Page.ClickAsync("[aria-label='Select all']");
        await tab.ClickAsync("Delete selected");
        await tab.SubmitAsync();
        await tab.SeesAsync("This directory is empty");
        await tab.ClickAsync("Undo");
        await tab.SeesAsync("Restored 2 items");
        Assert.Equal("folder\nnew.txt", await eos.EosAsync("ls", home));
        await tab.SeesAsync("new.txt", "tbody");
        Assert.True(await tab.Page.EvaluateExpressionAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task A_move_into_a_linked_folder_waits_for_a_confirmation()
    {
        const string home = "/eos/dev/home/wary",
            question = "dialog[aria-label='New readers']";
        await using var tab = await AddUserAsync("wary");
        await tab.Page.EvaluateExpressionAsync(
            $"fetch('api/files/contents?path={home}/f.txt', {{ method: 'PUT', body: 'text' }}).then(() => true)"
        );
        await tab.ClickAsync("New directory");
        await tab.SubmitAsync(("path", "folder"));
        var link = await eos.Nodes[0].ProgramAsync("-r", "wary", "wary", "share", "add", $"{home}/folder", "--link");
        Assert.True(link.Code == 0, link.Error);

        await tab.ChooseAsync("Move", "f.txt");
        await tab.SeesAsync("folder/", "dialog");
        await tab.ClickAsync("folder/");
        await tab.ClickAsync("Move here");
        await tab.SeesAsync("anyone with a link", question);
        Assert.Equal("", await eos.EosAsync("ls", $"{home}/folder"));

        await tab.Page.ClickAsync($"{question} .buttons > :last-child");
        await tab.SeesAsync("Moved", "#notices");
        Assert.Equal("f.txt", await eos.EosAsync("ls", $"{home}/folder"));
    }

    [Fact]
    public async Task A_tree_is_copied_and_moved_but_never_onto_an_existing_name_or_into_itself()
    {
        const string top = "/eos/dev/copies";
        await eos.EosAsync("mkdir", "-p", $"{top}/tree/sub");
        await eos.StoreAsync($"{top}/tree/sub/file", "first");
        await eos.StoreAsync($"{top}/other", "second");
        using var root = await eos.ClientAsync();

        Assert.Equal(HttpStatusCode.OK, await SendAsync("copy", "tree", "copy"));
        Assert.Equal(HttpStatusCode.OK, await SendAsync("move", "copy", "moved"));
        foreach (var action in (string[])["copy", "move"])
        {
            Assert.NotEqual(HttpStatusCode.OK, await SendAsync(action, "other", "moved/sub/file"));
            Assert.NotEqual(HttpStatusCode.OK, await SendAsync(action, "other", "moved"));
            Assert.NotEqual(HttpStatusCode.OK, await SendAsync(action, "tree", "tree/sub/inside"));
        }
        Assert.Equal("first", await root.Http.GetStringAsync($"files/contents?path={top}/moved/sub/file"));
        Assert.Equal("moved\nother\ntree", await eos.EosAsync("ls", top));
        Assert.Equal(
            HttpStatusCode.Conflict,
            (await root.PostAsync("files/remove", new { path = $"{top}/tree" })).Status
        );

        async Task<HttpStatusCode> SendAsync(string action, string from, string to) =>
            (await root.PostAsync($"files/{action}", new { path = $"{top}/{from}", to = $"{top}/{to}" })).Status;
    }

    [Fact]
    public async Task A_search_matches_literal_text_in_any_case_and_skips_closed_directories()
    {
        const string top = "/eos/dev/searched";
        await eos.EosAsync("mkdir", "-p", $"{top}/open/Run (1).d");
        await eos.EosAsync("mkdir", "-p", $"{top}/open/run 1xd");
        await eos.EosAsync("mkdir", "-p", $"{top}/closed/run (1).d");
        await eos.EosAsync("mkdir", "-p", $"{top}/open/._run (1).d/run (1).d");
        await eos.EosAsync("chmod", "700", $"{top}/closed");
        using var user = await eos.ClientAsync(ConsoleInstance.User);

        Assert.Single((await user.GetAsync($"files/search?path={top}&text=._*")).Records);
        var found = await user.GetAsync($"files/search?path={top}&text=RUN (1).");
        Assert.Equal([$"{top}/open/Run (1).d"], found.Records.Select(record => (string?)record!["path"]));
        Assert.True((bool)found.Body["complete"]!);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.GetAsync($"files/search?path={top}/closed&text=r")).Status);
    }

    [Fact]
    public async Task Access_marks_show_what_is_open_to_all_has_an_ACL_or_is_closed_to_the_caller()
    {
        const string top = "/eos/dev/marked";
        foreach (var (name, mode) in new[] { ("open", "755"), ("ruled", "700"), ("theirs", "700") })
        {
            await eos.EosAsync("mkdir", "-p", $"{top}/{name}");
            await eos.EosAsync("chmod", mode, $"{top}/{name}");
        }
        await eos.EosAsync("chown", ConsoleInstance.User, top);
        await eos.EosAsync("chown", ConsoleInstance.User, $"{top}/ruled");
        await eos.EosAsync("chmod", "711", top);
        using var user = await eos.ClientAsync(ConsoleInstance.User);
        await user.PostAsync("files/acl", new { path = $"{top}/ruled", rule = "u:4712=rx" });

        Assert.Equal(
            [" true false ", "open true true ", "ruled true false u:4712:rx", "theirs false false "],
            await MarksAsync()
        );
        var listed = (await user.GetAsync($"files/access?path={top}")).Records;
        Assert.Equal(["private", "", "shared", ""], listed.Select(one => $"{one!["visibility"]}"));
        Assert.Equal([true, false, true, false], listed.Select(one => (bool)one!["closable"]!));
        var holders = (await user.GetAsync($"shares/who?path={top}/ruled")).Records;
        Assert.Equal(["write owner", "read acl"], holders.Select(one => $"{one!["access"]} {one["reason"]}"));
        Assert.Equal(HttpStatusCode.Forbidden, (await user.GetAsync("shares/all")).Status);
        await eos.EosAsync("chmod", "700", top);
        await Eventually.Is(MarksAsync, marks => marks[1] == "open true false ", "a closed parent closes its entries");

        async Task<string[]> MarksAsync() =>
            [
                .. (await user.GetAsync($"files/access?path={top}")).Records.Select(one =>
                    $"{one!["name"]} {one["readable"]} {one["open"]} {one["acl"]}"
                ),
            ];
    }

    [ChromiumFact]
    public async Task The_details_of_a_directory_show_the_ACL_rule_that_its_owner_has_set()
    {
        await using var tab = await AddUserAsync("ruler");
        await tab.GoAsync("entry?path=/eos/dev/home/ruler");
        await tab.ClickAsync("Change", "no rules");
        await tab.SubmitAsync(("rule", $"u:{ConsoleInstance.User}=rx"));
        await tab.SeesAsync($"u:{ConsoleInstance.User}:rx", "dd");
    }

    [Theory]
    [InlineData("Mozilla/5.0", "text/html,*/*", true)]
    [InlineData("curl/8", "*/*", false)]
    [InlineData("Java/21", "text/html, image/gif", false)]
    public async Task Only_a_browser_is_redirected_from_the_root_to_the_console(
        string agent,
        string accept,
        bool isRedirected
    )
    {
        using var client = new ConsoleClient(eos.Origin());
        client.Http.DefaultRequestHeaders.Add("User-Agent", agent);
        client.Http.DefaultRequestHeaders.Add("Accept", accept);
        var status = eos.Nodes[0].Status;

        foreach (var port in (string?[])[status.Http, status.Dav, status.Fst])
        {
            var response = await client.Http.GetAsync($"http://{port}/");
            Assert.Equal(isRedirected, response.Headers.Location?.ToString() == "/console/");
        }
    }

    private async Task<BrowserTab> AddUserAsync(string name)
    {
        var invitation = (await eos.EosAsync("user", "add", name)).Split("#invitation=")[1];
        var tab = await eos.OpenAsync($"{eos.Origin()}/console/#invitation={invitation}");
        await tab.SeesAsync($"Accept the invitation for {name}");
        await tab.Page.TypeAsync("[name=password]", "a long password");
        await tab.Page.TypeAsync("[name=repeated]", "a long password\n");
        await tab.SeesAsync("Home", ".trail");
        return tab;
    }
}
