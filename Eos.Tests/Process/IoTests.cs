using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class IoTests(OneNode one) : IClassFixture<OneNode>, IDisposable
{
    private readonly HttpFiles _http = new();

    private string Http => one.Node.Status.Http;

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task An_upload_and_a_download_are_reported_and_counted_and_the_totals_survive_a_restart()
    {
        const string path = "/eos/dev/counted/f";
        using var listener = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var target = $"{listener.Client.LocalEndPoint}";
        await CliAsync("mkdir", "-p", "/eos/dev/counted");
        await CliAsync("chmod", "777", "/eos/dev/counted");
        await CliAsync("io", "enable", "-r", "-n", "--udp", target);
        var before = await TotalAsync("bytes_written");

        await _http.PutAsync(Http, $"{path}?eos.app=survey", HttpFiles.Bytes(1, 1_000_000));
        await _http.ReadAsync(Http, path);

        var reports = await Eventually.Is(
            async () => (await one.Node.CliAsync("io", "report", path)).Output.Split('\n')[..^1],
            lines => lines.Length == 2,
            "both transfers have ended"
        );
        Assert.Contains(reports, line => line.Contains("&wb=1000000&") && line.Contains("&csize=1000000&"));
        Assert.Contains(reports, line => line.Contains("&rb=1000000&") && line.Contains($"&ruid={TestUser.Uid}&"));
        var day = Directory.GetFiles(Path.Combine(one.Node.Data, "io"), "*.eosreport", SearchOption.AllDirectories);
        Assert.Equal(reports, day.SelectMany(File.ReadLines).Where(line => line.StartsWith($"path={path}&")));
        Assert.StartsWith("path=", Encoding.UTF8.GetString((await listener.ReceiveAsync()).Buffer));
        await CliAsync("io", "disable", "--udp", target);

        Assert.Contains(
            "measurement=app_io_in application=survey 60s=1000000",
            await CliAsync("io", "stat", "-x", "-m")
        );
        Assert.Contains($"uid={TestUser.Uid} measurement=bytes_read", await CliAsync("io", "stat", "-a", "-n", "-m"));
        Assert.Contains("nread=1 rb=1000000 path=/eos/dev/counted/", await CliAsync("io", "ns", "-b", "-100", "-m"));
        Assert.Contains("tfcount=", await CliAsync("io", "stat", "--ss", "-m"));
        await CliAsync("rm", path);
        await Eventually.Is(() => TotalAsync("bytes_deleted"), bytes => bytes >= 1_000_000, "the replica is deleted");
        await one.Node.StopAsync();
        await one.Node.StartAsync();
        Assert.Equal(before + 1_000_000, await TotalAsync("bytes_written"));
    }

    [XRootDPeerFact]
    public async Task The_calls_of_an_XRootD_client_are_counted_exactly()
    {
        const string program = """
            import sys
            from XRootD import client
            file = client.File()
            assert file.open(sys.argv[1], client.flags.OpenFlags.NEW)[0].ok
            assert file.write(bytes(3_000_000), 0)[0].ok and file.close()[0].ok and file.open(sys.argv[1])[0].ok
            assert file.read(2_000_000, 900_000)[0].ok and file.vector_read([(0, 10), (100, 30)])[0].ok
            assert file.close()[0].ok
            """;
        await CliAsync("io", "enable", "-n");
        var url = new XRootDTools(one.Node.Status.Values["root"]).Url("/eos/dev/calls");
        Assert.Equal(0, (await Child.RunAsync("/usr/bin/python3", ["-c", program, url])).Code);

        var reports = await CliAsync("io", "report", "/eos/dev/calls");
        Assert.Equal(2, reports.Count(c => c == '\n'));
        Assert.Matches("&nrc=0&nwc=1&.*&wb=3000000&.*&csize=3000000&delete_on_close=0&", reports);
        Assert.Matches("&nrc=1&nwc=0&rb=900000&.*&rv_op=1&.*&rvb_sum=40&rs_op=2&.*&sxlfwdb=2000000&", reports);
    }

    [Fact]
    public async Task A_rate_limit_throttles_its_application_until_it_is_removed()
    {
        var bytes = HttpFiles.Bytes(2, 3_000_000);
        await _http.PutAsync(Http, "/eos/dev/shaped", bytes);
        await CliAsync("io", "shaping", "enable");
        await CliAsync("io", "shaping", "policy", "set", "--app", "slow", "--limit-read", "1M");
        Assert.Contains(
            "id=slow is_enabled=true limit_read_bytes_per_sec=1000000",
            await CliAsync("io", "shaping", "policy", "ls", "-m")
        );

        await CliAsync("io", "enable", "-n");
        var slow = _http.ReadAsync(Http, "/eos/dev/shaped?eos.app=slow");
        await Eventually.Is(() => CliAsync("io", "ns", "-f"), open => open.Contains("/eos/dev/shaped"), "it is open");
        Assert.Equal(bytes, await slow);
        var report = await Eventually.Is(
            async () => (await one.Node.CliAsync("io", "report", "/eos/dev/shaped")).Output,
            lines => lines.Contains("sec.app=slow"),
            "the transfer has ended"
        );
        Assert.Matches(@"&iot=(2[5-9]\d\d|[3-9]\d{3}|\d{5,})\..*sec.app=slow", report);
        Assert.Contains("type=app id=slow", await CliAsync("io", "shaping", "ls", "--window", "15", "-m"));
        await CliAsync("io", "shaping", "policy", "rm", "--app", "slow");
        Assert.Equal("", await CliAsync("io", "shaping", "policy", "ls"));
    }

    [Theory]
    [InlineData("shaping policy set --uid 5 --reservation-read 1M")]
    [InlineData("shaping policy set --app a --limit-read 1M --reservation-read 2M")]
    [InlineData("shaping policy set --app a --uid 5 --limit-read 1M")]
    [InlineData("shaping policy set --app a --limit-read fast")]
    [InlineData("shaping policy set --app a --limit-read 1")]
    [InlineData("shaping ls --window 0")]
    [InlineData("stat --si 0")]
    [InlineData("enable --udp nowhere")]
    public async Task Invalid_arguments_are_rejected(string args) =>
        Assert.Equal((int)Errno.Invalid, (await one.Node.CliAsync(["io", .. args.Split(' ')])).Code);

    private async Task<long> TotalAsync(string counter) =>
        long.Parse(
            (await CliAsync("io", "stat", "-m")).Split('\n').Single(l => l.Contains($"={counter} ")).Split("total=")[1],
            CultureInfo.InvariantCulture
        );

    private async Task<string> CliAsync(params string[] args)
    {
        var outcome = await one.Node.CliAsync(args);
        Assert.True(outcome.Code == 0, $"{string.Join(' ', args)}: {outcome}");
        return outcome.Output;
    }
}
