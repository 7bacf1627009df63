using System.Net;
using System.Text;
using Eos.Admin;
using Eos.Host.Http;
using Eos.Tests.Support;
using Microsoft.OpenApi;

namespace Eos.Tests.Processes;

/// <summary>Tests the console's JSON routes as an API client.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleRouteTests(ConsoleInstance eos)
{
    /// <summary>
    /// The routes open to all users. Any route not listed, including a new one, is tested as admin-only.
    /// </summary>
    private static readonly string[] NonAdminRoutes =
    [
        "session",
        "files",
        "shares",
        "quota/charged",
        "quota/left",
        "bin",
        "spaces",
        "tokens/issue",
        "s3",
        "buckets",
        "credentials",
    ];

    [Fact]
    public async Task Every_admin_route_rejects_an_ordinary_user_and_changes_nothing()
    {
        var fsid = (await eos.EosAsync("fs", "ls", "-m")).Split(" id=")[1].Split(' ')[0];
        using var user = await eos.ClientAsync(ConsoleInstance.User);
        var before = await eos.EosAsync("config", "dump");
        var routes = ConsoleRoutes
            .All.Where(route => route.Name is not ("quota" or "users" or "teams"))
            .Where(route => !NonAdminRoutes.Any(name => NamespaceCall.IsWithin(route.Name, name)));

        foreach (var route in routes)
        {
            var values = route.Parameters.Where(one => one.Name != "group").ToDictionary(one => one.Name, ExampleOf);
            var answer =
                route.Method == ConsoleRoutes.Get
                    ? await user.GetAsync(
                        $"{route.Name}?{string.Join('&', values.Select(one => $"{one.Key}={one.Value}"))}"
                    )
                    : await user.PostAsync(route.Name, values);
            Assert.True(answer.Status == HttpStatusCode.Forbidden, $"{route.Name}: {answer}");
            Assert.True(
                route.Right != AdminRight.Everybody || route.Verb.StartsWith("quota"),
                $"{route.Name} is offered"
            );
        }
        Assert.Equal(before, await eos.EosAsync("config", "dump"));

        string ExampleOf(RouteParameter parameter) =>
            parameter.Name switch
            {
                "after" => "",
                "fsid" => fsid,
                "path" or "folder" or "backups" => "/eos/dev",
                "user" => ConsoleInstance.User,
                _ => ConsoleParameters.All[parameter.Name].Choices.FirstOrDefault("1"),
            };
    }

    [Fact]
    public async Task A_session_is_valid_on_every_node_until_logout()
    {
        using var client = await eos.ClientAsync(ConsoleInstance.User);
        var cookie = client.Cookies.GetAllCookies().Single();
        Assert.True(cookie.HttpOnly);
        using var other = new ConsoleClient(eos.Origin(1));
        other.Http.DefaultRequestHeaders.Add("Cookie", $"{cookie.Name}={cookie.Value}");
        await Eventually.Is(other.UserAsync, user => user == ConsoleInstance.User, "the other node knows the session");

        await client.PostAsync("session/logout", new { });
        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync("session")).Status);
        await Eventually.Is(
            () => other.GetAsync("files?path=/eos"),
            answer => answer.Status == HttpStatusCode.Unauthorized,
            "it has ended"
        );
    }

    [Fact]
    public async Task A_large_directory_is_listed_in_pages()
    {
        await eos.EosAsync("mkdir", "/eos/dev/large");
        var names = Enumerable.Range(0, 230).Select(i => $"{i:000}").ToList();
        await Parallel.ForEachAsync(names, async (name, _) =>
            await eos.EosAsync("ln", $"/eos/dev/large/{name}", "/eos")
        );
        using var client = await eos.ClientAsync(ConsoleInstance.User);

        var first = await client.GetAsync("files?path=/eos/dev/large");
        var second = await client.GetAsync($"files?path=/eos/dev/large&after={first.Body["next"]}");
        Assert.Equal(200, first.Records.Count);
        Assert.Equal(names, first.Records.Concat(second.Records).Select(entry => (string?)entry!["name"]));
        Assert.Null(second.Body["next"]);
    }

    [ChromiumFact]
    public async Task Sorting_covers_all_pages_and_a_directory_that_is_too_large_says_so()
    {
        const string top = "/eos/dev/sorted";
        await eos.EosAsync("mkdir", top);
        await Parallel.ForAsync(1, 261, async (i, _) => await eos.EosAsync("touch", $"{top}/run{i}"));
        await using var tab = await eos.LogInAsync();
        await tab.GoAsync($"files?path={top}");
        await tab.SeesAsync("260 entries");

        await tab.ClickAsync("Name ↑");
        await tab.SeesAsync("run260\nrun259", "td.text a");
        await tab.ClickAsync("Next page");
        Assert.StartsWith("run60\n", await tab.SeesAsync("run2\nrun1", "td.text a"));

        await tab.Page.EvaluateExpressionAsync(
            "const real = fetch; void (window.fetch = (url, how) => real(url.replace(/&(sort|order)=\\w+/g, ''), how))"
        );
        await tab.ClickAsync("First page");
        await tab.SeesAsync("more than 50,000 entries, so it is listed by name");
        Assert.Empty(await tab.Page.QuerySelectorAllAsync("button.sort"));
        Assert.Empty(tab.Faults);
    }

    [Fact]
    public async Task An_uploaded_HTML_file_is_served_as_an_attachment_and_never_rendered()
    {
        await eos.StoreAsync("/eos/dev/page.html", "<script>alert(1)</script>");
        using var client = new ConsoleClient(eos.Origin());
        TestUser.LogIn(client.Http);

        var answer = await client.Http.GetAsync("files/contents?path=/eos/dev/page.html");
        Assert.Equal("<script>alert(1)</script>", await answer.Content.ReadAsStringAsync());
        Assert.Equal("application/octet-stream", answer.Content.Headers.ContentType!.MediaType);
        Assert.Equal(
            ("attachment", "page.html"),
            (
                answer.Content.Headers.ContentDisposition!.DispositionType,
                answer.Content.Headers.ContentDisposition.FileNameStar
            )
        );
        Assert.Equal(["default-src 'none'; sandbox"], answer.Headers.GetValues("Content-Security-Policy"));
        var relayed = await client.Http.GetAsync($"http://{eos.Nodes[0].Status.Dav}/eos/dev/page.html");
        Assert.Equal(["nosniff"], relayed.Headers.GetValues("X-Content-Type-Options"));
    }

    [Theory]
    [InlineData("Origin", "http://elsewhere.example.org")]
    [InlineData("Sec-Fetch-Site", "same-site")]
    public async Task Cross_site_requests_are_rejected(string header, string value)
    {
        using var client = new ConsoleClient(eos.Origin());
        client.Http.DefaultRequestHeaders.Add(header, value);

        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await client.PostAsync("files/mkdir", new { path = "/eos/dev/x" })).Status
        );
        Assert.Equal(HttpStatusCode.Forbidden, (await client.GetAsync("disks")).Status);
    }

    [Theory]
    [InlineData("files/mkdir", "text/plain", """{"path":"/eos/dev/x"}""", 415, "must be application/json")]
    [InlineData("files/mkdir", "application/json", "[1]", 400, "the body is not like")]
    [InlineData("files/mkdir", "application/json", """{"path":{}}""", 400, "the body is not like")]
    [InlineData("files/mkdir", "application/json", """{"path":"/a","path":"/b"}""", 400, "the body is not like")]
    [InlineData("files/mkdir", "application/json", "{}", 400, "needs 'path'")]
    [InlineData("files/mkdir", "application/json", """{"pfad":"/eos/dev/x"}""", 400, "no parameter 'pfad'")]
    [InlineData("files/mkdir", "application/json", """{"path":"--help"}""", 400, "not an absolute path")]
    [InlineData("files/chmod", "application/json", """{"path":"/eos/dev","mode":"--help"}""", 400, "--help")]
    [InlineData("bans/add", "application/json", """{"kind":"cat","name":"x"}""", 400, "one of user, group")]
    [InlineData(
        "session/login",
        "application/json",
        """{"code":"a.0.0.9999999999.9999999999.x"}""",
        403,
        "link is not valid for this instance"
    )]
    [InlineData("session/login", "application/json", "{}", 401, "neither a certificate nor a Kerberos ticket")]
    [InlineData("disks", "application/json", "{}", 405, "accepts only GET")]
    [InlineData("nothing", "application/json", "{}", 404, "openapi.json")]
    public async Task An_invalid_request_gets_an_error_with_the_reason(
        string route,
        string type,
        string body,
        int status,
        string text
    )
    {
        using var client = new ConsoleClient(eos.Origin());
        var answer = await client.Http.PostAsync(route, new StringContent(body, Encoding.UTF8, type));

        var refusal = System.Text.Json.Nodes.JsonNode.Parse(await answer.Content.ReadAsStringAsync())!;
        Assert.Contains(text, (string?)refusal["error"]);
        Assert.Equal(status, (int)answer.StatusCode);
        Assert.NotEqual(0, (int)refusal["errno"]!);
    }

    [Fact]
    public async Task The_API_description_is_valid_OpenAPI_and_a_data_port_redirects_to_the_console()
    {
        using var client = new ConsoleClient(eos.Origin());
        var read = OpenApiDocument.Parse(await client.Http.GetStringAsync("../openapi.json"), "json");
        Assert.Empty(read.Diagnostic!.Errors);
        Assert.Equal(ConsoleRoutes.All.Length, read.Document!.Paths.Values.Sum(path => path.Operations!.Count));

        var policy = (await client.Http.GetAsync("../")).Headers.GetValues("Content-Security-Policy").Single();
        Assert.StartsWith("default-src 'none'; script-src 'self';", policy);

        var page = (await client.Http.GetAsync($"http://{eos.Nodes[1].Status.Fst}/console")).Headers.Location;
        Assert.Contains("<title>Eos</title>", await client.Http.GetStringAsync(page));
    }
}
