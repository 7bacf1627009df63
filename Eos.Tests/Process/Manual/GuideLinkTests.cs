using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Uses links with a password, and upload links, as an outsider.</summary>
public sealed class GuideLinkTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string Home = "/eos/dev/home/ann";
    private const string Password = "blue river stone";
    private const string Curl = "curl -sS --cacert ~/.config/eos/ca.pem";
    private const string Status = $"{Curl} -o /dev/null -w '%{{http_code}}'";

    [CurlFact]
    public async Task A_link_needs_its_password_and_limits_the_attempts()
    {
        await node.FollowAsync(Guide.ShareData, "Prerequisites");
        await node.RunAsync("export CURL_CA_BUNDLE=~/.config/eos/ca.pem");
        Assert.Equal("results\n", await node.FollowAsync(Guide.ShareData, "Require a password"));

        await AssertStatusAsync(401, "$LOCKED/report.txt", "$LOCKED?zip", "-b eos-link=0 $LOCKED");
        await AssertStatusAsync(401, "-H 'Authorization: Basic !' $LOCKED", "-u :wrong $LOCKED");
        await AssertStatusAsync(405, $"-u ':{Password}' -T notes.txt $LOCKED/");
        await AssertStatusAsync(303, $"-c jar -H Accept:text/html --data-urlencode 'password={Password}' $LOCKED");

        var attempts = await node.RunAsync($"for i in 1 2 3 4 5 6 7 8; do {Status} -u :wrong $LOCKED; done");
        Assert.Matches("^(401)+429", attempts);
        await AssertStatusAsync(200, "-b jar $LOCKED/report.txt");
        await node.RunAsync($"eos share rm {Home}/project --link");
        await AssertStatusAsync(403, "-b jar $LOCKED/report.txt");

        var shared = $@"\w+ by ann: {Home}/project with anyone with a link";
        Assert.Matches($"(?s)share add {shared}.*failed login.*share rm {shared}", node.Log);
        Assert.DoesNotContain((await node.RunAsync("printf %s $LOCKED"))[^10..], node.Log);
        Assert.DoesNotContain(Password, node.Log);
    }

    [CurlFact]
    public async Task An_upload_link_only_adds_files_up_to_its_size()
    {
        var link = await CreateAsync("inbox", "--upload 5M");
        await node.RunAsync($"echo first | eos cp - {Home}/inbox/notes.txt; head -c 3M /dev/urandom > big; : > empty");

        await AssertStatusAsync(201, $"-T notes.txt {link}/", $"-T empty {link}/");
        await AssertStatusAsync(403, $"{link}/notes.txt", $"{link}/missing", $"{link}?zip");
        await AssertStatusAsync(405, $"-X DELETE {link}/notes.txt", $"-X PROPFIND {link}");
        await AssertStatusAsync(400, $"-T notes.txt {link}/.profile", $"-T notes.txt {link}/.sub/f");
        await AssertStatusAsync(400, $"-T notes.txt {link}/sub%2Ff");
        await AssertStatusAsync(411, $"-T - {link}/stream < notes.txt");
        Assert.DoesNotContain("notes", await node.RunAsync($"{Curl} -f {link}"));

        var statuses = await node.RunAsync($"for i in 1 2 3; do {Status} --http1.1 -T big {link}/big & done; wait");
        Assert.Equal(["201", "413", "413"], statuses.Chunk(3).Select(code => new string(code)).Order());
        Assert.Matches(@"^big\nempty\nnotes-\w{8}\.txt\nnotes\.txt\n$", await node.RunAsync($"eos ls {Home}/inbox"));
        Assert.Equal("first\n", await node.RunAsync($"eos cat {Home}/inbox/notes.txt"));
        await node.RunAsync($"eos cat {Home}/inbox/big | cmp - big");
    }

    [CurlFact]
    public async Task Files_in_folders_count_against_the_limit_at_once()
    {
        var link = await CreateAsync("nested", "--upload 5M");
        await node.RunAsync("head -c 3M /dev/urandom > big");

        await AssertStatusAsync(201, $"-T big {link}/a/b/c/first");
        await AssertStatusAsync(413, $"-T big {link}/a/b/c/second", $"-T big {link}/third");
    }

    [CurlFact]
    public async Task New_folders_count_against_the_limit_at_once()
    {
        const string deep = "b/c/d/e/f/g/h/i/j/k/l/m/n/o/empty";
        var link = await CreateAsync("deep", "--upload 100k");
        await node.RunAsync(": > empty");

        await AssertStatusAsync(201, $"-T empty {link}/first/{deep}");
        await AssertStatusAsync(413, $"-T empty {link}/second/{deep}");
        await AssertStatusAsync(201, $"-T empty {link}/first/{deep}");
    }

    [ChromiumFact]
    public async Task A_browser_sends_a_folder_with_its_modification_times()
    {
        var link = await CreateAsync("trips", "--upload 1M");
        var local = await node.RunAsync(
            "mkdir -p trip/day; cp notes.txt trip/day/; touch -d @1000000000 trip/day/*; pwd"
        );
        await using var tab = await node.OpenAsync(link);

        await tab.UploadFolderAsync($"{local.Trim()}/trip");

        Assert.Contains("trip/day/notes.txt", await tab.SeesAsync("Uploaded", "table"));
        var folders = (await node.RunAsync($"eos ls {Home}/trips")).Trim();
        Assert.Contains(
            "1000000000",
            await node.RunAsync($"eos fileinfo {Home}/trips/{folders}/trip/day/notes.txt -m")
        );
        Assert.Empty(tab.Faults);
    }

    [CurlFact]
    public async Task The_home_has_a_short_name_that_no_relative_name_has()
    {
        await node.RunAsync("eos mkdir /~/short; cp notes.txt '~'; eos cp notes.txt '~' /~/short/");

        Assert.Equal(GuideNode.Notes, await node.RunAsync($"eos cat {Home}/short/notes.txt"));
        Assert.Contains("short\n", await node.RunAsync("eos ls /~"));
        Assert.Equal(GuideNode.Notes, await node.RunAsync("eos cat /~/short/~"));
    }

    [CurlFact]
    public async Task The_command_takes_several_recipients_and_a_password_only_for_a_link()
    {
        const string add = $"eos share add {Home}/many";
        var added = await node.RunAsync($"eos mkdir {Home}/many; {add} --with bob,cem --with physics");

        Assert.Matches("(?s)with bob.*with cem.*with physics", added);
        (await node.TryAsync($"{add} --with bob --password")).MustBe(Errno.Invalid, "");
        (await node.TryAsync($"echo short | {add} --link --password")).MustBe(Errno.Invalid, "");
    }

    [ChromiumFact]
    public async Task A_browser_enters_the_password_and_uploads_files()
    {
        const string name = "<img src=x> #1%.txt";
        var link = await CreateAsync("photos", $"--upload 1M --password <<< '{Password}'");
        var local = (await node.RunAsync($"cp notes.txt '{name}'; cp notes.txt .hidden; pwd")).Trim();
        await using var tab = await node.OpenAsync(link);
        Assert.DoesNotContain("photos", await tab.SeesAsync("needs a password"));

        foreach (var (typed, shown) in new[] { ("guess", "The password is wrong"), (Password, "Send files to ann") })
        {
            var navigation = tab.Page.WaitForNavigationAsync();
            await tab.Page.TypeAsync("[name=password]", $"{typed}\n");
            await navigation;
            await tab.SeesAsync(shown);
            await tab.CaptureAsync(typed == Password ? "link-upload" : "link-password");
        }
        await (await tab.Page.QuerySelectorAsync("input")).UploadFileAsync($"{local}/.hidden", $"{local}/{name}");

        Assert.Contains(name, await tab.SeesAsync("Uploaded", "table"));
        await tab.SeesAsync("leading dot", ".error");
        await tab.CaptureAsync("link-uploaded");
        Assert.Equal(GuideNode.Notes, await node.RunAsync($"eos cat '{Home}/photos/{name}'"));
        Assert.Empty(tab.Faults);
    }

    private async Task<string> CreateAsync(string name, string options)
    {
        var output = await node.RunAsync($"eos mkdir {Home}/{name}; eos share add {Home}/{name} --link {options}");
        return Regex.Match(output, @"https://\S+").Value;
    }

    private async Task AssertStatusAsync(int status, params string[] requests)
    {
        foreach (var request in requests)
            Assert.Equal((request, $"{status}"), (request, await node.RunAsync($"{Status} --http1.1 {request}")));
    }
}
