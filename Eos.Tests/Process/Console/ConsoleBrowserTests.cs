using Eos.Kernel;
using Eos.Tests.Support;
using PuppeteerSharp;

namespace Eos.Tests.Processes;

/// <summary>Tests the console in Chromium, as administrators and users work with it.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleBrowserTests(ConsoleInstance eos)
{
    private const string Hostile = "<img src=x onerror=alert(1)>\"'&amp; $(id) *#?%2e";
    private const string AllIsWell = "All files are healthy. No action is needed.";

    [ChromiumFact]
    public async Task A_login_link_works_only_once_and_a_token_can_be_used_to_log_in()
    {
        var link = await eos.LinkAsync();
        await using var first = await eos.OpenAsync(link);
        await first.SeesAsync(AllIsWell);
        await first.SeesAsync("written", ".graphs");
        Assert.DoesNotContain("login", first.Page.Url);
        await first.ClickAsync("Log out");
        await first.SeesAsync("eos console");

        await using var second = await eos.OpenAsync(link);
        await second.SeesAsync("this link was used");
        await eos.EosAsync("mkdir", "-p", "/eos/dev/secret/inside");
        await eos.EosAsync("chmod", "700", "/eos/dev/secret");
        var token = await eos.EosAsync("token", "--path", "/eos/dev/secret/", "--expires", "4000000000");
        await second.Page.TypeAsync("[name=token]", $"{token}\n");
        await second.SeesAsync("Log out");
        await second.GoAsync(Files("/eos/dev/secret"));
        await second.SeesAsync("inside/");
        Assert.Empty(first.Faults.Concat(second.Faults));
    }

    [ChromiumFact]
    public async Task The_login_page_sends_no_password_that_the_node_would_refuse_without_TLS()
    {
        await using var tab = await eos.OpenAsync($"{eos.Origin(2)}/console/#login=used");
        await tab.SeesAsync("Log in with password");
        // The browser connects by loopback, so it needs a stand-in for the answer that other machines get.
        await tab.Page.EvaluateExpressionAsync(
            """
            const send = fetch;
            window.posted = [];
            window.fetch = async (url, options) => {
              if (options.method) posted.push(url);
              if (url.includes('methods')) return Response.json({ records: [{ refusal: 'use TLS' }] });
              return send(url, options);
            };
            """
        );

        await tab.Page.TypeAsync("[name=user]", "ann");
        await tab.Page.TypeAsync("[name=password]", "a long password\n");

        await tab.SeesAsync("use TLS");
        Assert.Empty(await tab.Page.EvaluateExpressionAsync<string[]>("posted"));
    }

    [ChromiumFact]
    public async Task A_user_uploads_shares_renames_deletes_and_restores_and_sees_no_admin_pages()
    {
        const string home = "/eos/dev/own";
        await eos.EosAsync("mkdir", home);
        await eos.EosAsync("chown", ConsoleInstance.User, home);
        await eos.EosAsync("chmod", "700", home);
        await eos.EosAsync("attr", "set", "sys.versioning=3", home);
        await eos.EosAsync("recycle", "config", "--add-bin", home);
        await using var tab = await eos.LogInAsync(ConsoleInstance.User);
        Assert.Equal(["Files", "Buckets", "Account"], (await tab.TextOfAsync("nav a")).Split('\n'));

        await tab.GoAsync(Files(home));
        var bytes = HttpFiles.Bytes(1, 3 << 20);
        await UploadAsync(tab, bytes);
        await tab.SeesAsync("uploaded");
        await tab.ChooseAsync("Details", "report.html");
        await tab.ClickAsync("Direct link");
        Assert.Contains("--link --expires 1h", await tab.SubmitAsync(("lifetime", "1h")));
        var shared = new Uri(await tab.TextOfAsync("dialog textarea"));
        await tab.ClickAsync("Close");
        await tab.SeesAsync("public link");
        using var stranger = OwnHttp.Client(eos.Origin());
        Assert.Equal(bytes, await stranger.GetByteArrayAsync(shared));

        await tab.GoAsync(Files(home));
        await UploadAsync(tab, [1, 2, 3]);
        await tab.ClickAsync("Replace the file");
        await tab.SeesAsync("3\u00a0B", "[data-route=files]");
        await tab.ChooseAsync("Details", "report.html");
        Assert.DoesNotContain("Replicas", await tab.SeesAsync("Checksum"));
        await tab.ClickAsync("Restore");
        await tab.SubmitAsync();
        await tab.SeesAsync("3,145,728 bytes");

        await tab.ClickAsync("Rename");
        await tab.SubmitAsync(("to", "final"));
        await tab.ChooseAsync("Delete", "final");
        await tab.SeesAsync("deleted permanently", "dialog");
        await tab.SubmitAsync();
        await tab.SeesAsync("This directory is empty");
        await tab.ClickAsync("Recycle bin");
        await tab.ClickAsync("Restore", $"{home}/final");
        await tab.SubmitAsync();
        Assert.Contains("3145728", await eos.EosAsync("ls", "-l", $"{home}/final"));

        await using var root = await eos.LogInAsync();
        await root.GoAsync($"entry?path={home}/final");
        await root.SeesAsync("replica, 2");
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task Search_finds_a_symbolic_link_by_name_and_the_link_leads_to_its_directory()
    {
        await eos.EosAsync("mkdir", "-p", "/eos/dev/links/first/inside");
        await eos.EosAsync("ln", "/eos/dev/links/second", "first");
        await using var tab = await eos.LogInAsync();
        await tab.GoAsync($"{Files("/eos/dev/links")}&after=a");
        await tab.SeesAsync("first/");

        await tab.Page.TypeAsync("[name=jump]", "second\n");
        await Eventually.Is(() => tab.TextOfAsync("td.text a"), names => names == "second", "the page starts there");
        await tab.Page.TypeAsync("[name=search]", "ECON\n");
        Assert.DoesNotContain("first/", await tab.SeesAsync("second", "[data-route='files/search'] tbody"));
        await tab.ClickAsync("second");
        await tab.ClickAsync("first");
        await tab.ClickAsync("1 (browse)");
        await tab.SeesAsync("inside/");
    }

    [ChromiumFact]
    public async Task Tokens_can_be_revoked_twice_from_the_same_page()
    {
        await using var tab = await eos.LogInAsync();
        await tab.GoAsync("people");
        await tab.SeesAsync("Revoke all");
        foreach (var seconds in (long[])[1_700_000_001, 1_700_000_002])
        {
            await tab.Page.EvaluateExpressionAsync($"void (Date.now = () => {seconds}000)");
            await tab.ClickAsync("Revoke all");
            await tab.SubmitAsync();
            Assert.Contains($"{seconds}", await eos.EosAsync("space", "status", "default"));
        }
    }

    [ChromiumFact]
    public async Task A_disk_is_drained_completely_and_enabled_again()
    {
        await eos.EosAsync("mkdir", "/eos/dev/drained");
        for (var i = 0; i < 12; i++)
            await eos.StoreAsync($"/eos/dev/drained/{i}");
        var fsid = (await eos.EosAsync("fs", "ls", "-m")).Split(" id=")[1].Split(' ')[0];
        await using var tab = await eos.LogInAsync();
        await tab.GoAsync($"disks?find=%23{fsid}");

        await tab.ClickAsync("Drain");
        await tab.SeesAsync("all its files move to other disks", "dialog");
        await tab.SeesAsync("ploads", "dialog .cost");
        Assert.Equal($"eos fs config {fsid} configstatus=drain", await tab.SubmitAsync());
        await tab.SeesAsync("drained", "td .badge");
        Assert.DoesNotContain("/eos/dev/drained/", await eos.EosAsync("fs", "dumpmd", fsid, "--path"));

        await tab.ClickAsync("Enable");
        await tab.SubmitAsync();
        await tab.SeesAsync("online", "td .badge");
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task The_console_fails_over_to_another_node_and_reports_the_killed_one()
    {
        await eos.EosAsync("mkdir", "/eos/dev/risk");
        for (var i = 0; i < 20; i++)
            await eos.StoreAsync($"/eos/dev/risk/{i}");
        await using var tab = await eos.LogInAsync(origin: eos.Origin(2).Replace("127.0.0.1", "localhost"));
        await Eventually.Is(
            () =>
                tab.Page.EvaluateExpressionAsync<bool>(
                    "performance.getEntries().some((one) => one.name.endsWith('session/link'))"
                ),
            hasSpareLink => hasSpareLink,
            "the page has a link for another node"
        );

        await eos.Nodes[2].KillAsync();
        try
        {
            await tab.SeesAsync("is not responding", "#silence");
            await tab.ClickAsync("node1");
            await tab.SeesAsync("Node node3 is offline.");
            await tab.SeesAsync("degraded.", ".verdict");
            await tab.SeesAsync("/eos/dev/", "[data-route='health/files']");
            Assert.StartsWith(eos.Origin(0), tab.Page.Url);
        }
        finally
        {
            await eos.Nodes.StartAsync(2);
        }
        await tab.SeesAsync(AllIsWell);
        Assert.Empty(tab.Faults);
    }

    [ChromiumFact]
    public async Task Hostile_names_are_rendered_as_text_on_every_page()
    {
        const string directory = $"/eos/dev/{Hostile}";
        await using var tab = await eos.LogInAsync();
        await tab.GoAsync(Files("/eos/dev"));
        await tab.ClickAsync("New directory");
        var command = await tab.SubmitAsync(("path", Hostile));
        Assert.Equal(
            $"{directory}\n",
            (await Child.RunAsync("sh", ["-c", $"eos() {{ echo \"$2\"; }}; {command}"])).Output
        );
        await eos.EosAsync("recycle", "config", "--add-bin", directory);
        await eos.EosAsync("attr", "set", $"user.note={Hostile}", directory);
        await eos.EosAsync("quota", "set", "-u", ConsoleInstance.User, "-v", "1G", "-p", directory);
        await eos.EosAsync("vid", "set", "map", "-https", "<img>", $"vuid:{ConsoleInstance.User}");
        await eos.StoreAsync($"{directory}/{Hostile}");
        await eos.StoreAsync($"{directory}/{Hostile.Replace("*", "other")}");
        await tab.MockRouteAsync(
            "health/log",
            [
                new
                {
                    time = 1,
                    node = Hostile,
                    text = Hostile,
                },
            ]
        );
        await tab.MockRouteAsync(
            "services",
            [
                new
                {
                    service = "repair",
                    state = "idle",
                    lastfailure = Hostile,
                },
            ]
        );
        await tab.MockRouteAsync(
            "backups",
            [
                new
                {
                    node = "node1",
                    folder = Hostile,
                    age = 1,
                    failure = Hostile,
                },
            ]
        );
        await tab.MockRouteAsync("disks", [Disk(1, Hostile)]);
        await tab.MockRouteAsync("snapshots", [new { excluded = Hostile }]);

        await ShowsAsText(Files(directory), "td");
        await tab.ChooseAsync("Delete", Hostile);
        await tab.SeesAsync(Hostile, "dialog .about");
        await tab.SubmitAsync();
        Assert.Contains("other", await eos.EosAsync("ls", "--no-globbing", directory));
        await tab.SeesAsync(Hostile, "#notices");
        await ShowsAsText("bin", "td");
        await ShowsAsText($"search?path={Uri.EscapeDataString(directory)}&text=other", "td");
        await ShowsAsText($"entry?path={Uri.EscapeDataString(directory)}", "td");
        await ShowsAsText(Files($"{directory}/no {Hostile}"), ".problem");
        await ShowsAsText("people", "[data-route^=quota]");
        await tab.SeesAsync("<img>", "[data-route=mappings]");
        await tab.SeesAsync(Hostile, "[data-route=snapshots]");
        await ShowsAsText("overview", "[data-route='health/log']");
        await ShowsAsText("disks", "[data-route=disks]");
        await ShowsAsText("services", "[data-route=services]");
        await ShowsAsText("metadata", "[data-route=backups]");
        Assert.Empty(tab.Faults);

        await Assert.ThrowsAsync<EvaluationFailedException>(() =>
            tab.Page.EvaluateExpressionAsync("document.body.innerHTML = '<b>'")
        );

        async Task ShowsAsText(string hash, string selector)
        {
            await tab.GoAsync(hash);
            await tab.SeesAsync(Hostile, selector);
            Assert.Empty(await tab.Page.QuerySelectorAllAsync("main img"));
        }
    }

    [ChromiumFact]
    public async Task The_broken_disk_among_5000_is_listed_first_even_on_a_narrow_screen()
    {
        await using var tab = await eos.LogInAsync();
        await tab.Page.SetViewportAsync(new ViewPortOptions { Width = 380, Height = 800 });
        await tab.MockRouteAsync(
            "disks",
            Enumerable.Range(1, 5000).Select(fsid => Disk(fsid, fsid == 4711 ? "no answer" : ""))
        );
        await tab.GoAsync("disks");

        await tab.SeesAsync("4,999 in use");
        Assert.StartsWith("#4711", await tab.TextOfAsync("tbody tr:first-child"));
        Assert.StartsWith("default.111", await tab.TextOfAsync(".box:first-child"));
        Assert.True(await tab.Page.EvaluateExpressionAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));
    }

    [ChromiumFact]
    public async Task A_page_on_another_port_of_the_same_host_cannot_forge_requests()
    {
        await using var other = await WebServer.StartAsync();
        other.Pages["/"] = http => http.Response.Body.WriteAsync("<html>another page"u8.ToArray()).AsTask();
        var origin = eos.Origin().Replace("127.0.0.1", "localhost");
        await using var tab = await eos.LogInAsync(origin: origin);
        await tab.Page.GoToAsync(other.Url);

        await tab.Page.EvaluateFunctionAsync(
            """
            (url, body) => Promise.allSettled(['no-cors', 'cors'].map((mode) =>
              fetch(url, { method: 'POST', mode, body, credentials: 'include', headers: { 'Content-Type': 'application/json' } })))
            """,
            $"{origin}/console/api/files/mkdir",
            """{"path":"/eos/dev/forged"}"""
        );
        (await eos.Nodes[0].CliAsync("mkdir", "-p", "/eos/dev/open")).MustBe(Errno.None, "");
        (await eos.Nodes[0].CliAsync("chmod", "777", "/eos/dev/open")).MustBe(Errno.None, "");
        var socket = await tab.Page.EvaluateFunctionAsync<string>(
            """
            async (origin) => {
              for (const query of ['', '?authz=Bearer%20'])
                await fetch(`${origin}/eos/dev/open/forged${query}`, { method: 'POST', mode: 'no-cors', body: 'x' });
              const socket = new WebSocket(`${origin.replace('http', 'ws')}/client`);
              return new Promise((end) => { socket.onopen = socket.onerror = (event) => end(event.type); });
            }
            """,
            origin
        );
        Assert.Equal("error", socket);
        (await eos.Nodes[0].CliAsync("ls", "/eos/dev/forged")).MustBe(Errno.NoEntry, "forged");
        (await eos.Nodes[0].CliAsync("ls", "/eos/dev/open/forged")).MustBe(Errno.NoEntry, "forged");
    }

    [ChromiumFact]
    public async Task The_login_link_of_another_user_replaces_a_session_only_after_confirmation()
    {
        await using var tab = await eos.LogInAsync();

        await tab.Page.GoToAsync(await eos.LinkAsync(ConsoleInstance.User));

        var question = await tab.Page.WaitForSelectorAsync("dialog[open] .caution");
        Assert.StartsWith("You are root.", await question.EvaluateFunctionAsync<string>("p => p.textContent"));
        await tab.Page.ClickAsync("dialog[open] .danger");
        await tab.Page.WaitForFunctionAsync(
            "user => document.querySelector('header').textContent.includes(user)",
            ConsoleInstance.User
        );
    }

    private static string Files(string path) => $"files?path={Uri.EscapeDataString(path)}";

    private static object Disk(int fsid, string error) =>
        new
        {
            fsid,
            node = $"host{fsid / 25}:8001",
            path = $"/data{fsid % 25}",
            group = $"default.{fsid % 200}",
            geotag = "",
            active = "online",
            status = "rw",
            error,
            capacity = 100,
            free = 40,
        };

    private async Task UploadAsync(BrowserTab tab, byte[] bytes)
    {
        var file = eos.Nodes[0].Scratch("report.html");
        await File.WriteAllBytesAsync(file, bytes);
        await tab.SeesAsync("own", "[data-route=files] .trail");
        await (await tab.Page.QuerySelectorAsync("input[type=file]")).UploadFileAsync(file);
    }
}
