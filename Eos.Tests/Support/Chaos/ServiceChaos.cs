using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Eos.Benchmarks;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support.Deaths;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// <c>./eos chaos --services</c>: users change files while nodes and masters are killed or go silent, disk-only
/// nodes are also paused and partitioned, and disks are damaged, filled and emptied, or slow down, hang and fail. No
/// administrator intervenes, except to drain disks. Repairs and drains must finish beside writers that never pause. In
/// the end every acknowledged file must be intact with all its copies, and no change may have failed outside a fault.
/// </summary>
internal sealed class ServiceChaos(EosNodes nodes, EosClient client, DiskNemesis disks, Random chance)
{
    private const string NoFault = "no harm";
    private const int Gateways = 3;
    private const int DiskNodes = 2;

    /// <summary>At the configured rates of repair and drain, several writes arrive during each copy.</summary>
    private const int SteadyFileSize = 8 << 20;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(3);

    /// <summary>A suspect disk's probation and the pauses between failed repairs double, and can add up.</summary>
    private static readonly TimeSpan SuspectDiskRecovery = TimeSpan.FromMinutes(3);

    private static readonly string[] Layouts = ["replica", "raid6"];

    private static readonly string[] Settings =
    [
        "eos.fst.filesystems=2",
        "eos.fst.headroom=0",
        "eos.services.grace=15s",
        "eos.services.interval=2s",
        "eos.services.review-interval=20s",
        "eos.namespace.stripe-interval=5s",
    ];

    private static readonly string[] Configuration =
    [
        "fsck config collect-interval-min 0.2",
        "fsck config collect on",
        "fsck config repair on",
        "convert config set status=on",
        "service config repair rate=2",
        "service config drain rate=2",
        .. from key in new[] { "scaninterval=15", "scan_rain_interval=15", "balancer=on", "inspector=on", "lru=on" }
        select $"space config default space.{key}",
        .. Layouts.SelectMany(layout =>
            new[]
            {
                $"mkdir /eos/dev/{layout}",
                $"attr set default={layout} /eos/dev/{layout}",
                $"mkdir /eos/dev/{layout}/sub",
            }
        ),
    ];

    private readonly ConcurrentDictionary<string, int> _failures = [];
    private readonly SortedDictionary<string, int> _harms = [];

    /// <summary>The indexes of the faults left in this round. Each fault is injected once per round.</summary>
    private readonly List<int> _round = [];
    private volatile string _harm = NoFault;

    public static async Task<int> RunAsync(TimeSpan time, int seed)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            await Console.Error.WriteLineAsync("error: it takes root to mount the disks that are filled");
            return (int)Errno.NotPermitted;
        }

        Console.WriteLine($"seed {seed}");
        using var hardDisks = await SimulatedHardDisks.CreateAsync();
        await using var nodes = await EosNodes.StartedWithDiskNodesAsync(
            Gateways,
            DiskNodes,
            hardDisks.Environment,
            [.. Settings.SelectMany(setting => new[] { "--set", setting })]
        );
        await using var client = new EosClient(
            ClusterLink.To(nodes.Addresses, nodes[0].Keytab),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", "chaos"),
            TimeSpan.FromMinutes(1)
        );
        using var disks = new DiskNemesis(client, hardDisks, new Random(seed - 1));
        await disks.MountAsync(nodes);
        foreach (var line in Configuration)
            Assert.Equal(0, (await nodes.CliAsync(line.Split(' '))).Code);
        return await new ServiceChaos(nodes, client, disks, new Random(seed)).RunAsync(time);
    }

    private static async Task DelayAsync(int seconds)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(seconds));
        await timer.WaitForNextTickAsync();
    }

    private async Task<int> RunAsync(TimeSpan time)
    {
        await WaitUntilHealthyAsync();
        var users = Array.ConvertAll(Layouts, layout => new ChaosUser(
            client,
            $"/eos/dev/{layout}",
            new Random(chance.Next()),
            NoteFailure
        ));
        var writers = await CreateSteadyWritersAsync();
        using var end = new CancellationTokenSource();
        Task[] working =
        [
            .. users.Select(user => user.WorkAsync(end.Token)),
            .. writers.Select(writer => writer.WorkAsync(end.Token)),
        ];
        try
        {
            using var timeUp = new CancellationTokenSource(time);
            await RepairAndDrainBesideAsync(writers);
            while (!timeUp.IsCancellationRequested)
                await HarmAsync();

            // The writers stop only now, so that no repair owes its end to their pause.
            await end.CancelAsync();
            await Task.WhenAll(working);
            await VerifyAsync(writers);
            await SettlesAsync(users);
        }
        catch (TimeoutException unhealed)
        {
            await end.CancelAsync();
            await Task.WhenAll(working);
            Console.WriteLine($"FAULT: {unhealed.Message}");
            foreach (var line in (string[])["health files", "service status repair", "service status fsck", "fs ls"])
                Console.Write((await nodes.CliAsync(line.Split(' '))).Output);
            return 1;
        }

        return await ReportAsync(users, writers);
    }

    private async Task<int> ReportAsync(ChaosUser[] users, SteadyWriter[] writers)
    {
        Console.Write((await nodes.CliAsync("service", "ls")).Output);
        foreach (var writer in writers)
            Console.WriteLine(
                $"{writer.Path}: {writer.Acknowledged} writes, longest stall {writer.LongestStall.TotalSeconds:0.0} s"
            );
        Console.WriteLine($"harm done: {string.Join(", ", _harms.Select(harm => $"{harm.Value} x {harm.Key}"))}");
        foreach (var (failure, count) in _failures.OrderBy(failure => failure.Key, StringComparer.Ordinal))
            Console.WriteLine($"{count, 5} x {failure}");
        Console.WriteLine(
            $"{users.Sum(user => user.Acknowledged)} changes acknowledged, {_failures.Values.Sum()} failed; "
                + $"all {users.Sum(user => user.Files.Count)} files are right and whole, and ns check is clean"
        );
        if (!_failures.Keys.Any(failure => failure.StartsWith(NoFault, StringComparison.Ordinal)))
            return 0;

        Console.WriteLine("FAULT: changes have failed while all was well");
        return 1;
    }

    private async Task<SteadyWriter[]> CreateSteadyWritersAsync()
    {
        SteadyWriter[] writers =
        [
            .. Layouts.Select(layout => WriterOf($"/eos/dev/{layout}/appended", appendShare: 1)),
            .. Layouts.Select(layout => WriterOf($"/eos/dev/{layout}/overwritten", appendShare: 0)),
        ];
        foreach (var writer in writers)
            await writer.CreateAsync(SteadyFileSize);
        return writers;

        SteadyWriter WriterOf(string path, double appendShare) =>
            new(client, path, appendShare, new Random(chance.Next()), NoteFailure);
    }

    /// <summary>Has each writer's file drained and repaired once, which random faults would leave to chance.</summary>
    private async Task RepairAndDrainBesideAsync(SteadyWriter[] writers)
    {
        foreach (var fs in await ChooseDisksOfAsync(writers))
            await DrainAsync(fs);
        foreach (var fs in await ChooseDisksOfAsync(writers))
            await InjectAsync("disk emptied", () => disks.EmptyAsync(fs));
    }

    /// <summary>Returns a few disks that together have a copy of each writer's file.</summary>
    private static async Task<List<FsId>> ChooseDisksOfAsync(SteadyWriter[] writers)
    {
        var files = (await Task.WhenAll(writers.Select(writer => writer.ReadLocationsAsync()))).ToList();
        List<FsId> chosen = [];
        while (files.Count > 0)
        {
            chosen.Add(files.SelectMany(locations => locations).CountBy(fs => fs).MaxBy(disk => disk.Value).Key);
            files.RemoveAll(locations => locations.Contains(chosen[^1]));
        }
        return chosen;
    }

    /// <summary>A drain is not a fault, so no change may fail during it.</summary>
    private async Task DrainAsync(FsId fs)
    {
        Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss} drain of filesystem {fs}");
        Assert.Equal(0, (await nodes.CliAsync("fs", "config", $"{fs}", "configstatus=drain")).Code);
        await Eventually.Is(
            () => nodes.CliAsync("fs", "ls", "-m", $"{fs}"),
            listing => listing.Output.Contains("configstatus=empty", StringComparison.Ordinal),
            $"filesystem {fs} is drained",
            DrainTimeout
        );
        Assert.Equal(0, (await nodes.CliAsync("fs", "config", $"{fs}", "configstatus=rw")).Code);
        await WaitUntilHealthyAsync();
    }

    private async Task VerifyAsync(SteadyWriter[] writers)
    {
        foreach (var writer in writers)
            await Eventually.Is(
                async () =>
                    await writer.HasAllWritesAsync() && (await nodes.CliAsync("file", "check", writer.Path)).Code == 0,
                isWhole => isWhole,
                $"{writer.Path} has every acknowledged write and all its copies"
            );
    }

    private void NoteFailure(string what, EosException failure)
    {
        Console.WriteLine($"  {what} has failed: {failure.Why}: {failure.Message}");
        var reason = Regex.Replace(failure.Message, @"/eos/\S+ ?|\b[0-9][0-9a-f]*\b", "_");
        _failures.AddOrUpdate($"{_harm}: {what}: {failure.Why}: {reason}", 1, (_, count) => count + 1);
    }

    /// <summary>Injects one fault at a time, because two together may destroy a file beyond repair.</summary>
    private async Task HarmAsync()
    {
        await DelayAsync(chance.Next(2, 6));
        (string Name, Func<Task> Run)[] harms =
        [
            ("node killed", () => KillAsync(chance.Next(Gateways))),
            ("disk node killed", () => KillAsync(ChooseDiskNode())),
            ("disk node stopped", () => StopAsync(ChooseDiskNode())),
            ("disk node cut off", () => CutAsync(ChooseDiskNode(), Enumerable.Range(0, nodes.All.Count))),
            ("disk node cut from an uplink", () => CutFromGatewayAsync(ChooseDiskNode(), isLinked: true)),
            ("disk node cut from a third gateway", () => CutFromGatewayAsync(ChooseDiskNode(), isLinked: false)),
            ("master killed", async () => await KillAsync(await FindMasterAsync())),
            ("disk emptied", () => disks.EmptyAsync(disks.ChooseDisk())),
            ("copies cut", disks.CutAsync),
            ("bits flipped", disks.FlipAsync),
            ("bits flipped in packs", disks.FlipItemsAsync),
            ("disk filled", () => disks.FillAsync(() => DelayAsync(10))),
            ("disk slow", () => disks.SlowDownAsync(HoldFaultAsync)),
            ("disk hanging", () => disks.BreakAsync(DiskCondition.Hanging, HoldFaultAsync)),
            ("disk failing", () => disks.BreakAsync(DiskCondition.Failing, HoldFaultAsync)),
            .. SilentFault.Available.Select(fault => (fault.Name, (Func<Task>)(() => SilenceAsync(fault)))),
        ];
        if (_round.Count == 0)
            _round.AddRange(Enumerable.Range(0, harms.Length).OrderBy(_ => chance.Next()));
        var (name, run) = harms[_round[0]];
        _round.RemoveAt(0);
        await InjectAsync(name, run);
    }

    private async Task InjectAsync(string name, Func<Task> run)
    {
        Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {name}");
        _harm = name;
        _harms[name] = _harms.GetValueOrDefault(name) + 1;
        await run();
        var maySuspectDisk = name is "disk slow" or "disk hanging" or "disk failing";
        await WaitUntilHealthyAsync(maySuspectDisk ? SuspectDiskRecovery : null);
        await DelayAsync(2); // Let operations that began during the fault finish.
        _harm = NoFault;
    }

    private Task WaitUntilHealthyAsync(TimeSpan? within = null) =>
        Eventually.Is(
            () => nodes.CliAsync("health"),
            said => said.Output.StartsWith("health: OK\n", StringComparison.Ordinal),
            "the instance is healthy",
            within
        );

    private Task<int> FindMasterAsync() =>
        Eventually.Is(
            async () => nodes.Addresses.ToList().IndexOf((await client.StatisticsAsync()).Leadership.Master),
            node => node >= 0,
            "there is a master"
        );

    private int ChooseDiskNode() => Gateways + chance.Next(DiskNodes);

    private async Task KillAsync(int node)
    {
        await nodes[node].KillAsync();
        await HoldFaultAsync($"kill -9 {nodes[node].Name}");
        await nodes.StartAsync(node);
    }

    private Task SilenceAsync(SilentFault fault)
    {
        var node = chance.Next(nodes.All.Count);
        return fault.InjectAsync(nodes, node, () => HoldFaultAsync($"{fault.Name} of {nodes[node].Name}"));
    }

    private async Task StopAsync(int node)
    {
        await nodes[node].PauseAsync();
        await HoldFaultAsync($"SIGSTOP {nodes[node].Name}");
        await nodes[node].ContinueAsync();
    }

    private async Task CutFromGatewayAsync(int node, bool isLinked) =>
        await CutAsync(node, [await nodes.FindGatewayAsync(node, isLinked)]);

    /// <summary>Cuts a node's cluster links to the given nodes. Its data port stays reachable.</summary>
    private async Task CutAsync(int node, IEnumerable<int> from)
    {
        var others = from.Where(other => other != node).ToList();
        foreach (var other in others)
        {
            nodes.Links![node, other].Cut();
            nodes.Links[other, node].Cut();
        }
        await HoldFaultAsync($"{nodes[node].Name} is cut from {string.Join(", ", others.Select(i => nodes[i].Name))}");
        nodes.Links!.Heal();
    }

    /// <summary>Lets a fault last for a random time that is either below or above the grace time.</summary>
    private Task HoldFaultAsync(string fault)
    {
        var seconds = chance.Next(2) == 0 ? 3 : 25;
        Console.WriteLine($"  {fault} for {seconds} s");
        return DelayAsync(seconds);
    }

    private async Task SettlesAsync(ChaosUser[] users)
    {
        var files = users.SelectMany(user => user.Files).Select(file => new ChaosUser.FileState(file.Key, file.Value));
        foreach (
            var (before, after) in files.Select(file => (file, file)).Concat(users.SelectMany(user => user.InDoubt))
        )
            await Eventually.Is(
                async () => await IsWholeAsync(before) || await IsWholeAsync(after),
                isWhole => isWhole,
                $"{before.Path} has its bytes and all its copies"
            );
        await Eventually.Is(() => nodes.CliAsync("ns", "check"), check => check.Code == 0, "ns check is clean");
        await Eventually.Is(
            () => nodes.CliAsync("fsck", "report", "-i"),
            report => report.Output == "",
            "fsck is clean"
        );
    }

    private async Task<bool> IsWholeAsync(ChaosUser.FileState file)
    {
        var read = new MemoryStream();
        try
        {
            await client.GetAsync(file.Path, read);
        }
        catch (EosException gone) when (gone.Why == Errno.NoEntry)
        {
            return file.Bytes is null;
        }

        return file.Bytes is not null
            && read.ToArray().SequenceEqual(file.Bytes)
            && (await nodes.CliAsync("file", "check", file.Path)).Code == 0;
    }
}
