using System.IO.Compression;
using System.Net;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the console's pages for users, teams and buckets, and its multi-file operations.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleAccountTests(ConsoleInstance eos)
{
    [ChromiumFact]
    public async Task An_invited_user_chooses_a_password_creates_a_bucket_and_is_disabled()
    {
        await using var admin = await eos.LogInAsync();
        await admin.GoAsync("#people");
        await admin.ClickAsync("Add a user");
        await admin.SubmitAsync(("name", "newcomer"), ("quota", "10 GB"));
        var link = await admin.TextOfAsync("dialog textarea");
        await admin.ClickAsync("Close");
        await admin.ClickAsync("Add a team");
        await admin.SubmitAsync(("name", "crew"), ("members", "newcomer"));
        await admin.SeesAsync("crew", "[data-route=users]");

        await using var user = await eos.OpenAsync(link);
        await user.SeesAsync("Accept the invitation for newcomer");
        await user.Page.TypeAsync("[name=password]", "a first password");
        await user.Page.TypeAsync("[name=repeated]", "a first password\n");
        await user.SeesAsync("eos ls -l /eos/dev/home/newcomer");
        await user.GoAsync("#buckets");
        await user.ClickAsync("Create a bucket");
        await user.SubmitAsync(("name", "of-newcomer"));
        await user.ClickAsync("Read-only key", "of-newcomer");
        await user.SubmitAsync();
        await user.ClickAsync("Close");
        await user.GoAsync("#account");
        await user.SeesAsync("of-newcomer/, read-only", "[data-route=credentials]");
        await user.ClickAsync("Change your password");
        await user.SubmitAsync(
            ("password", "a first password"),
            ("replacement", "a second password"),
            ("repeated", "a second password")
        );

        await admin.ClickAsync("Disable", "newcomer");
        await admin.SubmitAsync();
        await user.SeesAsync("Log in with password");
        Assert.Empty(admin.Faults.Concat(user.Faults));
    }

    [ChromiumFact]
    public async Task A_folder_is_uploaded_sorted_previewed_downloaded_and_deleted()
    {
        const string top = "/eos/dev/several";
        using var local = new TemporaryFolder();
        Directory.CreateDirectory(local.Of("tree/sub"));
        await File.WriteAllTextAsync(local.Of("tree/a.html"), "<b>longer text</b>");
        await File.WriteAllTextAsync(local.Of("tree/sub/b"), "b");
        await eos.EosAsync("mkdir", top);
        await using var tab = await eos.LogInAsync();
        await tab.GoAsync($"#files?path={top}");
        await tab.SeesAsync("This directory is empty");
        await tab.UploadFolderAsync(local.Of("tree"));
        Assert.Equal("uploaded", await tab.SeesAsync("uploaded", ".upload .badge"));
        await tab.SeesAsync("2 of 2 files", ".upload");

        using var client = await eos.ClientAsync(ConsoleInstance.User);
        await using var zip = new ZipArchive(
            new MemoryStream(await client.Http.GetByteArrayAsync($"files/archive?path={top}&names=tree"))
        );
        Assert.Equal(["tree/", "tree/a.html", "tree/sub/", "tree/sub/b"], zip.Entries.Select(entry => entry.FullName));

        await tab.ClickAsync("tree/");
        await tab.ClickAsync("a.html");
        await tab.SeesAsync("<b>longer text</b>", "dialog pre");
        await tab.ClickAsync("Close");
        await tab.ClickAsync("Size");
        await tab.SeesAsync("Size ↑");
        Assert.Equal("sub/\na.html", await tab.TextOfAsync("[data-route=files] td.text a"));
        await tab.Page.ClickAsync("[aria-label='Select all']");
        await tab.ClickAsync("Delete selected");
        await tab.SubmitAsync();
        await tab.SeesAsync("This directory is empty");
        Assert.Empty(tab.Faults);
    }

    [Fact]
    public async Task Failed_logins_are_rate_limited()
    {
        using var client = new ConsoleClient(eos.Origin(1));
        var statuses = new List<HttpStatusCode>();
        while (statuses.Count < 20 && !statuses.Contains(HttpStatusCode.TooManyRequests))
            statuses.Add(
                (await client.PostAsync("session/login", new { user = "guessed", password = "a guess!" })).Status
            );
        Assert.Equal([HttpStatusCode.Forbidden, HttpStatusCode.TooManyRequests], statuses.Distinct());
        Assert.InRange(statuses.Count, 6, 19);
    }
}
