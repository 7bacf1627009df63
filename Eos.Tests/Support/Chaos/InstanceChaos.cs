using System.Diagnostics;
using System.Globalization;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Injects faults into three nodes with all roles while clients create and remove files through each node. Checks that
/// every acknowledged file is intact, that no rejected or removed file exists, that there was one master at a time, and
/// that all Raft members have the same state. After each period of faults, measures how soon every directory accepts a
/// create.
/// </summary>
internal sealed class InstanceChaos(int seed, Action<string> tell)
{
    private const int Nodes = 3;
    private const int Directories = 12;
    private const string TakesTheRole = "takes the role with token ";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FaultPeriod = TimeSpan.FromSeconds(30);

    /// <summary>The max time after the last fault until every directory must accept a create.</summary>
    private static readonly TimeSpan LongestRecovery = TimeSpan.FromSeconds(90);

    public async Task<int> RunAsync(TimeSpan time)
    {
        await using var nodes = new QdbProcesses(
            Nodes,
            ["eos.gateway.replicas=2", "eos.raft.keep-entries=20000", "akka.loglevel=INFO"],
            smallDisk: TinyMount.CanMount ? 512 : 0,
            roles: "qdb,mgm,fst"
        );
        tell($"seed {seed}");
        var clock = Stopwatch.StartNew();
        await nodes.StartAsync();
        await Task.WhenAll(Enumerable.Range(0, Nodes).Select(nodes.ServesAsync));
        tell(
            $"{Nodes} nodes serve after {clock.Elapsed.TotalSeconds:0.0} s; the disk that is filled is {nodes.SmallDisk?.Kind ?? "none: mounting one takes root"}"
        );
        var books = Enumerable.Range(0, Directories).Select(i => new CreateLedger($"/eos/dev/d{i}")).ToList();
        await using (var client = nodes.Client(0))
            foreach (var book in books)
                await client.MakeDirectoryAsync(book.Path, mode: CreateLoad.RootOnlyMode);

        await using var load = new CreateLoad(nodes, books, Pause, removes: 3);
        for (var endpoint = 0; endpoint < Nodes; endpoint++)
            load.Open(endpoint);
        var nemesis = new ProcessNemesis(nodes, seed, Note);
        var recoveries = new List<TimeSpan>();
        try
        {
            for (var left = time; left > TimeSpan.Zero; left -= FaultPeriod)
                recoveries.Add(await HarmAsync(nemesis, left < FaultPeriod ? left : FaultPeriod, books, Note));
        }
        finally
        {
            await KeepLogsAsync(nodes);
        }
        await nodes.SettleAsync();
        await Task.WhenAll(Enumerable.Range(0, Nodes).Select(nodes.ServesAsync));
        await load.CloseAllAsync();

        var faults = (await load.FaultsAsync(bytes: true)).ToList();
        if (await nodes.DigestFaultAsync() is { } differ)
            faults.Add(differ);
        faults.AddRange(await MasterFaultsAsync(nodes));
        var fates = books.SelectMany(b => b.Files.Values).ToLookup(f => f);
        tell(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{time.TotalMinutes} min: {books.Sum(b => b.Acknowledged)} files acknowledged, "
                    + $"{fates[CreateLedger.CreateOutcome.Removed].Count()} of them removed, "
                    + $"{fates[CreateLedger.CreateOutcome.Unknown].Count()} outcomes unknown, {fates[CreateLedger.CreateOutcome.Refused].Count()} refused"
            )
        );
        tell("harm done: " + string.Join(", ", nemesis.Done.Select(h => $"{h.Value} x {h.Key}")));
        tell(
            "every directory took a create so long after the last fault of a spell: "
                + string.Join(", ", recoveries.Order().Select(recovery => $"{recovery.TotalSeconds:0.0} s"))
        );
        tell(
            faults.Count == 0
                ? "every acknowledged file is there with its bytes, and nothing else; one master at a time; all "
                    + "states have the same digest"
                : "FAULT: " + string.Join('\n', faults)
        );
        return faults.Count == 0 ? 0 : 1;

        void Note(string what) =>
            tell(
                $"{TimeProvider.System.GetUtcNow():HH:mm:ss.f} {books.Sum(b => b.Acknowledged), 8} acknowledged  {what}"
            );
    }

    /// <returns>The time from the end of the last fault until every directory has accepted a create.</returns>
    private static async Task<TimeSpan> HarmAsync(
        ProcessNemesis nemesis,
        TimeSpan spell,
        List<CreateLedger> books,
        Action<string> note
    )
    {
        using var end = new CancellationTokenSource(spell);
        await nemesis.RunAsync(end.Token);
        var creates = await Task.WhenAll(books.Select(book => book.NextCreateAsync())).WaitAsync(LongestRecovery);
        var recovery = Stopwatch.GetElapsedTime(nemesis.LastEnd, creates.Max());
        note(
            $"all directories take creates {recovery.TotalSeconds:0.0} s after the last fault; the longest gap was "
                + $"{books.Max(book => book.TakeLongestGap()).TotalSeconds:0.0} s"
        );
        return recovery;
    }

    private async Task KeepLogsAsync(QdbProcesses nodes)
    {
        var folder = Directory.CreateTempSubdirectory("eos-chaos-").FullName;
        foreach (var node in nodes.Nodes)
            await File.WriteAllLinesAsync(Path.Combine(folder, $"{node.Name}.log"), node.History);
        tell($"the logs of the nodes are in {folder}");
    }

    /// <summary>
    /// Checks that the master's fencing tokens increase, and that all nodes finally report the same master.
    /// </summary>
    private async Task<IReadOnlyList<string>> MasterFaultsAsync(QdbProcesses nodes)
    {
        var faults = new List<string>();
        await using var client = nodes.Client(0);
        var lines = (await client.MasterLogAsync())
            .Lines.Where(l => l.Contains(TakesTheRole, StringComparison.Ordinal))
            .ToList();
        var tokens = lines
            .Select(l =>
                ulong.Parse(
                    l.AsSpan(l.IndexOf(TakesTheRole, StringComparison.Ordinal) + TakesTheRole.Length),
                    CultureInfo.InvariantCulture
                )
            )
            .ToList();
        tell($"the master role was taken {tokens.Count} times");
        for (var i = 1; i < tokens.Count; i++)
            if (tokens[i] <= tokens[i - 1])
                faults.Add($"the role was taken with token {tokens[i]} after {tokens[i - 1]}");
        try
        {
            await Eventually.Is(
                async () =>
                    await Task.WhenAll(
                        Enumerable
                            .Range(0, Nodes)
                            .Select(async node =>
                            {
                                await using var asker = nodes.Client(node, TimeSpan.FromSeconds(10));
                                return (await asker.StatisticsAsync()).Leadership.Master;
                            })
                    ),
                masters => masters[0].Length > 0 && masters.Distinct().Count() == 1,
                "all nodes name the same master"
            );
        }
        catch (TimeoutException e)
        {
            faults.Add(e.Message);
        }
        return faults;
    }
}
