using System.Net;
using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

[Collection(nameof(S3Test))]
public sealed class BrowseTests(OneNode one) : S3Test(one)
{
    private string Top => $"http://{Node.Status.Http}/browse{Folder}/";

    [Fact]
    public async Task A_client_that_follows_the_links_gets_every_file_without_a_redirect()
    {
        string[] keys = ["a b/httpd.log", "a:b?#%20<é>", "httpd.log", "year=2026/part.csv"];
        await MustAsync("chmod", "755", Folder);
        foreach (var key in keys)
            await Ann.PutAsync(B, key, key);
        using var http = TestUser.LogIn(OwnHttp.Client(follows: false));
        http.DefaultRequestHeaders.Accept.ParseAdd("application/json, */*");

        using var plain = TestUser.LogIn(OwnHttp.Client());
        var contents = new List<string>();
        await FetchAsync(new(Top));

        Assert.Equal(keys, contents);
        Assert.DoesNotContain("href", await plain.GetStringAsync($"http://{Node.Status.Http}{Folder}/"));

        async Task FetchAsync(Uri url)
        {
            var text = await http.GetStringAsync(url);
            if (!url.AbsolutePath.EndsWith('/'))
                contents.Add(text);
            foreach (Match link in Regex.Matches(text, "href=\"(.*?)\""))
                await FetchAsync(new(url, link.Groups[1].Value));
        }
    }

    [Fact]
    public async Task A_directory_without_its_final_slash_is_redirected_to_its_full_path()
    {
        await MustAsync("chmod", "755", Folder);
        await Ann.PutAsync(B, "a b/c/k", "text");
        using var http = TestUser.LogIn(OwnHttp.Client(follows: false));

        using var response = await http.GetAsync($"{Top}a%20b/c");

        Assert.Equal($"/browse{Folder}/a%20b/c/", response.Headers.Location?.OriginalString);
    }

    [Fact]
    public async Task A_private_directory_stays_closed()
    {
        await Ann.PutAsync(B, "k", "text");

        using var http = TestUser.LogIn(OwnHttp.Client());
        foreach (var url in new[] { Top, $"{Top}k" })
        {
            using var response = await http.GetAsync(url);
            Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        }
    }

    [Fact]
    public async Task Nothing_can_be_changed_even_with_write_permission()
    {
        await MustAsync("chmod", "777", Folder);
        await Ann.PutAsync(B, "k", "text");

        foreach (var method in "PUT POST PATCH DELETE MKCOL PROPPATCH COPY MOVE LOCK".Split(' '))
        {
            using var request = new HttpRequestMessage(new(method), $"{Top}k");
            using var response = await Http.SendAsync(request);
            Assert.Equal(HttpStatusCode.MethodNotAllowed, response.StatusCode);
            Assert.Equal(["GET", "HEAD"], response.Content.Headers.Allow);
        }

        Assert.Equal("text", await Ann.ReadAsync(B, "k"));
    }
}
