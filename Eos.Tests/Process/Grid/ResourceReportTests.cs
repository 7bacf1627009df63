using System.Net;
using System.Text.Json.Nodes;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests how a site publishes its storage resource report and the space of a directory.</summary>
public sealed class ResourceReportTests(OneNode one) : IClassFixture<OneNode>
{
    private const string ReportCommand = "mgm.cmd=accounting&mgm.subcmd=report&mgm.format=fuse";

    private XRootDTools Tools => new(one.Node.Status.Values["root"]);

    [XRootDFact]
    public async Task A_file_with_sys_proc_serves_a_report_that_follows_the_schema()
    {
        await MustAsync(
            "mkdir /eos/dev/vo",
            "user add hidden",
            "mkdir /eos/dev/own",
            "quota set -g 99 -v 7G -p /eos/dev/own",
            "quota set -g 2000 -v 10G -p /eos/dev/vo",
            "attr set sys.accounting.vos=atlas /eos/dev/vo",
            "attr set sys.accounting.storageendpoints.0.name=davs /eos/dev/proc",
            "attr set sys.accounting.storageendpoints.0.endpointurl=https://host1.example.org/ /eos/dev/proc",
            "attr set sys.accounting.storageendpoints.0.interfacetype=davs /eos/dev/proc",
            "attr set sys.accounting.storageendpoints.0.assignedshares.0=all /eos/dev/proc",
            "touch /eos/dev/srr",
            $"attr set sys.proc={ReportCommand} /eos/dev/srr",
            "space config default space.srr.status=on"
        );
        using var http = TestUser.LogIn(OwnHttp.Client($"http://{one.Node.Status.Http}"));

        var text = await http.GetStringAsync("/eos/dev/srr");

        AssertFollowsSchema(text);
        Assert.DoesNotContain("hidden", text);
        var service = JsonNode.Parse(text)!["storageservice"]!;
        var share = Assert.Single(service["storageshares"]!.AsArray())!;
        Assert.Equal((long)share["totalsize"]!, (long)service["storagecapacity"]!["online"]!["totalsize"]!);
        (await one.Node.CliAsync("accounting", "report", "--all")).MustBe(Errno.None, "/eos/dev/own/");
        AssertFollowsSchema(await Tools.AskAsync("cat", "/eos/dev/srr"));
        foreach (var path in new[] { "/eos/dev/srr", "/api/v1/srr" })
        {
            using var request = new HttpRequestMessage(new("PROPFIND"), path);
            using var properties = await http.SendAsync(request);
            Assert.Equal(HttpStatusCode.MultiStatus, properties.StatusCode);
            Assert.Matches("getcontentlength>[1-9]", await properties.Content.ReadAsStringAsync());
        }
    }

    [Theory]
    [InlineData("whoami", "mgm.cmd=whoami", "0:0")]
    [InlineData("longer", ReportCommand + "&mgm.cmd=whoami", "0:0")]
    [InlineData("foreign", ReportCommand, "2001:2000")]
    public async Task Other_commands_and_files_of_other_users_serve_nothing(string name, string command, string owner)
    {
        var path = $"/eos/dev/{name}";
        await MustAsync($"touch {path}", $"attr set sys.proc={command} {path}", $"chown {owner} {path}");
        using var http = TestUser.LogIn(OwnHttp.Client($"http://{one.Node.Status.Http}"));

        Assert.Empty(await http.GetStringAsync(path));
    }

    [XRootDFact]
    public async Task Space_queries_report_the_quota_of_a_directory()
    {
        await MustAsync(
            "mkdir /eos/dev/limited",
            "attr set sys.forced.layout=plain /eos/dev/limited",
            "attr set sys.forced.nstripes=1 /eos/dev/limited",
            "attr set sys.quota.enforce=1 /eos/dev/limited",
            "quota set -g 99 -v 5M -p /eos/dev/limited"
        );

        await Eventually.Is(
            () => Tools.AskAsync("query", "space", "/eos/dev/limited"),
            text => text.Contains("oss.space=5000000&oss.free=5000000&") && text.Contains("oss.quota=5000000"),
            "the quota is reported"
        );
        Assert.Contains("oss.quota=-1", await Tools.AskAsync("query", "space", "/eos/dev/missing"));
    }

    /// <summary>Checks the fields that version 4.2 of WLCG's schema requires, and their types.</summary>
    private static void AssertFollowsSchema(string report)
    {
        var service = JsonNode.Parse(report)!["storageservice"]!;
        AssertTexts(service["name"], service["implementation"], service["implementationversion"]);
        AssertIntegers(service["latestupdate"], service["storagecapacity"]!["online"]!["totalsize"]);
        var endpoint = Assert.Single(service["storageendpoints"]!.AsArray())!;
        AssertTexts(endpoint["name"], endpoint["endpointurl"], endpoint["interfacetype"]);
        AssertTexts(Assert.Single(endpoint["assignedshares"]!.AsArray()));
        var shares = service["storageshares"]!.AsArray();
        foreach (var share in shares)
        {
            AssertIntegers(share!["timestamp"], share["totalsize"], share["usedsize"]);
            AssertTexts([.. share["path"]!.AsArray(), .. share["vos"]!.AsArray()]);
        }

        Assert.Single(shares, share => share!["vos"]!.ToJsonString() == """["atlas"]""");

        static void AssertTexts(params JsonNode?[] nodes) => Assert.All(nodes, node => Assert.NotEmpty((string)node!));

        static void AssertIntegers(params JsonNode?[] nodes) =>
            Assert.All(nodes, node => Assert.True((long)node! >= 0));
    }

    private async Task MustAsync(params string[] lines)
    {
        foreach (var line in lines)
            (await one.Node.CliAsync(line.Split(' '))).MustBe(Errno.None, "");
    }
}
