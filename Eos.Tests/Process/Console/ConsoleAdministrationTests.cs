using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;
using PuppeteerSharp;

namespace Eos.Tests.Processes;

/// <summary>Tests an administrator's jobs in Chromium, on the three nodes of the first-day guide, with TLS.</summary>
public sealed class ConsoleAdministrationTests : IAsyncLifetime
{
    private const string Password = "the password of the chief";
    private const string Team = "/eos/dev/teams/physics";
    private const string Quotas = "[data-route='quota/charged']";
    private const string AtRisk = "[data-route='health/files']";

    private readonly Site _site = new();
    private IBrowser? _browser;
    private BrowserTab _tab = null!;
    private CommandLineInProcess? _root;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();
        if (_root is not null)
            await _root.DisposeAsync();
        await _site.DisposeAsync();
    }

    [ChromiumFact]
    public async Task Each_job_says_what_will_happen_and_its_notice_is_true()
    {
        await StartAsync();
        await ChangeQuotasAsync();
        await KeepTheOnlyAdministratorAsync();
        await SwitchAServiceAsync();
        await ClearTheWarningOfAFailedBackupAsync();
        await ShowNamesWithButtonsOnAPhoneAsync();
        await WarnOfALayoutThatNeedsEveryNodeAsync();
        await DrainTooManyDisksAsync();
        await AddADiskAsync();
        await PageThroughFilesAtRiskAsync();
        await KeepWarningsApartAsync();
        Assert.Empty(_tab.Faults);
    }

    private async Task StartAsync()
    {
        // Nodes on the loopback address would otherwise serve plain HTTP.
        foreach (var machine in _site.Machines)
            await File.AppendAllTextAsync(machine.Of("/etc/eos/eos.conf"), "eos.http.ssl.automatic = on\n");
        await _site.FollowAsync(Guide.FirstDay, "Set up the instance");
        _root = _site["host1"].CommandLine();
        await RootAsync("mkdir /eos/dev/coded");
        await RootAsync("attr set default=rs:2+1 /eos/dev/coded");
        await Eventually.Is(() => _root.RunAsync(["cp", "-", "/eos/dev/coded/f"], "f"), cp => cp.Code == 0, "stored");
        for (var i = 0; i < 30; i++)
            Assert.Equal(0, (await _root.RunAsync(["cp", "-", $"{Team}/{i}"], "text")).Code);

        var invitation = (await RootAsync("user add chief --admin")).Trim();
        Assert.StartsWith("https://", invitation);
        _browser = await Chromium.StartAsync(acceptsAnyCertificate: true);
        _tab = await BrowserTab.OpenAsync(_browser, invitation);
        await _tab.SeesAsync("Accept the invitation for chief");
        await _tab.Page.TypeAsync("[name=password]", Password);
        await _tab.Page.TypeAsync("[name=repeated]", $"{Password}\n");
        await _tab.SeesAsync("People", "nav");
    }

    private async Task ChangeQuotasAsync()
    {
        await _tab.GoAsync("people");
        await _tab.ClickAsync("Change", "home of bob");
        Assert.Equal("100G", await _tab.TextOfAsync("dialog [name=bytes]"));
        Assert.Contains("-v 200G", await _tab.SubmitAsync(("bytes", "200")));
        await _tab.SeesAsync("now has a limit of 200GB and a limit of 1000000 files.", "#notices");
        await _tab.SeesAsync("of 200\u00a0GB", Quotas);

        await _tab.ClickAsync("Change", "home of bob");
        await _tab.Page.EvaluateExpressionAsync("document.querySelector('dialog [name=files]').value = ''");
        await _tab.SubmitAsync();
        await _tab.SeesAsync("no limit on files", "#notices");
        Assert.Matches("quota=200000000000 .*maxfiles=0 ", await RootAsync("user show bob -m"));

        await _tab.ClickAsync("Set a quota");
        await _tab.Page.TypeAsync("dialog [name=path]", "/eos/dev/home/ann");
        await _tab.Page.TypeAsync("dialog [name=user]", "ann");
        await _tab.Page.TypeAsync("dialog [name=bytes]", "500\n");
        await _tab.SeesAsync("The limit of 100 GB for the home of ann would no longer apply to ann.", "dialog");
        await _tab.CaptureAsync("quota-override");
        await _tab.SubmitAsync();
        await _tab.SeesAsync("not in force", Quotas);

        await RootAsync($"quota set -u physics(team) -v 1G -p {Team}");
        await _tab.ClickAsync("Remove", "keys of team physics");
        await _tab.SubmitAsync();
        await _tab.SeesAsync("The quota of keys of team physics", "#notices");
    }

    private async Task KeepTheOnlyAdministratorAsync()
    {
        foreach (var action in (string[])["Remove", "Archive", "Disable"])
        {
            await _tab.ClickAsync(action, "administrator");
            await _tab.SeesAsync("This is your own account.", "dialog");
            await SubmitInVainAsync("you are the only administrator");
        }
        await _tab.ClickAsync("Ban");
        await _tab.Page.TypeAsync("dialog [name=name]", "chief");
        await SubmitInVainAsync("you are the only administrator");
        Assert.Contains("state=active", await RootAsync("user show chief -m"));
    }

    private async Task SwitchAServiceAsync()
    {
        const string names = "[data-route=services] td:first-child a";
        await _tab.GoAsync("services");
        var order = await _tab.SeesAsync("tracker", names);
        await _tab.Page.FocusAsync("[data-key=tracker] button");
        await _tab.Page.Keyboard.PressAsync("Enter");
        await _tab.SubmitAsync();
        await _tab.SeesAsync("tracker is now off.", "#notices");
        await _tab.SeesAsync("Enable", "[data-key=tracker]");

        Assert.Equal(order, await _tab.TextOfAsync(names));
        Assert.StartsWith("tracker", await _tab.TextOfAsync("tr:has(:focus)"));
    }

    private async Task ClearTheWarningOfAFailedBackupAsync()
    {
        const string warning = "the last metadata backup on host2 failed";
        var mistyped = $"{_site["host2"].Of("/etc/eos/eos.conf")}/backups";
        Assert.NotEqual(0, (await _root!.RunAsync(["backup", "--node", "host2", "--folder", mistyped])).Code);
        var health = await RootAsync("health");
        Assert.Contains(warning, health);
        await RootAsync(Regex.Match(health, "then run 'eos (backup[^']*)'").Groups[1].Value);
        Assert.DoesNotContain(warning, await RootAsync("health"));

        Assert.NotEqual(0, (await _root.RunAsync(["backup", "--node", "host2", "--folder", mistyped])).Code);
        await _tab.GoAsync("metadata");
        await _tab.ClickAsync("Try again", "host2");
        await _tab.SubmitAsync();
        Assert.DoesNotContain(warning, await RootAsync("health"));
    }

    private async Task ShowNamesWithButtonsOnAPhoneAsync()
    {
        const string countOutOfView = """
            [...document.querySelectorAll('tr:has(.actions button) > :first-child, td.actions button')]
              .map((one) => one.getBoundingClientRect())
              .filter((box) => box.left < 0 || box.right > innerWidth).length
            """;
        var wide = _tab.Page.Viewport;
        foreach (
            var (page, text) in new[]
            {
                ("services", "Rate limit"),
                ("metadata", "Drain for a restart"),
                ("people", "not in force"),
                ("disks", "Replace"),
            }
        )
        {
            await _tab.GoAsync(page);
            await _tab.SeesAsync(text, "td");
            await _tab.CaptureAsync(page);
            await _tab.Page.SetViewportAsync(new() { Width = 375, Height = 800 });
            Assert.Equal((page, 0), (page, await _tab.Page.EvaluateExpressionAsync<int>(countOutOfView)));
            await _tab.Page.SetViewportAsync(wide);
        }
    }

    private async Task WarnOfALayoutThatNeedsEveryNodeAsync()
    {
        await _tab.GoAsync("overview");
        await _tab.SeesAsync("Uploads with 2+1 stripes to space default can stop if one node fails.", ".problems");
        await _tab.SeesAsync("for reading only", ".figures");
        await _tab.SeesAsync("Files hold 121\u00a0B, recycle bins 0\u00a0B", "[data-route=spaces]");
        await _tab.CaptureAsync("layout-at-risk");
        Assert.Contains("may fail, but the failure of a node can stop uploads", await RootAsync("health"));

        await _tab.GoAsync("metadata");
        await _tab.ClickAsync("Drain for a restart", "host3");
        await _tab.SeesAsync("Uploads with 2+1 stripes to space default would stop while host3 is stopped.", "dialog");
        await _tab.ClickAsync("Cancel");
    }

    private async Task DrainTooManyDisksAsync()
    {
        await _tab.GoAsync("disks");
        await _tab.ClickAsync("Drain", "host3");
        await _tab.SeesAsync("Uploads with 2+1 stripes to space default would stop", "dialog");
        await _tab.SubmitAsync();
        await _tab.SeesAsync("Enable", "td");
        await _tab.ClickAsync("Drain", "host2");
        var warning = await _tab.SeesAsync("Uploads with 2 replicas to space default would stop", "dialog .caution");
        Assert.Contains("The drain could not move files with 2 replicas", warning);
        await _tab.CaptureAsync("drain-stops-uploads");
        await _tab.SubmitAsync();

        await _tab.GoAsync("overview");
        await _tab.SeesAsync("No file can be stored in space default", ".verdict");
        await _tab.SeesAsync("nothing", "[data-route=spaces]");
        await _tab.CaptureAsync("no-file-can-be-stored");
        var df = await _root!.RunAsync(["df"]);
        Assert.Matches(@"default +\S+ +\S+ +0 ", df.Output);
        Assert.Matches("^No file can be stored in space default.*\nFiles hold 121 B", df.Error);
        Assert.Equal("", (await _root.RunAsync(["-r", "4711", "4711", "df"])).Error);
        Assert.Equal((int)Errno.NoSpace, (await _root.RunAsync(["cp", "-", $"{Team}/new"], "text")).Code);

        await _tab.GoAsync("disks");
        foreach (var node in (string[])["host2", "host3"])
        {
            await _tab.ClickAsync("Enable", node);
            await _tab.SubmitAsync();
        }
        await Eventually.Is(() => _root.RunAsync(["cp", "-", $"{Team}/new"], "text"), cp => cp.Code == 0, "stored");
    }

    private async Task AddADiskAsync()
    {
        await _tab.ClickAsync("Replace", "host1");
        await SubmitInVainAsync("still has its disk, so nothing was replaced");

        var mountPoint = Directory.CreateDirectory(_site["host1"].Of("/data2")).FullName;
        await _tab.ClickAsync("Add a disk");
        await _tab.Page.SelectAsync("dialog [name=node]", "host1");
        await _tab.Page.TypeAsync("dialog [name=folder]", $"{mountPoint}/eos\n");
        await _tab.SeesAsync("does not exist: mount the disk", "dialog .problem");
        Assert.Empty(Directory.GetFileSystemEntries(mountPoint));

        Directory.CreateDirectory($"{mountPoint}/eos");
        await _tab.SubmitAsync();
        await _tab.SeesAsync("/data2/eos on host1 is now a disk of the instance.", "#notices");
    }

    private async Task PageThroughFilesAtRiskAsync()
    {
        await RootAsync("service config repair status=off");
        await RootAsync("fs config 1 configstatus=off");
        await Eventually.Is(() => RootAsync("fs ls -m 1"), fs => fs.Contains("configstatus=off"), "the disk is off");
        var all = Regex.Matches(await RootAsync("health files"), @"/eos/\S+").Select(path => path.Value).ToList();
        Assert.True(all.Count > 10, $"only {all.Count} files are at risk");

        await _tab.GoAsync("overview");
        var seen = new List<string>();
        foreach (var page in all.Chunk(10))
        {
            if (seen.Count > 0)
                await _tab.ClickAsync("Next page");
            var shown = await Eventually.Is(
                () => _tab.TextOfAsync($"{AtRisk} td:first-child"),
                paths => paths.Split('\n')[0] == page[0],
                $"the page starts with {page[0]}"
            );
            seen.AddRange(shown.Split('\n'));
        }
        Assert.Equal(all, seen);
    }

    private async Task KeepWarningsApartAsync()
    {
        await _tab.MockRouteAsync(
            "health/log",
            [
                Line("h1:1", "disk 1 is slow"),
                Line("h1:1", "disk 2 is slow"),
                Line("h2:1", "disk 2 is slow"),
                Line("h2:1", "disk 2 is slow"),
                Line("h1:1", "dead letter from akka.tcp://eos@h3:1/user to akka.tcp://eos@h1:1/user"),
            ]
        );
        await _tab.GoAsync("disks");
        await _tab.SeesAsync("Add a disk");
        await _tab.GoAsync("overview");
        await _tab.SeesAsync("is slow", "[data-route='health/log']");

        var cells = await _tab.TextOfAsync("[data-route='health/log'] td:not(:first-child)");
        Assert.Equal(
            [
                "h1:1 1 disk 1 is slow",
                "h1:1 1 disk 2 is slow",
                "h2:1 2 disk 2 is slow",
                "h1:1 1 The connection to h3:1 was interrupted.",
            ],
            cells.Split('\n').Chunk(3).Select(row => string.Join(' ', row))
        );

        static object Line(string node, string text) =>
            new
            {
                time = 1,
                node,
                text,
            };
    }

    /// <summary>Submits the open dialog, waits for an error, and cancels.</summary>
    private async Task SubmitInVainAsync(string error)
    {
        await _tab.Page.ClickAsync("dialog .buttons > :last-child");
        await _tab.SeesAsync(error, "dialog .problem");
        await _tab.ClickAsync("Cancel");
    }

    private async Task<string> RootAsync(string command)
    {
        var outcome = await _root!.RunAsync(command.Split(' '));
        Assert.True(outcome.Code == 0, $"{command}: {outcome}");
        return outcome.Output;
    }
}
