using System.Globalization;
using System.Text.RegularExpressions;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// `./eos chaos --services`: users write, change, rename and remove files while nodes are killed and disks lose or
/// damage copies. Nobody gives a command. In the end every acknowledged file is right and has all its copies.
/// </summary>
internal sealed class ServiceChaos(EosNodes nodes, EosClient client, Random chance)
{
    private static readonly string[] Settings =
    [
        "eos.fst.filesystems=3",
        "eos.services.grace=15s",
        "eos.services.interval=2s",
        "eos.services.review-interval=20s",
        "eos.namespace.stripe-interval=5s",
    ];

    public static async Task<int> RunAsync(TimeSpan time, int seed)
    {
        Console.WriteLine($"seed {seed}");
        await using var nodes = await EosNodes.StartedAsync(
            3,
            [.. Settings.SelectMany(setting => new[] { "--set", setting })]
        );
        await using var client = new EosClient(
            ClusterLink.To(nodes.Places, nodes[0].Keytab),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", "chaos"),
            TimeSpan.FromMinutes(1)
        );
        string[] layouts = ["replica", "raid6"];
        foreach (
            var line in layouts
                .SelectMany(layout =>
                    new[]
                    {
                        $"mkdir /eos/dev/{layout}",
                        $"attr set default={layout} /eos/dev/{layout}",
                        $"mkdir /eos/dev/{layout}/sub",
                    }
                )
                .Concat(["fsck config collect-interval-min 0.1", "fsck config collect on"])
        )
            Assert.Equal(0, (await nodes.CliAsync(line.Split(' '))).Code);

        var users = layouts
            .Select((layout, i) => new ChaosUser(client, $"/eos/dev/{layout}", new Random(seed + i + 1)))
            .ToList();
        using var end = new CancellationTokenSource(time);
        var working = users.ConvertAll(user => user.WorkAsync(end.Token));
        var chaos = new ServiceChaos(nodes, client, new Random(seed));
        try
        {
            while (!end.IsCancellationRequested)
                await chaos.HarmAsync();
            await Task.WhenAll(working);
            await chaos.SettlesAsync(users);
        }
        catch (TimeoutException unhealed)
        {
            Console.WriteLine($"FAULT: {unhealed.Message}");
            Console.Write((await nodes.CliAsync("health", "files")).Output);
            Console.Write((await nodes.CliAsync("service", "status", "repair")).Output);
            return 1;
        }

        Console.Write((await nodes.CliAsync("service", "ls")).Output);
        Console.WriteLine(
            $"{users.Sum(user => user.Acknowledged)} changes acknowledged, {users.Sum(user => user.Failed)} failed; "
                + $"all {users.Sum(user => user.Files.Count)} files are right and whole, and ns check is clean"
        );
        return 0;
    }

    private static async Task LetPassAsync(int seconds)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(seconds));
        await timer.WaitForNextTickAsync();
    }

    /// <summary>One fault at a time: two together may destroy a file, whatever the services do.</summary>
    private async Task HarmAsync()
    {
        await LetPassAsync(chance.Next(2, 6));
        var node = chance.Next(3);
        if (chance.Next(2) == 0)
        {
            var seconds = chance.Next(2) == 0 ? 3 : 25;
            Console.WriteLine($"kill -9 {nodes[node].Name} for {seconds} s");
            await nodes[node].KillAsync();
            await LetPassAsync(seconds);
            await nodes.StartAsync(node);
        }
        else
            await DamageAsync(
                Directory.GetDirectories(Path.Combine(nodes[node].Data, "fst"))[chance.Next(3)],
                empties: chance.Next(2) == 0
            );

        await Eventually.Is(
            () => nodes.CliAsync("health"),
            said => said.Output == "health: OK\n",
            "the instance is healthy again"
        );
    }

    private async Task DamageAsync(string mount, bool empties)
    {
        var copies = Directory
            .EnumerateFiles(mount, "*", SearchOption.AllDirectories)
            .Where(path => Regex.IsMatch(Path.GetFileName(path), "^[0-9a-f]{8,}$"))
            .Where(_ => empties || chance.Next(4) == 0)
            .ToList();
        Console.WriteLine($"{(empties ? "remove" : "cut")} {copies.Count} copies in {mount}");
        foreach (var path in copies)
        {
            try
            {
                using var copy = new FileStream(
                    path,
                    FileMode.Truncate,
                    FileAccess.Write,
                    FileShare.ReadWrite,
                    1,
                    empties ? FileOptions.DeleteOnClose : FileOptions.None
                );
            }
            catch (IOException)
            {
                // a user has removed it, or its server has it open
            }
        }

        var fs = new FsId(uint.Parse(Path.GetFileName(mount), CultureInfo.InvariantCulture));
        foreach (var path in copies)
            await Eventually.Is(() => IsMendedAsync(fs, path), mended => mended, $"{path} is made again");
    }

    private async Task<bool> IsMendedAsync(FsId fs, string path)
    {
        try
        {
            var info = (GatewayProtocol.FileInformation)await client.InfoAsync($"fxid:{Path.GetFileName(path)}");
            return !info.File.Content.Locations.Contains(fs) || new FileInfo(path) is { Exists: true, Length: > 0 };
        }
        catch (EosException gone) when (gone.Why == Errno.NoEntry)
        {
            return true;
        }
    }

    private async Task SettlesAsync(IEnumerable<ChaosUser> users)
    {
        foreach (var (path, bytes) in users.SelectMany(user => user.Files))
        {
            await Eventually.Is(
                () => nodes.CliAsync("file", "check", path),
                check => check.Code == 0,
                $"{path} has all its copies"
            );
            await Eventually.Is(
                () => ReadAsync(path),
                read => read.AsSpan().SequenceEqual(bytes),
                $"{path} has its bytes"
            );
        }

        await Eventually.Is(
            () => nodes.CliAsync("ns", "check"),
            check => check.Code == 0,
            "ns check finds no differences"
        );
    }

    private async Task<byte[]> ReadAsync(string path)
    {
        var read = new MemoryStream();
        await client.GetAsync(path, read);
        return read.ToArray();
    }
}
