using System.IO.Compression;
using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows the guide "Share data" as Ann, her teammate Bob, Cem, and an outsider.</summary>
public sealed class GuideSharingTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string Home = "/eos/dev/home/ann";
    private const string Password = "a long password";
    private const string Hostile = "<img src=x onerror=alert(1)> \"&amp; #?%2e.html";

    [CurlFact]
    public async Task Shares_links_and_tokens_made_by_commands_give_access_until_they_are_removed()
    {
        var readAsCem = GuideNode.As("cem", $"eos cat {Home}/project/report.txt");
        await node.LogInAsync("bob", Password);
        await node.LogInAsync("cem", Password);
        await node.FollowAsync(Guide.ShareData, "Prerequisites");
        await node.RunAsync($"eos cp notes.txt {Home}/beside; eos chmod 644 {Home}/beside");
        (await node.TryAsync(readAsCem)).MustBe(Errno.AccessDenied, "");

        Assert.Matches("(?s)cem.*physics", await node.FollowAsync(Guide.ShareData, "Share with a colleague"));
        Assert.Matches(
            $"(?s){Home}/project.*results\n$",
            await node.FollowAsync(Guide.ShareData, "Use a share", "cem")
        );
        await node.RunAsync(GuideNode.As("bob", $"echo more | eos cp - {Home}/project/by-bob"));
        Assert.Equal("more\n", await node.RunAsync($"eos cat {Home}/project/by-bob"));
        await AssertDeniedAsync("cem", $"echo more | eos cp - {Home}/project/by-cem", Errno.NotPermitted);
        await AssertDeniedAsync("cem", $"eos cat {Home}/beside", Errno.AccessDenied);

        await node.RunAsync($"eos cp notes.txt {Home}/project/private; eos chmod 600 {Home}/project/private");
        node.Capture("LINK", await node.FollowAsync(Guide.ShareData, "Share by link"), @"https://\S+");
        Assert.Equal("by-bob\nreport.txt\nresults\n", await node.FollowAsync(Guide.ShareData, "Open the link"));
        await using var zip = new ZipArchive(
            new MemoryStream(Convert.FromBase64String(await node.RunAsync("base64 project.zip")))
        );
        Assert.Equal(["by-bob", "report.txt"], zip.Entries.Select(entry => entry.FullName));
        await AssertLinkServesOnlyItsFilesAsync();

        await node.FollowAsync(Guide.ShareData, "End a share");
        await Eventually.Is(
            () => node.TryAsync(readAsCem),
            cat => cat.Code == (int)Errno.AccessDenied,
            "Cem is denied"
        );
        await Eventually.Is(() => node.TryAsync("curl -fsS LINK/report.txt"), curl => curl.Code == 22, "the link ends");

        Assert.Matches("report.txt\nresults\n$", await node.FollowAsync(Guide.ShareData, "Give a program a token"));
        await node.FollowAsync(Guide.ShareData, "Allow uploads");
        Assert.Matches(" ann .* notes.txt", await node.RunAsync($"eos ls -l {Home}/project"));
        await node.FollowAsync(Guide.ShareData, "Revoke tokens");
        await Eventually.Is(
            () => node.TryAsync("curl -fsS -H \"Authorization: Bearer $TOKEN\" $URL/report.txt"),
            curl => curl.Error.Contains("403"),
            "the token is revoked"
        );
    }

    [ChromiumFact]
    public async Task Shares_and_a_link_made_in_the_console_give_access_until_they_are_removed()
    {
        await node.RunAsync($"eos mkdir -p {Home}/paper/figures; echo draft | eos cp - {Home}/paper/draft.txt");
        await node.RunAsync($"eos cp notes.txt {Home}/paper/page; eos mv {Home}/paper/page '{Home}/paper/{Hostile}'");
        await using var ann = await node.OpenConsoleAsync();
        await using var bob = await node.AcceptInvitationAsync("bob", Password);
        await using var cem = await node.AcceptInvitationAsync("cem", Password);
        Assert.Matches("^Home\nphysics\nShared with me\n", await ann.TextOfAsync(".places a"));
        Assert.Matches("^Home\nShared with me\n", await cem.TextOfAsync(".places a"));
        await ann.SeesAsync("left", "aside .usage");

        await ann.ClickAsync("Share", "paper/");
        await ann.Page.TypeAsync("[name=recipient]", "cem\n");
        await ann.SeesAsync("cem", "dialog tbody");
        await ann.Page.SelectAsync("[name=access]", "write");
        await ann.Page.TypeAsync("[name=recipient]", "physics\n");
        await ann.SeesAsync("Team physics", "dialog tbody");
        await ann.ClickAsync("Create a link");
        var link = await ann.SeesAsync("https://", "dialog .url");
        await ann.CaptureAsync("console-sharing");
        await ann.ClickAsync("Close");
        Assert.Contains("shared with", await ann.SeesAsync("public link", "[data-key$=paper] .marks"));

        await OpenSharedPaperAsync(cem);
        await cem.ClickAsync("⋯", "draft.txt");
        Assert.Equal(
            "Preview\nDownload\nCopy\nDetails",
            await cem.Page.EvaluateExpressionAsync<string>("document.querySelector('.menu').innerText")
        );
        await cem.ClickAsync("Preview");
        await cem.SeesAsync("draft", "dialog pre");
        await cem.ClickAsync("Close");
        Assert.DoesNotContain("Upload", await cem.TextOfAsync("main"));

        await OpenSharedPaperAsync(bob);
        await bob.ChooseAsync("Rename", "draft.txt");
        await bob.Page.Keyboard.TypeAsync("final\n");
        await bob.SeesAsync("final.txt", "td a");
        await BrowseAsOutsiderAsync(link);

        await ann.ClickAsync("Shared by me");
        await ann.SeesAsync("Anyone with the link", "[data-route=shares]");
        await ann.ClickAsync("Remove", "cem");
        await ann.ClickAsync("Remove", "Anyone with the link");
        await cem.GoAsync($"files?path={Home}/paper/figures");
        await cem.SeesAsync("permission", ".problem");
        await using var outsider = await node.OpenAsync(link);
        await Eventually.Is(async () => (await outsider.Page.ReloadAsync()).Ok, isServed => !isServed, "the link ends");
        await outsider.SeesAsync("Not available");
        Assert.Empty(new[] { ann, bob, cem, outsider }.SelectMany(tab => tab.Faults));
    }

    [ChromiumFact]
    public async Task The_settings_on_the_account_page_work_and_a_bucket_is_public_only_with_anonymous_access()
    {
        await node.RunAsync($"eos cp notes.txt {Home}/settings");
        await using var ann = await node.OpenConsoleAsync();
        await ann.ClickAsync("Account");

        var login = (await ann.SeesAsync("eos login", "[aria-label=Mount] pre")).Split('\n')[0];
        var read = $"echo 'the password of Ann' | {login} >&2; eos cat {Home}/settings";
        Assert.Equal(GuideNode.Notes, await node.RunAsync(GuideNode.As("laptop", read)));

        await ann.SeesAsync("eos mount ~/eos --my");
        await ann.CaptureAsync("account");
        var url = await ann.TextOfAsync("[aria-label=WebDAV] pre");
        await ann.ClickAsync("Create a WebDAV password");
        await ann.SubmitAsync(("label", "laptop"));
        var password = await ann.TextOfAsync("dialog textarea");
        await ann.ClickAsync("Close");
        const string curl = "curl -fsS --cacert ~/.config/eos/ca.pem";
        Assert.Equal(GuideNode.Notes, await node.RunAsync($"{curl} -u 'ann:{password}' {url}home/settings"));

        await ann.ClickAsync("Create an S3 key");
        var settings = await ann.SeesAsync("AWS_SECRET_ACCESS_KEY", "dialog pre");
        var sign = "--aws-sigv4 aws:amz:$AWS_DEFAULT_REGION:s3 -u $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY";
        const string headers = "-H x-amz-content-sha256:UNSIGNED-PAYLOAD -H x-amz-acl:public-read";
        await node.RunAsync("sudo eos s3 public on");
        await node.RunAsync($"({settings}\n{curl} {sign} {headers} -X PUT $AWS_ENDPOINT_URL/opened)");
        await node.RunAsync("sudo eos s3 public off");
        await ann.ClickAsync("Close");

        await ann.ClickAsync("Buckets");
        await ann.SeesAsync("all users", "td .badge");
        await node.RunAsync("sudo eos s3 public on --yes");
        await ann.ClickAsync("Files");
        await ann.SeesAsync("Home", ".trail");
        await ann.ClickAsync("Buckets");
        await ann.SeesAsync("public", "td .badge");
        await node.RunAsync("sudo eos s3 public off");
        Assert.Empty(ann.Faults);
    }

    private async Task AssertDeniedAsync(string user, string command, Errno error) =>
        (await node.TryAsync(GuideNode.As(user, command))).MustBe(error, "");

    private async Task AssertLinkServesOnlyItsFilesAsync()
    {
        var download = await node.RunAsync("curl -fsSi -r 1-3 LINK/report.txt");
        Assert.EndsWith("\r\n\r\nesu", download);
        Assert.Contains("Content-Disposition: attachment", download, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("default-src 'none'; sandbox", download);
        Assert.Contains("Referrer-Policy: no-referrer", download, StringComparison.OrdinalIgnoreCase);

        await node.RunAsync($"eos ln {Home}/project/outside ../beside");
        foreach (var name in (string[])["private", "outside", "missing", "../beside", "%2e%2e/beside", "..%2fbeside"])
        {
            var response = await node.RunAsync($"curl -sSi --path-as-is LINK/{name}");
            Assert.Matches(@"^HTTP/\S+ 40[034]", response);
            Assert.DoesNotContain(Home, response);
        }
        Assert.Matches(@"^HTTP/\S+ 405", await node.RunAsync("curl -sSi -X DELETE LINK/report.txt"));

        const string describe = "curl -sS -w '%{http_code} %{num_headers}'";
        var missing = await node.RunAsync($"{describe} LINK/missing");
        await node.RunAsync($"eos ln {Home}/project/alias report.txt; eos ln {Home}/project/up ..");
        foreach (var name in (string[])["private", "private/below", "alias", "up", "up/project/report.txt"])
            Assert.Equal(missing, await node.RunAsync($"{describe} LINK/{name}"));
        await node.RunAsync($"eos rm {Home}/project/alias; eos rm {Home}/project/up");

        var ofFile = Regex.Match(await node.RunAsync($"eos share add {Home}/beside --link"), @"https://\S+").Value;
        Assert.Equal(GuideNode.Notes, await node.RunAsync($"curl -fsS {ofFile}"));
        Assert.Contains("/beside\">Download (9 B)", await node.RunAsync($"curl -fsS -H Accept:text/html {ofFile}"));
        Assert.Equal(GuideNode.Notes, await node.RunAsync($"curl -fsS -H Accept:text/html {ofFile}/beside"));
        await node.RunAsync($"eos share rm {Home}/beside --link; eos rm {Home}/project/outside");
    }

    private async Task BrowseAsOutsiderAsync(string link)
    {
        await using var outsider = await node.OpenAsync(link);
        var page = await outsider.SeesAsync("Shared by ann");
        Assert.Contains(Hostile, page);
        Assert.DoesNotContain(Home, await outsider.Page.GetContentAsync());
        Assert.Empty(await outsider.Page.QuerySelectorAllAsync("img, script:not([src='/console/link.js'])"));

        var url = await outsider.Page.EvaluateExpressionAsync<string>("document.querySelector('a[data-size]').href");
        Assert.Equal(GuideNode.Notes, await node.RunAsync($"curl -fsS --cacert ~/.config/eos/ca.pem '{url}'"));
        var navigation = outsider.Page.WaitForNavigationAsync();
        await outsider.Page.ClickAsync("a[href$=figures]");
        await navigation;
        await outsider.SeesAsync("paper / figures");
        Assert.Equal("", await outsider.Page.EvaluateExpressionAsync<string>("document.referrer"));
        Assert.Empty(outsider.Faults);
    }

    private static async Task OpenSharedPaperAsync(BrowserTab tab)
    {
        await tab.ClickAsync("Shared with me");
        await tab.ClickAsync("paper/", "ann");
        await tab.SeesAsync(Hostile, "[data-route=files] tbody");
    }
}
