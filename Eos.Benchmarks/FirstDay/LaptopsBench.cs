using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>
/// Measures the CPU time that idle sync clients cost. Each has its own user and TLS connection, is in a team, has
/// received a share, and sends the desktop client's poll at its default interval. All use one node.
/// </summary>
public sealed class LaptopsBench : IBenchmark
{
    private const int TeamSize = 20;
    private const int Windows = 3;
    private const string Poll = """<d:propfind xmlns:d="DAV:"><d:prop><d:getetag/></d:prop></d:propfind>""";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    public string Name => "laptops";

    public string Purpose => "CPU time of three nodes that idle sync clients poll: [clients, default 2000]";

    public async Task Run(string[] args)
    {
        var count = args is [var arg, ..] ? int.Parse(arg, CultureInfo.InvariantCulture) : 2000;
        var folder = Directory.CreateTempSubdirectory("eos-bench-").FullName;
        var laptops = new List<HttpClient>();
        try
        {
            await using var nodes = new FirstDayNodes(folder);
            await nodes.StartAsync();
            await using var root = nodes.Connect(0);
            foreach (var team in Enumerable.Range(0, count).Chunk(TeamSize))
                laptops.AddRange(await AddTeamAsync(nodes, root, [.. team.Select(number => $"user{number}")]));

            // The members of a team do not poll at the same moment.
            new Random(1).Shuffle(CollectionsMarshal.AsSpan(laptops));
            await PollAllAsync(laptops); // This opens the connections, and lets the totals settle.
            await PollAllAsync(laptops);
            var busy = await MeasureAsync(nodes, () => PollAllAsync(laptops));
            var idle = await MeasureAsync(nodes, () => Task.Delay(Interval / 3));
            Report.TableHeader("Clients", "Share of one core", "Without clients", "CPU time per poll");
            var perPoll = (busy - idle) * Interval.TotalMilliseconds / count;
            Report.TableRow([$"{count}", $"{busy:p0}", $"{idle:p0}", $"{perPoll:f2} ms"]);
        }
        finally
        {
            laptops.ForEach(laptop => laptop.Dispose());
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Adds users who are in one team. The user Ann shares a folder with that team.</summary>
    private static async Task<HttpClient[]> AddTeamAsync(FirstDayNodes nodes, EosClient root, string[] users)
    {
        var team = $"team-of-{users[0]}";
        var shared = $"{FirstDayNodes.Home}/{team}";
        await Task.WhenAll(users.Select(user => root.AdministerAsync("user", "add", [user])));
        await root.AdministerAsync("team", "add", [team, .. users]);
        await nodes.User.RunAsync(["mkdir", shared]);
        await nodes.User.RunAsync(["share", "add", shared, "--with", team]);
        return await Task.WhenAll(
            users.Select(async user =>
                Connect(nodes, user, await root.CreatePasswordAsync("laptop", user, CancellationToken.None))
            )
        );
    }

    private static HttpClient Connect(FirstDayNodes nodes, string user, Gateway.GatewayProtocol.Report password)
    {
        var handler = DirectHttp
            .Handler(Interval)
            .Trusting(X509CertificateLoader.LoadCertificateFromFile(nodes.AuthorityFile));
        var login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password.Lines[0]}"));
        return new HttpClient(handler)
        {
            BaseAddress = new($"https://127.0.0.1:{nodes.DavPorts.First()}/remote.php/dav/files/{user}/"),
            DefaultRequestHeaders = { Authorization = new("Basic", login) },
        };
    }

    /// <summary>Sends one poll for each client, spread evenly over an interval.</summary>
    private static Task PollAllAsync(List<HttpClient> laptops) =>
        Task.WhenAll(
            laptops.Select(
                async (laptop, index) =>
                {
                    await Task.Delay(Interval * (index + 1) / laptops.Count);
                    using var request = new HttpRequestMessage(new("PROPFIND"), "")
                    {
                        Content = new StringContent(Poll),
                    };
                    request.Headers.Add("Depth", "0");
                    using var response = await laptop.SendAsync(request);
                    var body = await response.Content.ReadAsStringAsync();
                    if (response.StatusCode != HttpStatusCode.MultiStatus || !body.Contains("getetag>\""))
                        throw new InvalidOperationException($"a poll has failed with {response.StatusCode}: {body}");
                }
            )
        );

    /// <summary>Returns the median share of one core that all nodes together use during the work.</summary>
    private static async Task<double> MeasureAsync(FirstDayNodes nodes, Func<Task> work)
    {
        var shares = new double[Windows];
        for (var i = 0; i < shares.Length; i++)
        {
            var before = nodes.CpuTime;
            var clock = Stopwatch.StartNew();
            await work();
            shares[i] = (nodes.CpuTime - before) / clock.Elapsed;
        }

        return Report.MedianOf(shares);
    }
}
