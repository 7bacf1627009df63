using Eos.Workflows;

namespace Eos.Tests.Support;

/// <summary>A node with workflows and auditing, test workflow programs, and a folder that simulates tape.</summary>
public sealed class WorkflowNode : IAsyncLifetime
{
    private const string Note = """
        #!/bin/sh
        log=$1; shift
        for word; do printf '[%s]' "$word"; done >> "$log"; echo >> "$log"
        """;

    /// <summary>A script that waits for a file and exits with the code in that file.</summary>
    private const string Obey = """
        #!/bin/sh
        echo "$EOS_WFE_ID" >> "$1.runs"
        until [ -s "$1" ] || [ ! -d "${1%/*}" ]; do sleep 0.1; done
        echo '<eos::wfe::path::fxattr:user.seen>base64:eWVz' >&2
        echo obeyed
        exit "$(cat "$1")"
        """;

    /// <summary>A tape script that archives at once, but retrieves only if the file "mounted" exists.</summary>
    private const string Tape = """
        #!/bin/sh
        tape=${0%/*}; . "$tape/environment"
        echo "$1 $2" >> "$tape/calls"
        case $1 in
        closew) eos cp "$2" "$tape/$3" && eos file workflow "$2" default archived "$3" ;;
        prepare | offline) [ ! -e "$tape/mounted" ] || eos cp "$tape/$3" "$2?eos.injection=1" ;;
        delete) rm -f "$tape/$3" ;;
        esac
        """;

    internal EosProcess Node { get; } = new() { HasTestUser = true };

    public string Programs => Node.Scratch("programs");

    public async Task InitializeAsync()
    {
        Directory.CreateDirectory(Programs);
        foreach (var (name, text) in new[] { ("note", Note), ("obey", Obey), ("tape", Tape) })
        {
            await File.WriteAllTextAsync(Path.Combine(Programs, name), text + "\n");
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(Path.Combine(Programs, name), (UnixFileMode)0x1ed);
        }
        await StartAsync();
        await CliAsync("space", "config", "default", "space.wfe=on");
        await CliAsync("space", "config", "default", "space.wfe.interval=1");
        await CliAsync("space", "config", "default", "space.wfe.ntx=4");
    }

    public async Task DisposeAsync() => await Node.DisposeAsync();

    public async Task StartAsync()
    {
        await Node.StartAsync(
            "--set",
            $"eos.workflow.programs={Programs}",
            "--set",
            $"eos.workflow.tape-program={Programs}/tape",
            "--set",
            "eos.audit.mode=default"
        );
        var cli = Child.PathOf("eos-cli.dll");
        await File.WriteAllLinesAsync(
            Path.Combine(Programs, "environment"),
            [
                .. Node.Client.Select(pair => $"export {pair.Item1}='{pair.Item2}'"),
                $"eos() {{ dotnet '{cli}' \"$@\"; }}",
            ]
        );
    }

    public async Task<string> CliAsync(params string[] args)
    {
        var outcome = await Node.CliAsync(args);
        Assert.True(outcome.Code == 0, $"{string.Join(' ', args)}: {outcome}");
        return outcome.Output;
    }

    /// <summary>Creates a world-writable directory with KEY=VALUE attributes under <c>sys.workflow.</c>.</summary>
    public async Task<string> FolderAsync(string name, params string[] actions)
    {
        var folder = $"/eos/dev/{name}";
        await CliAsync("mkdir", folder);
        await CliAsync("chmod", "777", folder);
        foreach (var action in actions)
            await CliAsync("attr", "set", WorkflowNames.Prefix + action, folder);
        return folder;
    }

    /// <summary>Waits until an event for the file is in the given queue, and returns its attributes.</summary>
    public async Task<string> EntryAsync(string queue, string path)
    {
        var id = (await CliAsync("fileinfo", path, "--fxid")).Split(' ')[^1].Trim();
        var entries = await Eventually.Is(
            async () => (await Node.CliAsync("find", "-f", "/eos/dev/proc/workflow")).Output.Split('\n'),
            all => all.Any(IsMeant),
            $"an event of {path} is in queue {queue}"
        );
        return await CliAsync("attr", "ls", entries.First(IsMeant).Replace("path=", "").Trim('"'));

        bool IsMeant(string entry) => entry.Contains($"/{queue}/") && entry.Contains($":{id}:");
    }

    public static string[] LinesOf(string file) => File.Exists(file) ? File.ReadAllLines(file) : [];
}
