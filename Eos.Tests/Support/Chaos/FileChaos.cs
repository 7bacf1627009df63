using Eos.Tests.Support.Deaths;

namespace Eos.Tests.Support.Chaos;

/// <summary><c>./eos chaos --files</c>: XRootD clients write while nodes are killed, paused and silenced.</summary>
internal static class FileChaos
{
    public static async Task<int> RunAsync(TimeSpan time, int seed)
    {
        Console.WriteLine($"seed {seed}");
        await using var nodes = await EosNodes.StartedAsync(3, "--set", "eos.fst.filesystems=2");
        await nodes.CliAsync("mkdir", "/eos/dev/ec");
        await nodes.CliAsync("attr", "set", "default=raid6", "/eos/dev/ec");
        await nodes.CliAsync("attr", "set", "default=replica", "/eos/dev");
        var script = Path.Combine(AppContext.BaseDirectory, "Support", "Chaos", "file-writers.py");
        string[] args =
        [
            script,
            $"{seed}",
            $"root://{nodes[0].Status.Values["root"]}",
            .. nodes.All.Select(n => n.Data),
        ];
        using var writers = Child.Start("/usr/bin/python3", args, []);
        var said = writers.StandardOutput.ReadToEndAsync();
        var complained = writers.StandardError.ReadToEndAsync();

        var chance = new Random(seed);
        for (var end = DateTime.UtcNow + time; DateTime.UtcNow < end; )
        {
            await DelayAsync(TimeSpan.FromSeconds(chance.Next(5, 15)));
            await HarmAsync(nodes, chance);
        }
        writers.StandardInput.Close();
        await writers.WaitForExitAsync();
        Console.Write(await said + await complained);
        if (writers.ExitCode != 0)
            Console.WriteLine(string.Join('\n', nodes.All.Select(node => $"{node.Name}:\n{node.Log}")));
        return writers.ExitCode;
    }

    /// <summary>Waits for a fixed time, because the duration of a fault is part of the test plan.</summary>
    private static async Task DelayAsync(TimeSpan time)
    {
        using var timer = new PeriodicTimer(time);
        await timer.WaitForNextTickAsync();
    }

    /// <summary>Harms any node but the first, which serves the clients' namespace requests.</summary>
    private static async Task HarmAsync(EosNodes nodes, Random chance)
    {
        var node = chance.Next(1, 3);
        var pause = TimeSpan.FromSeconds(chance.Next(1, 6));
        if (SilentFault.ChooseSometimes(chance) is { } silent)
        {
            Console.WriteLine($"{silent.Name} of {nodes[node].Name} for {pause.TotalSeconds} s");
            await silent.InjectAsync(nodes, node, () => DelayAsync(pause));
            return;
        }

        var kills = chance.Next(4) > 0;
        Console.WriteLine($"{(kills ? "kill -9" : "SIGSTOP")} {nodes[node].Name} for {pause.TotalSeconds} s");
        await (kills ? nodes[node].KillAsync() : nodes[node].PauseAsync());
        await DelayAsync(pause);
        await (kills ? nodes.StartAsync(node) : nodes[node].ContinueAsync());
    }
}
