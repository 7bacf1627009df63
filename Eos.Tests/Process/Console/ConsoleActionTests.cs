using System.Net;
using Eos.Host.Http;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Checks that actions that root performs through the console's routes appear in its lists.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ConsoleActionTests(ConsoleInstance eos) : IAsyncLifetime
{
    private ConsoleClient _root = null!;

    public async Task InitializeAsync() => _root = await eos.ClientAsync();

    public Task DisposeAsync()
    {
        _root.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task Every_list_route_returns_structured_records()
    {
        var lists = ConsoleRoutes.All.Where(route =>
            route.Method == "GET" && route.Parameters.All(one => one.IsOptional)
        );
        foreach (var route in lists)
            Assert.DoesNotContain((await _root.GetAsync(route.Name)).Records, record => record!["line"] is not null);
    }

    [Fact]
    public async Task Permissions_and_quota_of_a_directory_can_be_changed()
    {
        const string path = "/eos/dev/team";
        const string info = $"files/info?path={path}";

        await AddsAsync("files/mkdir", new { path }, "files?path=/eos/dev", "team");
        await AddsAsync("files/chmod", new { path, mode = 700 }, info, "\"mode\":1472");
        await AddsAsync("files/chown", new { path, owner = 4711 }, info, "\"uid\":4711");
        await AddsAsync("files/acl", new { path, rule = "u:4712=rx" }, info, "u:4712:rx");
        await AddsAsync(
            "quota/set",
            new
            {
                path,
                user = 4711,
                bytes = "7G",
            },
            "quota",
            "7000000000"
        );
        await RemovesAsync("quota/remove", new { path, user = 4711 }, "quota", "7000000000");
    }

    [Fact]
    public async Task The_file_of_another_user_is_restored_and_purged()
    {
        const string path = "/eos/dev/tidy/old";
        await eos.EosAsync("mkdir", "/eos/dev/tidy");
        await eos.EosAsync("recycle", "config", "--add-bin", "/eos/dev/tidy");
        await eos.StoreAsync(path);

        await AddsAsync("files/remove", new { path }, "bins", path);
        await RemovesAsync("bin/restore", new { key = await KeyAsync() }, "bins", path);
        await AddsAsync("files/remove", new { path }, "bins", path);
        await RemovesAsync("bins/purge", new { key = await KeyAsync() }, "bins", path);
        await eos.StoreAsync(path);
        await RemovesAsync("files/remove-tree", new { path = "/eos/dev/tidy" }, "files?path=/eos/dev", "tidy");

        async Task<string?> KeyAsync() =>
            (string?)
                (await _root.GetAsync("bins")).Records.Single(one => (string?)one!["restore-path"] == path)![
                    "restore-key"
                ];
    }

    [Fact]
    public async Task Mappings_bans_and_keys_can_be_added_and_removed()
    {
        await AddsAsync(
            "mappings/add",
            new
            {
                protocol = "krb5",
                caller = "ann@ORG",
                user = 4711,
            },
            "mappings",
            "ann@ORG"
        );
        await RemovesAsync("mappings/remove", new { key = "krb5:\"ann@ORG\":uid" }, "mappings", "ann@ORG");
        await AddsAsync("bans/add", new { kind = "user", name = "lp" }, "bans", "lp");
        await RemovesAsync("bans/remove", new { kind = "user", name = "lp" }, "bans", "lp");

        await AddsAsync("s3/add", new { user = ConsoleInstance.User }, "s3", ConsoleInstance.User);
        var id = (string)(await _root.GetAsync("s3")).Records[0]!["id"]!;
        Assert.Contains("AWS_SECRET_ACCESS_KEY=", await DoAsync("s3/show", new { id }));
        await RemovesAsync("s3/remove", new { id }, "s3", id);
    }

    [Fact]
    public async Task A_token_is_issued_and_revoked()
    {
        var token = await DoAsync(
            "tokens/issue",
            new
            {
                path = "/eos/dev/",
                flags = "rx",
                expires = 4_000_000_000,
            }
        );
        using var bearer = new ConsoleClient(eos.Origin());
        bearer.Http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        Assert.Equal("token", (string?)(await bearer.GetAsync("session")).Records[0]!["proof"]);

        await DoAsync("tokens/revoke", new { value = 1_800_000_000 });
        Assert.Equal(HttpStatusCode.Forbidden, (await bearer.GetAsync("session")).Status);
    }

    [Fact]
    public async Task Services_can_be_throttled_and_switched_and_the_metadata_can_be_backed_up()
    {
        const string isOn = "\"cfg.balancer\":\"on\"";
        await AddsAsync(
            "services/configure",
            new
            {
                service = "clone",
                key = "rate",
                value = 77,
            },
            "services/status?service=clone",
            "\"77\""
        );
        await AddsAsync(
            "services/switch",
            new
            {
                space = "default",
                @switch = "balancer",
                state = "on",
            },
            "spaces",
            isOn
        );
        await RemovesAsync(
            "services/switch",
            new
            {
                space = "default",
                @switch = "balancer",
                state = "off",
            },
            "spaces",
            isOn
        );
        await AddsAsync("backups/make", new { backups = eos.Nodes[0].Scratch("backups") }, "backups", "node1");
    }

    private async Task<string?> DoAsync(string action, object values)
    {
        var answer = await _root.PostAsync(action, values);
        Assert.True(answer.Status == HttpStatusCode.OK, $"{action}: {answer}");
        return (string?)answer.Body["message"];
    }

    private async Task AddsAsync(string action, object values, string list, string text)
    {
        await DoAsync(action, values);
        await Eventually.Is(() => ListAsync(list), shown => shown.Contains(text), $"{list} has {text}");
    }

    private async Task RemovesAsync(string action, object values, string list, string text)
    {
        await DoAsync(action, values);
        await Eventually.Is(() => ListAsync(list), shown => !shown.Contains(text), $"{list} has no {text}");
    }

    private async Task<string> ListAsync(string list) => (await _root.GetAsync(list)).Records.ToJsonString();
}
