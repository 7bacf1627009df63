using System.Globalization;
using Eos.Kernel;
using Eos.Tests.Support.Deaths;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Kills the nodes of an instance one at a time while files are created. Measures the outage in directories on the
/// killed node and elsewhere, and checks that no acknowledged file is lost. As many silent faults follow the kills.
/// </summary>
internal sealed class NamespaceFailover(Action<string> tell)
{
    private const int Nodes = 3;
    private const int Directories = 18;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);
    private static readonly HistoryClient.Work KvWork = new(
        Keys: 16,
        Pause: TimeSpan.FromMilliseconds(5),
        Timeout: TimeSpan.FromSeconds(2),
        Writes: 1
    );

    private readonly List<TimeSpan> _gapsOnKilledNode = [],
        _gapsElsewhere = [],
        _kv = [];
    private readonly Random _chance = new(1);

    public async Task<int> RunAsync(int kills)
    {
        await using var nodes = new QdbProcesses(
            Nodes,
            ["eos.gateway.replicas=2"],
            roles: "qdb,mgm,fst",
            linked: false
        );
        await nodes.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, Nodes).Select(nodes.ServesAsync));
        var books = Enumerable.Range(0, Directories).Select(i => new CreateLedger($"/eos/dev/d{i}")).ToList();
        var ids = new Dictionary<DirectoryId, CreateLedger>();
        await using (var client = nodes.Client(0))
            foreach (var book in books)
            {
                await client.MakeDirectoryAsync(book.Path, mode: CreateLoad.RootOnlyMode);
                ids[((DirectoryInformation)await client.InfoAsync(book.Path)).Directory.Id] = book;
            }

        using var homes = new DirectoryHostFinder(nodes);
        await using var load = new CreateLoad(nodes, books, Pause);
        for (var endpoint = 0; endpoint < Nodes; endpoint++)
            load.Open(endpoint);
        var history = new History();
        using var end = new CancellationTokenSource();
        using var writer = new HistoryClient(history, nodes.Ports, KvWork);
        var writes = writer.RunAsync(end.Token);
        for (var kill = 0; kill < kills; kill++)
            await KillAsync(nodes, null, load, homes, ids, history);
        ReportGaps($"{kills} kills");
        if (SilentFault.Available is [_, ..] faults)
        {
            for (var kill = 0; kill < kills; kill++)
                await KillAsync(nodes, faults[kill % faults.Count], load, homes, ids, history);
            ReportGaps($"{kills} silent faults");
        }
        await end.CancelAsync();
        await writes;
        await load.CloseAllAsync();
        return Report(books, await load.FaultsAsync());
    }

    /// <param name="fault">The way in which the node dies, or null for SIGKILL.</param>
    private async Task KillAsync(
        QdbProcesses nodes,
        SilentFault? fault,
        CreateLoad load,
        DirectoryHostFinder homes,
        Dictionary<DirectoryId, CreateLedger> ids,
        History history
    )
    {
        var victim = _chance.Next(Nodes);
        await WaitForCreatesAsync(ids.Values);
        // A node that has just restarted hosts no directories until the next rebalance.
        var home = await Eventually.Is(
            async () =>
                (await homes.ListActiveAsync(victim))?.Where(ids.ContainsKey).Select(id => ids[id]).ToList() ?? [],
            there => there.Count >= 2,
            $"directories live on {nodes.Nodes[victim].Name}"
        );
        var leads = await nodes.LeaderAsync() == victim;
        foreach (var book in ids.Values)
            book.TakeLongestGap();
        history.TakeLongestGap();

        var node = nodes.Nodes[victim];
        var harm = $"{fault?.Name ?? "kill -9"} of {node.Name}{(leads ? ", which led the group" : "")}";
        if (fault is null)
        {
            await node.KillAsync();
            await MeasureGapsAsync(harm, home, ids.Values, history);
            node.Start();
        }
        else
        {
            await fault.InjectAsync(node, () => MeasureGapsAsync(harm, home, ids.Values, history));
        }

        await nodes.ServesAsync(victim);
        await load.CloseAsync(victim);
        load.Open(victim);
    }

    /// <param name="home">The directories that were on the node that has just died.</param>
    private async Task MeasureGapsAsync(
        string harm,
        List<CreateLedger> home,
        IReadOnlyCollection<CreateLedger> all,
        History history
    )
    {
        await WaitForCreatesAsync(home);
        await WaitForCreatesAsync(all);
        var there = home.Select(b => b.TakeLongestGap()).ToList();
        var elsewhere = all.Except(home).Select(b => b.TakeLongestGap()).ToList();
        var kv = history.TakeLongestGap();
        _gapsOnKilledNode.AddRange(there);
        _gapsElsewhere.AddRange(elsewhere);
        _kv.Add(kv);
        tell(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{_kv.Count}: {harm}: {Line($"{there.Count} directories there", there)}; "
                    + $"{Line("elsewhere", elsewhere)}; KV {kv.TotalSeconds:0.00} s"
            )
        );
    }

    /// <summary>Prints the gaps since the last call.</summary>
    private void ReportGaps(string harms)
    {
        tell($"the time without an acknowledged write in {harms}:");
        tell(Line("directories that lived on the killed node (aim: 4.5 s)", _gapsOnKilledNode));
        tell(Line("directories elsewhere", _gapsElsewhere));
        tell(Line("the KV", _kv));
        _gapsOnKilledNode.Clear();
        _gapsElsewhere.Clear();
        _kv.Clear();
    }

    private int Report(IReadOnlyList<CreateLedger> books, IReadOnlyList<string> faults)
    {
        tell($"{books.Sum(b => b.Acknowledged)} creates acknowledged");
        tell(
            faults.Count == 0
                ? "lost: 0; every acknowledged file is there, and none that was refused"
                : "FAULT: " + string.Join('\n', faults)
        );
        return faults.Count == 0 ? 0 : 1;
    }

    private static Task WaitForCreatesAsync(IEnumerable<CreateLedger> books)
    {
        var goals = books.Select(b => (Book: b, Enough: b.Acknowledged + 5)).ToList();
        return Eventually.True(
            () => goals.All(g => g.Book.Acknowledged >= g.Enough),
            "creates are acknowledged everywhere"
        );
    }

    private static string Line(string what, IEnumerable<TimeSpan> times)
    {
        var ordered = times.Order().ToList();
        return ordered.Count == 0
            ? $"{what}: none"
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{what}: median {ordered[ordered.Count / 2].TotalSeconds:0.00} s, worst "
                    + $"{ordered[^1].TotalSeconds:0.00} s"
            );
    }
}
