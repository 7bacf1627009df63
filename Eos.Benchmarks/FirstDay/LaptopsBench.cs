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
/// received a share, and sends the desktop client's requests at their default intervals. All use one node.
/// </summary>
public sealed class LaptopsBench : IBenchmark
{
    private const int TeamSize = 20;
    private const int Windows = 3;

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
            await SendAllAsync(laptops, PollWithSettingsAsync); // This opens the connections.
            await SendAllAsync(laptops, PollWithSettingsAsync);
            var polls = await MeasureAsync(nodes, () => SendAllAsync(laptops, PollAsync));
            var all = await MeasureAsync(nodes, () => SendAllAsync(laptops, PollWithSettingsAsync));
            var idle = await MeasureAsync(nodes, () => Task.Delay(Interval / 3));
            Report.TableHeader($"Requests of {count} clients", "Share of one core", "Added by the clients");
            Report.TableRow(["None", $"{idle:p0}", ""]);
            Report.TableRow(["Polls", $"{polls:p0}", $"{polls - idle:p0}"]);
            Report.TableRow(["Polls, with the settings open", $"{all:p0}", $"{all - idle:p0}"]);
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
            DefaultRequestHeaders = { Authorization = new("Basic", login), UserAgent = { new("mirall", "35.0.0") } },
        };
    }

    /// <summary>Sends the requests of one interval, spread evenly over it.</summary>
    private static Task SendAllAsync(List<HttpClient> laptops, Func<HttpClient, Task> send) =>
        Task.WhenAll(
            laptops.Select(
                async (laptop, index) =>
                {
                    await Task.Delay(Interval * (index + 1) / laptops.Count);
                    await send(laptop);
                }
            )
        );

    /// <summary>While its settings are visible, the client also refreshes the user's name and avatar.</summary>
    private static async Task PollWithSettingsAsync(HttpClient laptop)
    {
        await PollAsync(laptop);
        await laptop.GetStringAsync("/ocs/v1.php/cloud/user?format=json");
        using var avatar = await laptop.GetAsync($"/remote.php/dav/avatars/{laptop.BaseAddress!.Segments[^1]}128.png");
    }

    private static async Task PollAsync(HttpClient laptop)
    {
        using var request = new HttpRequestMessage(new("PROPFIND"), "")
        {
            Content = new StringContent("""<d:propfind xmlns:d="DAV:"><d:prop><d:getetag/></d:prop></d:propfind>"""),
        };
        request.Headers.Add("Depth", "0");
        using var response = await laptop.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        if (response.StatusCode != HttpStatusCode.MultiStatus || !body.Contains("200 OK"))
            throw new InvalidOperationException($"a poll has failed with {response.StatusCode}: {body}");
    }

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
