using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests metrics, traces, <c>io history</c> and <c>top</c> on real nodes.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class MonitoringTests(ConsoleInstance eos) : IDisposable
{
    /// <summary>The metrics that these nodes lack, because they have neither a certificate nor a mirror.</summary>
    private static readonly string[] Absent =
    [
        "eos_certificate_expiry_seconds{port}",
        "eos_held_bytes{kind}",
        "eos_mirror_failed{tree}",
        "eos_mirror_lag_seconds{tree}",
    ];

    private readonly HttpClient _http = TestUser.LogIn(DirectHttp.Client(Eventually.Timeout));

    public void Dispose() => _http.Dispose();

    /// <summary>Never remove a line from released-metrics.txt: dashboards and alerts use these metrics.</summary>
    [Fact]
    public async Task Every_released_metric_keeps_its_name_and_type()
    {
        await eos.StoreAsync("/eos/dev/measured");
        var released = await File.ReadAllLinesAsync(RepositoryFile.Path("Eos.Tests/Golden/released-metrics.txt"));

        await Eventually.Is(
            async () =>
                released
                    .Except((await MetricsAsync()).Split('\n').Select(line => line.Replace("# TYPE ", "")))
                    .ToList(),
            missing => missing.Count == 0,
            "no metric is missing"
        );
    }

    [Fact]
    public async Task The_manual_lists_exactly_the_metrics_and_labels_that_nodes_report()
    {
        await eos.StoreAsync("/eos/dev/documented");

        await Eventually.Is(
            async () =>
            {
                var different = MetricSeries.Of(await MetricsAsync()).Concat(Absent).ToHashSet();
                different.SymmetricExceptWith(MetricSeries.Documented);
                return string.Join(' ', different);
            },
            names => names.Length == 0,
            "no metric is only documented or only reported"
        );
    }

    [Fact]
    public async Task An_unknown_HTTP_method_is_not_used_as_a_metric_label()
    {
        using var request = new HttpRequestMessage(new HttpMethod("MADEUP"), $"{eos.Origin()}/eos/dev");
        using var answer = await _http.SendAsync(request);

        var page = await Eventually.Is(() => MetricsAsync(), text => text.Contains("\"_OTHER\""), "it is counted");
        Assert.DoesNotContain("MADEUP", page);
    }

    [Fact]
    public async Task Alerts_and_dashboard_use_metrics_that_exist()
    {
        await eos.StoreAsync("/eos/dev/alerted");
        var dashboard = await File.ReadAllTextAsync(RepositoryFile.Path("deploy/grafana-dashboard.json"));
        var queries = JsonNode.Parse(dashboard)!["panels"]!.AsArray().SelectMany(panel => panel!["targets"]!.AsArray());
        var text =
            string.Join('\n', queries.Select(query => query!["expr"]))
            + await File.ReadAllTextAsync(RepositoryFile.Path("deploy/alerts.yml"));
        var used = Regex
            .Matches(text, @"\b(eos|process)_\w+")
            .Select(name => name.Value)
            .Except(Absent.Select(series => series.Split('{')[0]))
            .ToList();

        Assert.InRange(used.Count, 20, 100);
        await Eventually.Is(
            async () =>
                used.Except((await MetricsAsync()).Split('\n').Select(line => line.Split(' ', '{')[0])).ToList(),
            missing => missing.Count == 0,
            "no metric is missing"
        );
    }

    [Theory]
    [InlineData("eos_filesystems{state=\"online\"} 3")]
    [InlineData("eos_filesystems{state=\"offline\"} 0")]
    [InlineData("eos_node_up{node=\"node2\"} 1")]
    [InlineData("eos_qdb_voters_current 3")]
    [InlineData("eos_snapshots_missed 0")]
    [InlineData("eos_service_on{service=\"repair\"} 1")]
    [InlineData("eos_service_on{service=\"lru\"} 0")]
    public Task Metrics_report_the_state_of_the_instance(string line) =>
        Eventually.Is(MetricsAsync, metrics => metrics.Contains($"\n{line}\n"), line);

    [Theory]
    [InlineData(4, "fst POST")]
    [InlineData(70_000, "fst PUT")]
    public async Task One_trace_spans_the_namespace_endpoint_and_the_disks_of_both_replicas(int size, string second)
    {
        var trace = ActivityTraceId.CreateRandom().ToHexString();
        using var request = new HttpRequestMessage(HttpMethod.Put, $"{eos.Origin()}/eos/dev/traced{size}")
        {
            Content = new ByteArrayContent(new byte[size]),
            Headers = { { "traceparent", $"00-{trace}-00000000000000a1-01" } },
        };
        var data = (await _http.SendAsync(request)).Headers.Location;
        (await _http.PutAsync(data, new ByteArrayContent(new byte[size]))).EnsureSuccessStatusCode();

        // In OTLP, each span begins with its trace id.
        var mark = Encoding.Latin1.GetString(Convert.FromHexString(trace));
        string[] wanted = ["mgm PUT", "gateway", "fst PUT", second, "disk write", "disk write", "disk sync"];
        await Eventually.Is(
            () =>
                Task.FromResult(
                    eos.Traces.SelectMany(body => Encoding.Latin1.GetString(body).Split(mark).Skip(1)).ToList()
                ),
            spans => wanted.CountBy(name => name).All(one => spans.Count(span => span.Contains(one.Key)) >= one.Value),
            "all spans have come"
        );
    }

    [Fact]
    public async Task Top_and_io_history_show_writes_and_rejected_requests()
    {
        var top = await Eventually.Is(
            async () =>
            {
                await eos.StoreAsync("/eos/dev/busy", new string('x', 100_000));
                return await eos.EosAsync("top");
            },
            shown => Regex.IsMatch(shown, @"http +0 B/s +\d[\d.]* [kM]B/s"),
            "top shows the application"
        );
        Assert.Matches($@"{TestUser.Uid} +0 B/s +\d", top);
        Assert.Equal(3, (await eos.EosAsync("top", "-n", "2", "-d", "0.01")).Split("last 5 s").Length);
        (await eos.Nodes[1].CliAsync("ls", "/eos/dev/not-there")).MustBe(Errno.NoEntry, "");

        var history = JsonNode.Parse(await eos.EosAsync("io", "history", "-j"))!["result"]!.AsArray();
        Assert.Equal(360, history.Count);
        Assert.All((string[])["write_bps", "requests/s", "refused/s", "latency_ms"], key =>
            Assert.Contains(history.TakeLast(12), bin => (double)bin![key]! > 0)
        );
    }

    [Fact]
    public async Task The_execution_time_of_a_request_is_measured_from_its_start()
    {
        await eos.EosAsync("backup", "--folder", eos.Nodes[0].Scratch("backups"));
        var rows = JsonNode.Parse(await eos.EosAsync("ns", "stat", "-j"))!["result"]!.AsArray();
        Assert.InRange((double)rows.Single(row => (string?)row!["cmd"] == "Backup")!["execmax"]!, 5, 60_000);
    }

    private async Task<string> MetricsAsync() =>
        string.Concat(
            await Task.WhenAll(
                Enumerable.Range(0, 3).Select(node => _http.GetStringAsync($"{eos.Origin(node)}/metrics"))
            )
        );
}
