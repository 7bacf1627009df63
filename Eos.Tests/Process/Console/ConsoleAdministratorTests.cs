using System.Net;
using System.Text;
using System.Xml.Linq;
using Eos.Cli.Shell;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the routes for administrators and for a user's own account, and what the node logs.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleAdministratorTests(ConsoleInstance eos)
{
    private const string Password = "gr\u00fcne Wiese";

    [Fact]
    public async Task An_administrator_can_do_what_root_can_and_keeps_the_ownership_of_own_files()
    {
        const string other = "/eos/dev/home/managed";
        using var admin = await AddUserAsync("chief", "--admin");
        using var user = await AddUserAsync("managed");
        var session = (await admin.GetAsync("session")).Records[0]!;
        Assert.Equal(("chief", "root"), ((string?)session["user"], (string?)session["right"]));

        await MustAsync(admin, "files/mkdir", new { path = "/eos/dev/home/chief/own" });
        await MustAsync(admin, "files/mkdir", new { path = $"{other}/given" });
        await MustAsync(admin, "bans/add", new { kind = "user", name = "4799" });
        await MustAsync(admin, "bans/remove", new { kind = "user", name = "4799" });
        await MustAsync(admin, "s3/add", new { user = "managed" });
        using var upload = await admin.Http.PutAsync($"files/contents?path={other}/f", new StringContent("text"));
        Assert.Equal(HttpStatusCode.Created, upload.StatusCode);
        Assert.Equal("text", await admin.Http.GetStringAsync($"files/contents?path={other}/f"));
        Assert.Contains("given", $"{await admin.GetAsync($"files?path={other}")}");
        Assert.Contains("managed", $"{await admin.GetAsync("s3")}");
        Assert.Equal(HttpStatusCode.OK, (await admin.GetAsync("bins")).Status);
        Assert.Equal(3, (await admin.GetAsync("disks")).Records.Count);
        Assert.Equal(
            "chief",
            (string?)(await admin.GetAsync("files/info?path=/eos/dev/home/chief/own")).Records[0]!["user"]
        );

        Assert.Equal(HttpStatusCode.Forbidden, (await admin.PostAsync("s3/add", new { user = "root" })).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.GetAsync("files?path=/eos/dev/home/chief")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.GetAsync("bins")).Status);
        await LogsAsync("account changed: by=chief as=root host=127.0.0.1 command=\"s3 key add");

        Assert.Contains(
            AdministratorHint.Text,
            (await eos.Nodes[0].ProgramAsync("-r", "chief", "chief", "ls", other)).Error
        );
        await eos.EosAsync("vid", "set", "membership", "chief", "-sudo");
        await Eventually.Is(
            () => admin.GetAsync("bins"),
            answer => answer.Status == HttpStatusCode.Forbidden,
            "demoted"
        );
    }

    [Fact]
    public async Task A_user_changes_the_password_by_command_and_failed_logins_are_logged()
    {
        using var console = await AddUserAsync("changer");
        using var folder = new TemporaryFolder();
        Assert.Equal(0, (await RunAsync("gru\u0308ne Wiese\n", "login", eos.Origin(), "--user", "changer")).Code);
        Assert.Equal(0, (await RunAsync($"{eos.Origin()}\n{Password}\n", "login", "-", "--user", "changer")).Code);
        Assert.Contains("no URL was provided", (await RunAsync("", "login", "-")).Error);

        Assert.Equal(13, (await RunAsync("hidden guess\nhidden second\n", "password", "change")).Code);
        Assert.Equal(0, (await RunAsync($"{Password}\nhidden second\n", "password", "change")).Code);

        Assert.Contains("left in /eos/dev/home/changer", (await RunAsync("", "quota", "left")).Output);
        Assert.Equal(HttpStatusCode.Unauthorized, (await console.GetAsync("session")).Status);
        await MustAsync(console, "session/login", new { user = "changer", password = "hidden second" });
        await console.PostAsync("session/invitation", new { invitation = "hidden.hidden" });
        await console.PostAsync("session/login", new { code = "hidden" });
        Assert.Contains("eos password new", await FindAsync("/eos/dev/home/changer", "changer:hidden second"));
        await LogsAsync("failed login: user=changer method=password host=127.0.0.1");
        await LogsAsync("failed login: user=(unknown) method=invitation");
        await LogsAsync("failed login: user=(unknown) method=link");
        await LogsAsync("failed login: user=changer method=webdav");
        await LogsAsync("account changed: by=changer host=127.0.0.1 command=\"password change\"");
        Assert.DoesNotContain("hidden", eos.Nodes[0].LastLines(500));

        Task<Outcome> RunAsync(string input, params string[] args) =>
            Child.RunAsync(
                "eos-cli.dll",
                args,
                [("XDG_CONFIG_HOME", folder.Of("config")), ("EOS_MGM_URL", null), ("EOS_KEYTAB", null)],
                Encoding.UTF8.GetBytes(input)
            );
    }

    [Fact]
    public async Task The_console_and_WebDAV_report_the_same_space_left()
    {
        const string home = "/eos/dev/home/measured";
        using var user = await AddUserAsync("measured", "--quota", "6M");
        await eos.EosAsync("chmod", "755", home);
        await eos.EosAsync("attr", "set", "sys.forced.layout=replica", home);
        await eos.EosAsync("attr", "set", "sys.forced.nstripes=2", home);
        using var upload = await user.Http.PutAsync(
            $"files/contents?path={home}/f",
            new ByteArrayContent(new byte[500])
        );

        var left = Assert.Single((await user.GetAsync("quota/left")).Records)!;
        var token = await eos.EosAsync("token", "--path", $"{home}/", "--owner", "measured", "--expires", "1h");
        var own = XDocument.Parse(await FindAsync($"{home}?authz={Uri.EscapeDataString(token)}"));
        var others = XDocument.Parse(await FindAsync(home));

        Assert.Equal((500, 3_000_000, 2_999_500), ((int)left["used"]!, (int)left["limit"]!, (int)left["left"]!));
        Assert.Equal(["500", "2999500"], SizesIn(own));
        Assert.NotEqual("2999500", SizesIn(others).Last());

        static IEnumerable<string> SizesIn(XDocument properties) =>
            properties.Descendants().Where(one => one.Name.LocalName.EndsWith("-bytes")).Select(one => one.Value);
    }

    [Fact]
    public async Task Users_and_teams_can_be_removed_with_their_files_archived()
    {
        using var root = await eos.ClientAsync();
        await eos.EosAsync("user", "add", "leaver");
        await eos.EosAsync("team", "add", "dissolved");

        await MustAsync(root, "users/archive", new { name = "leaver" });
        await MustAsync(root, "teams/archive", new { name = "dissolved" });

        Assert.Matches(@"(?s)dissolved-\d+.*leaver-\d+", await eos.EosAsync("ls", "/eos/dev/archive"));
    }

    private static async Task MustAsync(ConsoleClient client, string route, object values)
    {
        var answer = await client.PostAsync(route, values);
        Assert.True(answer.Status == HttpStatusCode.OK, $"{route}: {answer}");
    }

    /// <summary>Adds a user, checks the name on the invitation, and logs in by accepting it.</summary>
    private async Task<ConsoleClient> AddUserAsync(string name, params string[] options)
    {
        var invitation = (await eos.EosAsync(["user", "add", name, .. options])).Split("#invitation=")[1];
        var client = new ConsoleClient(eos.Origin());
        var invited = await client.PostAsync("session/invitation", new { invitation });
        Assert.Equal(name, (string?)invited.Records[0]!["user"]);
        await MustAsync(client, "session/login", new { invitation, password = Password });
        return client;
    }

    /// <summary>Requests the quota properties of a directory by WebDAV, and returns the response's body.</summary>
    private async Task<string> FindAsync(string path, string? login = null)
    {
        using var client = new ConsoleClient(eos.Origin());
        using var request = new HttpRequestMessage(new("PROPFIND"), $"http://{eos.Nodes[0].Status.Dav}{path}");
        request.Headers.Add("Depth", login is null ? "0" : "1");
        request.Content = new StringContent(
            "<propfind xmlns='DAV:'><prop><quota-used-bytes/><quota-available-bytes/></prop></propfind>"
        );
        if (login is null && !path.Contains("?authz=", StringComparison.Ordinal))
            TestUser.LogIn(client.Http);
        if (login is not null)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        using var response = await client.Http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }

    private Task LogsAsync(string text) =>
        Eventually.Is(() => Task.FromResult(eos.Nodes[0].LastLines(500)), log => log.Contains(text), $"logs {text}");
}
