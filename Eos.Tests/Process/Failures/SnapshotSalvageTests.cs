using System.Net;
using System.Text;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests snapshots after the metadata has been restored from a backup.</summary>
public sealed class SnapshotSalvageTests : IDisposable
{
    private readonly HttpFiles _files = new();
    private readonly HttpClient _http = TestUser.LogIn(DirectHttp.Client(Eventually.Timeout));

    public void Dispose()
    {
        _files.Dispose();
        _http.Dispose();
    }

    [Fact]
    public async Task Salvage_finds_prefixes_and_copies_and_every_report_names_a_lost_file_by_its_old_path()
    {
        const string lost = "/eos/dev/.snap/removed/before/lost";
        await using var node = await EosProcess.StartedAsync();
        await RunAsync("snapshot enable /eos/dev");
        await RunAsync("mkdir /eos/dev/before");
        foreach (var name in (string[])["appended", "overwritten"])
            await _files.PutAsync(node.Status.Http, $"/eos/dev/{name}", "first"u8.ToArray());
        await RunAsync("snapshot create /eos/dev kept");
        await _files.PutAsync(node.Status.Http, "/eos/dev/before/lost", "first"u8.ToArray());
        await RunAsync("snapshot create /eos/dev removed");
        await RunAsync("mv /eos/dev/before /eos/dev/after");
        var backups = Directory.CreateDirectory(node.Scratch("backups")).FullName;
        await RunAsync($"backup --folder {backups}");

        await RunAsync("snapshot rm /eos/dev removed");
        await PatchAsync("appended", "append");
        await PatchAsync("overwritten", "bytes=5-");
        await PatchAsync("overwritten", "bytes=0-");
        await PatchAsync("after/lost", "bytes=0-");
        await node.KillAsync();
        Directory.Delete(Path.Combine(node.Data, "qdb"), recursive: true);
        string[] cluster = ["--set", "eos.qdb.cluster=two"];
        var backup = Directory.GetDirectories(backups).Single();
        string[] restore = ["restore", "--from", backup, "--data", node.Data, "--member", node.Status.Remoting];
        (await Child.RunAsync(EosProcess.ThisBuild, [.. restore, .. cluster])).MustBe(Errno.None, "");
        await node.StartAsync(cluster);

        var salvage = await RunAsync("ns salvage");
        Assert.Contains("3 changed, 1 lost, 1 snapshot", salvage);
        Assert.Contains(lost, salvage);
        Assert.Equal(("first+", "+irst+"), (await ReadAsync("appended"), await ReadAsync("overwritten")));
        Assert.Equal(
            ("first", "first"),
            (await ReadAsync(".snap/kept/appended"), await ReadAsync(".snap/kept/overwritten"))
        );
        Assert.Equal((int)Errno.InputOutput, (await node.CliAsync("cat", lost)).Code);
        Assert.Contains($"{lost}: the snapshot's data is lost", $"{await node.CliAsync("ns", "check")}");
        Assert.EndsWith($"for {lost}\nns salvage: 1 lost\n", await RunAsync("ns salvage"));
        Assert.Contains(lost, await RunAsync("health files lost"));
        await RunAsync("service release");
        await Eventually.Is(() => node.CliAsync("health"), health => health.Output.Contains("FAIL"), "health fails");

        await RunAsync("snapshot rm /eos/dev removed");
        await Eventually.Is(() => RunAsync("health files lost"), list => list == "", "nothing is lost");
        Assert.Contains(" 0 differences", (await node.CliAsync("ns", "check")).Output);
        Assert.Equal("first", await ReadAsync(".snap/kept/overwritten"));

        async Task<string> RunAsync(string line)
        {
            var outcome = await node.CliAsync(line.Split(' '));
            Assert.True(outcome.Code == 0, $"{line}: {outcome}");
            return outcome.Output;
        }

        async Task<string> ReadAsync(string name) =>
            Encoding.UTF8.GetString(await _files.ReadAsync(node.Status.Http, $"/eos/dev/{name}"));

        async Task PatchAsync(string name, string range)
        {
            using var body = new StringContent("+") { Headers = { { "X-Update-Range", range } } };
            using var redirect = await _http.PatchAsync(new Uri($"http://{node.Status.Http}/eos/dev/{name}"), body);
            using var response = await _http.PatchAsync(redirect.Headers.Location, body);
            Assert.Equal(HttpStatusCode.NoContent, response.StatusCode);
        }
    }
}
