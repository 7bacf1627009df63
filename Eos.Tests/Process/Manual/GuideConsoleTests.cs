using System.IO.Compression;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows "Use the console" of the guide "Share data" in Chromium.</summary>
public sealed class GuideConsoleTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string Home = "/eos/dev/home/ann";
    private const string Password = "a long password";
    private const string Curl = "curl -fsS --cacert ~/.config/eos/ca.pem";

    /// <summary>Counts uploads, and holds back the 60th until the test calls <c>resume()</c>.</summary>
    private const string WatchUploads = """
        () => {
          const send = XMLHttpRequest.prototype.send;
          window.puts = 0;
          XMLHttpRequest.prototype.send = function (body) {
            if (++window.puts === 60) window.resume = () => send.call(this, body);
            else send.call(this, body);
          };
        }
        """;

    [ChromiumFact]
    public async Task A_folder_of_200_files_arrives_whole_although_the_node_is_killed_and_restarted()
    {
        using var local = new TemporaryFolder();
        var names = Enumerable.Range(0, 200).Select(i => $"run{i % 10}/{i}.txt").ToList();
        foreach (var name in names)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(local.Of($"runs/{name}"))!);
            await File.WriteAllTextAsync(local.Of($"runs/{name}"), name);
        }
        await using var ann = await node.OpenConsoleAsync();
        await ann.Page.EvaluateFunctionAsync(WatchUploads);

        await ann.UploadFolderAsync(local.Of("runs"));
        await Eventually.Is(() => ann.Page.EvaluateExpressionAsync<int>("puts"), puts => puts > 60, "files overlap");
        await node.KillAsync();
        try
        {
            await ann.Page.EvaluateExpressionAsync("resume()");
            await ann.SeesAsync("waiting to retry", ".upload");
            Assert.Single(await ann.Page.QuerySelectorAllAsync("progress"));
            await ann.CaptureAsync("upload-outage");
        }
        finally
        {
            await node.RestartAsync();
        }

        var summary = await Eventually.Is(
            () => ann.TextOfAsync(".upload, dialog"),
            text => !text.Contains("Cancel all") || text.Contains("already exists"),
            "the upload ends",
            TimeSpan.FromMinutes(4)
        );
        Assert.True(summary.Contains("200 of 200 files"), summary);
        await ann.ClickAsync("Share", "runs/");
        await ann.ClickAsync("Create a link");
        var link = await ann.SeesAsync("https://", "dialog .url");
        await node.RunAsync($"{Curl} -o '{local.Of("runs.zip")}' '{link}?zip'");
        await ZipFile.ExtractToDirectoryAsync(local.Of("runs.zip"), local.Of("copy"));
        Assert.Equal(names, names.Select(name => File.ReadAllText(local.Of($"copy/{name}"))));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task The_link_of_a_teammate_is_shown_below_it_until_the_file_is_made_private()
    {
        const string folder = "/eos/dev/teams/physics/results";
        await node.RunAsync($"eos mkdir {folder}; eos cp notes.txt {folder}/salaries");
        await using var bob = await node.AcceptInvitationAsync("bob", Password);
        await bob.ClickAsync("physics");
        await bob.SeesAsync("shared", "td .marks");
        Assert.DoesNotContain("ACL", await bob.TextOfAsync(".marks"));
        await bob.ClickAsync("Share", "results/");
        await bob.ClickAsync("Create a link");
        var link = await bob.SeesAsync("https://", "dialog .url");
        Assert.Equal(GuideNode.Notes, await node.RunAsync($"{Curl} {link}/salaries"));

        await using var ann = await node.OpenConsoleAsync();
        await ann.GoAsync($"files?path={folder}");
        await ann.SeesAsync("public", "[data-key$=salaries] .marks");
        await ann.CaptureAsync("marks");
        await ann.ClickAsync("Share", "salaries");
        var holders = await ann.SeesAsync($"shared by bob, through {folder}", "dialog");
        Assert.Contains("Team physics", holders);
        Assert.Contains("cannot be listed", holders);
        Assert.DoesNotContain(link.Split('/')[^1], await ann.Page.GetContentAsync());
        await ann.CaptureAsync("who-has-access");
        await ann.ClickAsync("Close");

        await ann.ChooseAsync("Make private", "salaries");
        await ann.SubmitAsync();
        await ann.SeesAsync("private", "td .marks");
        Assert.Equal(22, (await node.TryAsync($"{Curl} {link}/salaries")).Code);

        var login = await node.RunAsync("sudo eos console --url https://host1:8443");
        await using var root = await node.OpenAsync(login.Trim());
        await root.ClickAsync("Files");
        await root.ClickAsync("All shares");
        await root.SeesAsync("shared by bob", "[data-route='shares/all']");
        await root.CaptureAsync("all-shares");
        Assert.DoesNotContain("All shares", await ann.TextOfAsync("aside"));
        Assert.Empty(new[] { ann, bob, root }.SelectMany(tab => tab.Faults));
    }

    [ChromiumFact]
    public async Task The_quota_of_a_home_includes_its_buckets()
    {
        const string bucket = "/eos/dev/s3/charged";
        await node.RunAsync($"sudo eos mkdir -p {bucket}; sudo eos chown ann {bucket}; eos cp notes.txt {bucket}/");
        var login = await node.RunAsync("sudo eos console --url https://host1:8443");
        await using var root = await node.OpenAsync(login.Trim());

        await root.ClickAsync("People");

        await root.SeesAsync("B in buckets", "[data-route^=quota]");
        await root.Page.FocusAsync("[data-route^=quota] tr:last-child button");
        await root.CaptureAsync("quota");
        Assert.Empty(root.Faults);
    }

    [ChromiumFact]
    public async Task A_link_gets_a_password_and_an_upload_limit_in_the_dialog()
    {
        await node.RunAsync($"eos mkdir {Home}/inbox");
        await using var ann = await node.OpenConsoleAsync();

        await ann.ClickAsync("Share", "inbox/");
        await ann.Page.SelectAsync("[name=purpose]", "upload");
        await ann.Page.SelectAsync("[name=size]", "10G");
        await ann.Page.TypeAsync("dialog [name=password]", $"{Password}\n");

        Assert.DoesNotContain(Password, await ann.SeesAsync("can upload up to 10\u00a0GB with a password", "dialog"));
        await ann.CaptureAsync("upload-link");
        Assert.DoesNotContain("public", await ann.SeesAsync("upload link", "[data-key$=inbox] .marks"));
        Assert.Empty(ann.Faults);
    }

    [ChromiumFact]
    public async Task The_recipient_of_one_file_replaces_it_and_leaves_the_share()
    {
        using var local = new TemporaryFolder();
        await File.WriteAllTextAsync(local.Of("edited"), "by cem");
        await node.RunAsync($"eos cp notes.txt {Home}/letter; eos share add {Home}/letter --with cem --write");
        await using var cem = await node.AcceptInvitationAsync("cem", Password);

        await cem.ClickAsync("Shared with me");
        await cem.SeesAsync("letter");
        await cem.CaptureAsync("shared-with-me");
        await cem.ClickAsync("letter");
        await cem.ClickAsync("Details");
        await cem.SeesAsync("Replace");
        Assert.DoesNotContain(".sys.v#", await cem.SeesAsync("previous versions"));
        await (await cem.Page.QuerySelectorAsync("input[type=file]")).UploadFileAsync(local.Of("edited"));
        await cem.ClickAsync("Replace the file");
        await cem.SeesAsync("uploaded", ".upload .badge");
        await cem.SeesAsync("(6 bytes)");
        await cem.CaptureAsync("details");
        Assert.Equal("by cem", await node.RunAsync($"eos cat {Home}/letter"));

        await cem.ClickAsync("Shared with me");
        await cem.ClickAsync("Leave", "letter");
        await cem.CaptureAsync("leave");
        await cem.SubmitAsync();
        await cem.SeesAsync("Nobody has shared anything with you.");
        Assert.Empty(cem.Faults);
        await node.LogInAsync("cem", Password);
        (await node.TryAsync(GuideNode.As("cem", $"eos cat {Home}/letter"))).MustBe(Errno.AccessDenied, "");
    }
}
