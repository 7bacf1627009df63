using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>Runs the cases on simulated hard disks of docs/reference/benchmarks.md.</summary>
internal sealed class HardDisksBench : IBenchmark
{
    public string Name => "hard-disks";

    public string Purpose => "floods, rebuilds and a hanging disk, on twelve simulated disks: [rounds, 5] [row …]";

    public async Task Run(string[] args)
    {
        var hasRounds = args is [[>= '0' and <= '9', ..], ..];
        var rounds = hasRounds ? Testbed.ParseRounds(args[0]) : Report.Rounds;
        var selected = hasRounds ? args[1..] : args;

        ExternalCommand.Require("cc", "Debian packages gcc and libc6-dev");
        using var disks = await SimulatedHardDisks.CreateAsync();
        await using var site = new HardDiskSite(disks);
        var rows = ListRows(new ClientRows(site, rounds), new RebuildRows(site, rounds));
        if (selected.Except(rows.Keys).FirstOrDefault() is { } unknown)
            throw new EosException(Errno.Invalid, $"no row is named '{unknown}'; use {string.Join(", ", rows.Keys)}");

        await site.StartAsync();
        Report.TableHeader("Case", "Result", "Aim");
        foreach (var (_, run) in rows.Where(row => selected is [] || selected.Contains(row.Key)))
        {
            site.Set(HardDiskSite.Speed);
            await run();
        }
    }

    /// <summary>The hanging disk comes last, because it stays suspect for a while.</summary>
    private static OrderedDictionary<string, Func<Task>> ListRows(ClientRows clients, RebuildRows rebuilds) =>
        new()
        {
            ["readers"] = clients.ReadersAsync,
            ["read-flood"] = clients.ReadFloodAsync,
            ["rebuild"] = rebuilds.IdleAsync,
            ["rebuild-loaded"] = rebuilds.LoadedAsync,
            ["rebuild-scaling"] = rebuilds.ScalingAsync,
            ["scan"] = clients.ScanAsync,
            ["create-flood"] = clients.CreateFloodAsync,
            ["hang"] = clients.HangAsync,
        };
}
