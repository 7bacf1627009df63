using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// The requests whose time must not depend on the size of a site. Ann owns the bin. Bob logs in and is disabled.
/// </summary>
internal sealed class SiteRequests(FirstDayNodes nodes, string folder, int rounds) : IDisposable
{
    /// <summary>Enough directories that every node serves some.</summary>
    private const int FailoverDirectories = 32;

    private const string BinPage = "bin?limit=200";

    private static readonly string[] PeoplePage =
    [
        "users?limit=100",
        "teams?limit=100",
        "quota/charged?limit=100",
        "s3?limit=100",
    ];

    private readonly HttpClient _root = CreateBrowser(nodes);
    private readonly HttpClient _ann = CreateBrowser(nodes);
    private readonly HttpClient _bob = CreateBrowser(nodes);

    private ExternalCommand Bob =>
        new(nodes.Program, $"XDG_CONFIG_HOME={folder}/bob", $"SSL_CERT_FILE={nodes.AuthorityFile}");

    public async Task PrepareAsync()
    {
        var invitation = await nodes.Admin.RunAsync(["user", "add", "bob"]);
        await Bob.RunAsync(["login", Regex.Match(invitation, @"https://\S+").Value], $"{nodes.Password}\n");
        await nodes.Admin.RunAsync(["mkdir", "-p", "/eos/dev/failover"]);
    }

    /// <summary>Returns the median time of each request.</summary>
    public async Task<List<(string Name, double Seconds)>> MeasureAsync()
    {
        var link = await nodes.Admin.RunAsync(["console"]);
        await LogInAsync(_root, new { code = Regex.Match(link, @"=(\S+)").Groups[1].Value });
        await LogInAsync(_ann, new { user = "ann", password = nodes.Password });
        string[] login = ["login", nodes.Urls[0], "--user", "bob"];
        return
        [
            ("`eos login`", await MedianAsync(() => TimeAsync(() => Bob.RunAsync(login, $"{nodes.Password}\n")))),
            ("`eos quota`", await MedianAsync(() => TimeAsync(() => nodes.User.RunAsync(["quota"])))),
            .. await MeasurePagesAsync(),
            ("Revocation on all nodes", await MedianAsync(RevokeAsync)),
            ("Failover", await MedianAsync(FailOverAsync)),
        ];
    }

    /// <summary>Adds enough users and deleted files to fill the first pages, and times those.</summary>
    public async Task<List<(string Name, double Seconds)>> MeasureFullPagesAsync()
    {
        string[] files = [.. Enumerable.Range(0, 200).Select(number => $"{FirstDayNodes.Home}/page-{number}")];
        await nodes.Admin.RunAsync(["user", "add", .. Enumerable.Range(0, 100).Select(number => $"page{number}")]);
        await nodes.User.RunAsync(["touch", .. files]);
        await nodes.User.RunAsync(["rm", .. files]);
        return await MeasurePagesAsync();
    }

    public void Dispose()
    {
        _root.Dispose();
        _ann.Dispose();
        _bob.Dispose();
    }

    private async Task<List<(string Name, double Seconds)>> MeasurePagesAsync() =>
        [
            ("First page of People", await MedianAsync(() => TimeAsync(() => ReadAsync(_root, PeoplePage)))),
            ("First page of a bin", await MedianAsync(() => TimeAsync(() => ReadAsync(_ann, BinPage)))),
        ];

    /// <summary>Returns the seconds from <c>user disable</c> until no node accepts the user's session.</summary>
    private async Task<double> RevokeAsync()
    {
        await LogInAsync(_bob, new { user = "bob", password = nodes.Password });
        await WaitForBobAsync(isAccepted: true);
        var seconds = await TimeAsync(async () =>
        {
            await nodes.Admin.RunAsync(["user", "disable", "bob"]);
            await WaitForBobAsync(isAccepted: false);
        });
        await nodes.Admin.RunAsync(["user", "enable", "bob"]);
        return seconds;
    }

    private Task WaitForBobAsync(bool isAccepted) =>
        Task.WhenAll(
            nodes.Urls.Select(url =>
                ServerProcess.UntilAsync(
                    async () =>
                    {
                        using var response = await _bob.GetAsync($"{url}/console/api/session");
                        return isAccepted
                            ? response.IsSuccessStatusCode
                            : response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
                    },
                    $"{url} to learn of Bob's state"
                )
            )
        );

    /// <summary>Returns the seconds from killing the metadata leader until all directories accept changes.</summary>
    private async Task<double> FailOverAsync()
    {
        var leader = await nodes.FindLeaderAsync();
        await using var client = nodes.Connect((leader + 1) % FirstDayNodes.Count);
        await ChangeAsync();
        await nodes.KillAsync(leader);
        var seconds = await TimeAsync(ChangeAsync);
        await nodes.RestartAsync(leader);
        return seconds;

        Task ChangeAsync() =>
            Task.WhenAll(
                from number in Enumerable.Range(0, FailoverDirectories)
                select client.MakeDirectoryAsync($"/eos/dev/failover/{number}/{Guid.NewGuid()}", parents: true)
            );
    }

    private async Task LogInAsync(HttpClient browser, object credentials)
    {
        using var response = await browser.PostAsJsonAsync($"{nodes.Urls[0]}/console/api/session/login", credentials);
        response.EnsureSuccessStatusCode();
    }

    private Task ReadAsync(HttpClient browser, params string[] routes) =>
        Task.WhenAll(routes.Select(route => browser.GetStringAsync($"{nodes.Urls[0]}/console/api/{route}")));

    private static HttpClient CreateBrowser(FirstDayNodes nodes)
    {
        var authority = X509CertificateLoader.LoadCertificateFromFile(nodes.AuthorityFile);
        var handler = DirectHttp.Handler(TimeSpan.FromMinutes(1)).Trusting(authority);
        return new HttpClient(handler);
    }

    private async Task<double> MedianAsync(Func<Task<double>> measure)
    {
        List<double> times = [];
        while (times.Count < rounds)
            times.Add(await measure());
        return Report.MedianOf(times);
    }

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var clock = Stopwatch.StartNew();
        await work();
        return clock.Elapsed.TotalSeconds;
    }
}
