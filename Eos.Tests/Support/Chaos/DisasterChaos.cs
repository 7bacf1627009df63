using System.Text.RegularExpressions;
using Xunit.Sdk;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// <c>./eos chaos --disaster</c>: in each round, one of three installed nodes loses a stored file or folder, or the
/// metadata is rolled back to a backup. The test then follows the runbook. No read may return wrong data, no file may
/// be lost, and whenever health is OK, every file must be readable with one node stopped.
/// </summary>
internal sealed class DisasterChaos(Site site, Random random)
{
    private readonly DisasterFiles _files = new(new Random(random.Next()));
    private int _restores;

    public static async Task<int> RunAsync(int rounds, int seed)
    {
        Console.WriteLine($"seed {seed}");
        await using var site = new Site();
        var chaos = new DisasterChaos(site, new Random(seed));
        try
        {
            await chaos.InstallAsync();
            for (var round = 1; round <= rounds; round++)
                await chaos.RunRoundAsync(round);
        }
        catch (Exception error) when (error is XunitException or TimeoutException)
        {
            foreach (var machine in site.Machines)
                Console.WriteLine($"-- {machine.Name}\n{machine.Log}");
            Console.WriteLine($"FAULT: {error.Message}");
            return 1;
        }

        Console.WriteLine($"{rounds} rounds: no wrong bytes, no lost file, and health was OK only when that was true");
        return 0;
    }

    private async Task InstallAsync()
    {
        await site.FollowAsync(Guide.FirstDay, "Set up the instance");
        foreach (var machine in site.Machines)
            await AddSecondDiskAsync(machine);
        await using var line = site["host1"].CommandLine();
        foreach (var directory in DisasterFiles.Directories)
        {
            await RunAsync(line, $"mkdir {directory}");
            await RunAsync(line, $"attr set default={Path.GetFileName(directory)} {directory}");
        }
        await WaitUntilHealthyAsync(line);
        await _files.ChangeAsync(line);
    }

    private async Task AddSecondDiskAsync(Machine machine)
    {
        Directory.CreateDirectory(machine.Of("/data2/eos"));
        await site.EosAsync($"fs add {machine.Name} /data2/eos");
    }

    private async Task RunRoundAsync(int round)
    {
        Console.Write($"{DateTime.UtcNow:HH:mm:ss} round {round}: ");
        var first = random.Next(3);
        var (victim, other) = (site.Machines[first], site.Machines[(first + random.Next(1, 3)) % 3]);
        if (random.Next(5) == 0)
            await RestoreAsync(isMetadataLost: random.Next(2) == 0);
        else
            await DamageAsync(victim, other);
        await ProveRedundancyAsync(victim, other);
    }

    private async Task DamageAsync(Machine victim, Machine console)
    {
        await victim.StopAsync();
        using var damage = new StoredDamage(victim, new Random(random.Next()));
        Console.WriteLine(damage.Description);
        await damage.SaveAsync();
        await victim.StartAsync();

        await using var line = console.CommandLine();
        await WaitUntilHealthyAsync(line);
        await _files.ChangeAsync(line);
        await (random.Next(2) == 0 ? victim.StopAsync() : victim.KillAsync());
        await damage.ApplyAsync();

        if (!Directory.Exists(victim.Of("/var/lib/eos")))
            await ReplaceNodeAsync(victim, console, line);
        else if (!await TryStartAsync(victim))
            await RecoverNodeAsync(victim, console, line);
        await using (var damaged = victim.CommandLine())
            await _files.ReadAllAsync(damaged);
        await RepairAsync(victim, console, line);
    }

    private static async Task<bool> TryStartAsync(Machine machine)
    {
        try
        {
            await machine.StartAsync();
            return true;
        }
        catch (XunitException)
        {
            Console.WriteLine($"  {machine.Name} does not start: {ErrorLine(machine.Log)}");
            await machine.KillAsync();
            return false;
        }
    }

    /// <summary>Restores the node's metadata from the others, or replaces the node if that fails.</summary>
    private async Task RecoverNodeAsync(Machine victim, Machine console, CommandLineInProcess line)
    {
        try
        {
            Console.WriteLine("  it rejoins");
            await site.FollowAsync(Guide.Runbook, "One node has lost its metadata", Rename(victim, console));
        }
        catch (XunitException error)
        {
            Console.WriteLine($"  it is replaced: {ErrorLine(error.Message)}");
            await ReplaceNodeAsync(victim, console, line);
        }
    }

    private async Task ReplaceNodeAsync(Machine victim, Machine console, CommandLineInProcess line)
    {
        await victim.LoseAsync();
        await Eventually.Is(() => RunAsync(line, "health"), health => health.Contains("offline"), "it is offline");
        await site.FollowAsync(Guide.Runbook, "A node is lost", Rename(victim, console));
        await AddSecondDiskAsync(victim);
    }

    /// <summary>Maps the runbook's host3 (failed) and host1 (administrator) to this round's hosts.</summary>
    private static Func<string, string> Rename(Machine victim, Machine console) =>
        text => Regex.Replace(text, "host[13]", name => name.Value == "host3" ? victim.Name : console.Name);

    /// <summary>Verifies every copy, as the scanners would, and follows health advice until it is OK.</summary>
    private async Task RepairAsync(Machine victim, Machine console, CommandLineInProcess line)
    {
        for (var step = 0; step < 4; step++)
        {
            foreach (var path in _files.Contents.Keys)
                await line.RunAsync(["file", "verify", path, "-checksum"]);
            var health = await ReadSettledHealthAsync(line);
            if (IsOk(health))
                return;
            Console.WriteLine($"  {health.TrimEnd().Replace("\n", "\n  ")}");
            if (BrokenFilesystem(health) is { } id)
                await ReplaceDiskAsync(id, console, line);
            else if (health.Contains("metadata", StringComparison.Ordinal))
                await RecoverNodeAsync(victim, console, line);
            else if (Regex.Match(health, @"filesystems? ([\d, ]+) (is|are) not drained") is { Success: true } failed)
                foreach (var fs in failed.Groups[1].Value.Split(", "))
                    await RunAsync(line, $"fs retire {fs}");
            else
                break;
        }
        await WaitUntilHealthyAsync(line);
    }

    /// <summary>Waits up to a minute for health to be OK or show a broken disk, and returns the report.</summary>
    private static async Task<string> ReadSettledHealthAsync(CommandLineInProcess line)
    {
        async Task<string> ReadAsync() => (await line.RunAsync(["health"])).Output;

        try
        {
            return await Eventually.Is(ReadAsync, text => IsOk(text) || BrokenFilesystem(text) is not null, "health");
        }
        catch (TimeoutException)
        {
            return await ReadAsync();
        }
    }

    private async Task ReplaceDiskAsync(string id, Machine console, CommandLineInProcess line)
    {
        var listed = (await RunAsync(line, "fs ls -m")).Split('\n').Single(fs => fs.Contains($" id={id} "));
        var path = Regex.Match(listed, @"\bpath=(\S+)").Groups[1].Value;
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
        Directory.CreateDirectory(path);
        await site.FollowAsync(Guide.Runbook, "A disk is dead", text =>
            text.Replace("replace 3", $"replace {id}").Replace("host1", console.Name)
        );
        await Eventually.Is(() => RunAsync(line, "health"), text => BrokenFilesystem(text) != id, "the disk serves");
    }

    /// <param name="isMetadataLost">Whether all nodes lose their metadata, so the on-disk backup is used.</param>
    private async Task RestoreAsync(bool isMetadataLost)
    {
        Console.WriteLine(isMetadataLost ? "all metadata are lost" : "an old backup is restored");
        var atBackup = _files.Contents.ToDictionary();
        if (isMetadataLost)
            await site.EosAsync("backup --node host1");
        else
            await site.FollowAsync(Guide.Backup, "Make a backup now");
        await using (var line = site["host1"].CommandLine())
            await _files.ChangeAsync(line);
        if (isMetadataLost)
            await LoseAllMetadataAsync();

        var cluster = $"restored-{++_restores}";
        await site.FollowAsync(Guide.Runbook, "The metadata must be restored", text => text.Replace("dev-2", cluster));
        await using var restored = site["host1"].CommandLine();
        await _files.AcceptRestoreAsync(restored, atBackup);
    }

    private async Task LoseAllMetadataAsync()
    {
        foreach (var machine in site.Machines)
        {
            await machine.KillAsync();
            Directory.Delete(machine.Of("/var/lib/eos/qdb"), recursive: true);
        }
        Assert.False(await TryStartAsync(site["host1"]), "host1 has started without its metadata");
    }

    /// <summary>Checks that health OK means the repaired node and one other have all metadata and files.</summary>
    private async Task ProveRedundancyAsync(Machine repaired, Machine stopped)
    {
        await using var line = repaired.CommandLine();
        await WaitUntilHealthyAsync(line);
        await stopped.StopAsync();
        Assert.Empty(await _files.ReadAllAsync(line));
        await Eventually.Is(() => RunAsync(line, "health"), text => !IsOk(text), "health notices the stopped node");
        await stopped.StartAsync();
        await WaitUntilHealthyAsync(line);
    }

    private static Task WaitUntilHealthyAsync(CommandLineInProcess line) =>
        Eventually.Is(async () => (await line.RunAsync(["health"])).Output, IsOk, "health is OK");

    private static string ErrorLine(string log) =>
        log.Split('\n').LastOrDefault(line => line.Contains("error", StringComparison.OrdinalIgnoreCase))
        ?? "no error is logged";

    private static bool IsOk(string health) => health.StartsWith("health: OK", StringComparison.Ordinal);

    private static string? BrokenFilesystem(string health) =>
        Regex.Match(health, @"filesystems? (\d+)[\d, ]* (is|are) broken") is { Success: true } match
            ? match.Groups[1].Value
            : null;

    private static async Task<string> RunAsync(CommandLineInProcess line, string command) =>
        (await line.RunAsync(command.Split(' '))).MustBe(0, "").Output;
}
