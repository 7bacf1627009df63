using System.Text.RegularExpressions;

namespace Eos.Tests.Support;

/// <summary>Simulates the three hosts of the manual and runs the manual's commands on them.</summary>
internal sealed partial class Site : IAsyncDisposable
{
    private readonly Dictionary<string, Machine> _machines = ((string[])["host1", "host2", "host3"]).ToDictionary(
        name => name,
        name => new Machine(name)
    );

    /// <summary>The values of uppercase placeholders. TOKEN and BACKUP hold the last values printed.</summary>
    public Dictionary<string, string> Placeholders { get; } = [];

    public Machine this[string name] => _machines[name];

    public IReadOnlyList<Machine> Machines => [.. _machines.Values];

    public void AddMachine(string name) => _machines.Add(name, new Machine(name));

    public async Task RemoveMachineAsync(string name)
    {
        await _machines[name].DisposeAsync();
        _machines.Remove(name);
    }

    /// <summary>Runs a section of the manual, each command on the hosts in its comment, or on host1.</summary>
    /// <param name="adapt">Rewrites the example values in each line, and the name host1.</param>
    /// <returns>The combined output.</returns>
    public async Task<string> FollowAsync(string page, string heading, Func<string, string>? adapt = null)
    {
        adapt ??= text => text;
        var lines = Guide.Section(page, heading);
        var printed = "";
        foreach (var parts in lines.Select(line => adapt(line).Split('#', 2)))
        {
            var comment = parts.ElementAtOrDefault(1) ?? "";
            var meant = _machines.Values.Where(m => comment.Contains("on each") || comment.Contains($"on {m.Name}"));
            foreach (var machine in meant.DefaultIfEmpty(this[adapt("host1")]))
                printed += await TypeAsync(machine, parts[0]);
        }
        return printed;
    }

    /// <summary>Runs an <c>eos</c> command on host1, asserts that it succeeds, and returns its output.</summary>
    public Task<string> EosAsync(string args) => TypeAsync(this["host1"], $"eos {args}");

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines.Values)
            await machine.DisposeAsync();
    }

    private async Task<string> TypeAsync(Machine machine, string line)
    {
        var args = Sudo().Replace(line.Trim(), "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        switch (args)
        {
            case ["eos", "fs", "add", var node, var path]:
                return await RunAsync(machine, ["fs", "add", node, this[node].Of(path)]);
            case ["eos", "fs", "replace", var id, var path]:
                return await RunAsync(
                    machine,
                    ["fs", "replace", Placeholders.GetValueOrDefault(id, id), machine.Of(path)]
                );
            case ["eos", .. var rest]:
                return await RunAsync(machine, [.. rest.Select(arg => Placeholders.GetValueOrDefault(arg, arg))]);
            case ["systemctl", var verb, .., "eos"]:
                if (verb is "stop" or "disable" or "restart")
                    await machine.StopAsync();
                if (verb is "start" or "enable" or "restart")
                    await machine.StartAsync();
                return "";
            case ["install", "-d", "-o", "eos", var path]:
                Directory.CreateDirectory(machine.Of(path));
                return "";
            default:
                Assert.True(args is ["apt", "install", _], $"what does this do: {line}");
                return "";
        }
    }

    private async Task<string> RunAsync(Machine machine, string[] args)
    {
        var (code, output, error) = await machine.EosAsync(args);
        Assert.True(
            code == 0,
            $"eos {string.Join(' ', args)} on {machine.Name}: {code}\n{output}{error}\n{machine.Log}"
        );
        if (Token().Match(output) is { Success: true } token)
            Placeholders["TOKEN"] = token.Value;
        if (Backup().Match(output) is { Success: true } backup)
            Placeholders["BACKUP"] = backup.Value;
        return output;
    }

    [GeneratedRegex("^sudo (-u eos )?")]
    private static partial Regex Sudo();

    [GeneratedRegex(@"eosjoin:\S+")]
    private static partial Regex Token();

    [GeneratedRegex(@"(?<=^success: )\S+/host\d-\S+Z")]
    private static partial Regex Backup();
}
