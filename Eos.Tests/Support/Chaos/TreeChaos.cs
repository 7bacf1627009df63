using Eos.Tests.Support.Deaths;
using Eos.Tests.Support.Posix;
using FsCheck;
using FsCheck.Fluent;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Runs random commands on small trees while the nodes are killed in turn. In each round, one node is killed after a
/// third of the commands and restarted after two thirds. Clients continue through the other nodes, including tree walks
/// that the killed node was running. Acknowledged changes must persist, each tree must match its model, and the
/// namespace must be consistent. Where silent faults are available, they replace the kill in every second round.
/// </summary>
internal sealed class TreeChaos(ulong seed, Action<string> tell)
{
    private const int Nodes = 3;
    private const int Trees = 8;
    private const int Commands = 60;
    private const string Top = "/eos/dev/trees";

    /// <summary>Runs the rounds and returns the violations found.</summary>
    public async Task<IReadOnlyList<string>> RunAsync(int rounds)
    {
        await using var nodes = await EosNodes.StartedAsync(Nodes);
        var clients = Enumerable
            .Range(0, Trees)
            .Select(_ => new CommandLineInProcess(nodes.Addresses, nodes[0].Keytab))
            .ToList();
        try
        {
            await Eventually.Is(
                () => clients[0].RunAsync(["mkdir", "-p", Top]),
                made => made.Code == 0,
                "the instance serves"
            );
            var faults = new List<string>();
            for (var round = 0; round < rounds && faults.Count == 0; round++)
                faults.AddRange(await RoundAsync(nodes, clients, round));
            if (faults.Count == 0)
                await clients[0].SettlesWithoutDifferencesAsync();
            return faults;
        }
        finally
        {
            foreach (var client in clients)
                await client.DisposeAsync();
        }
    }

    private async Task<IReadOnlyList<string>> RoundAsync(
        EosNodes nodes,
        IReadOnlyList<CommandLineInProcess> clients,
        int round
    )
    {
        var answered = 0;
        var kill = new TaskCompletionSource();
        var start = new TaskCompletionSource();
        var plans = Gen.ArrayOf(TreeCommand.Any, Commands)
            .Sample(Trees, new Rnd(seed + (ulong)round), Commands)
            .ToList();
        var runs = Task.WhenAll(plans.Select((plan, i) => RunAsync(clients[i], $"{Top}/r{round}t{i}", plan, () =>
                    {
                        var count = Interlocked.Increment(ref answered);
                        if (count >= Trees * Commands / 3)
                            kill.TrySetResult();
                        if (count >= Trees * Commands * 2 / 3)
                            start.TrySetResult();
                    })));
        var walked = new WalkedTrees(clients, $"{Top}/walked{round}");
        await walked.MakeAsync();
        await Task.WhenAny(runs, kill.Task);
        var walks = walked.WalkAsync();
        var harm = await HarmAsync(nodes, round, () => Task.WhenAny(runs, start.Task));
        var told = await runs;
        tell($"round {round + 1}: {harm}; {answered} commands, {told.Sum(t => t.Unknown)} of them without answer");
        return
        [
            .. told.Select(t => t.Fault)
                .OfType<string>()
                .Concat(await walks)
                .Select(fault => $"seed {seed}, round {round + 1}: {fault}"),
        ];
    }

    /// <returns>A description of the fault.</returns>
    private static async Task<string> HarmAsync(EosNodes nodes, int round, Func<Task> hold)
    {
        var victim = round % Nodes;
        if (round % 2 == 1 && SilentFault.Available is [_, ..] faults)
        {
            var fault = faults[round / 2 % faults.Count];
            await fault.InjectAsync(nodes, victim, hold);
            return $"{fault.Name} of {nodes[victim].Name}";
        }

        await nodes[victim].KillAsync();
        await hold();
        await nodes.StartAsync(victim);
        return $"{nodes[victim].Name} killed";
    }

    private static async Task<(string? Fault, int Unknown)> RunAsync(
        CommandLineInProcess client,
        string top,
        TreeCommand[] plan,
        Action answered
    )
    {
        var tree = new PossibleTrees();
        var done = new List<string>();
        foreach (var args in new string[][] { ["mkdir", top], ["chmod", "777", top] })
            if (await client.RunAsync(args) is { Code: not 0 } failed)
                return ($"{string.Join(' ', args)}: {failed}", 0);
        foreach (var command in plan)
        {
            var outcome = await client.RunAsync(command.Arguments(top));
            done.Add($"{command}: {outcome.Code}");
            if (tree.RecordOutcome(command, outcome) is { } wrong)
                return ($"{top}\n{string.Join('\n', done)}\n{wrong}", tree.Unknown);
            answered();
        }
        var found = await client.RunAsync(["find", top]);
        if (found.Code != 0)
            return ($"find {top}: {found}", tree.Unknown);
        var paths = found
            .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Skip(1)
            .Select(line => line.Replace(top, "", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal)
            .ToList();
        return (
            tree.FindMismatch(paths) is { } fault ? $"{top}\n{string.Join('\n', done)}\n{fault}" : null,
            tree.Unknown
        );
    }
}
