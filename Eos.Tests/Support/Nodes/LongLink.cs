namespace Eos.Tests.Support;

/// <summary>
/// Two sites in Linux namespaces, set up by <c>long-link.sh</c>, whose functions start nodes and set the latency.
/// </summary>
public sealed class LongLink : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private readonly TemporaryFolder _folder = new();
    private NodeProcess? _shell;
    private int _scripts;

    /// <summary>The options of the first day's first node after its host and disk, which <c>start</c> sets.</summary>
    public static string FirstDayOptions =>
        string.Join(' ', Guide.FirstNodeArguments.SkipWhile(arg => arg != "--disk").Skip(2));

    /// <summary>Runs the commands of a section of the manual, each on the host that its comment names.</summary>
    public Task<string> FollowAsync(string page, string heading) => RunOnAsync("host1", Guide.Section(page, heading));

    /// <summary>Runs the first day's commands on an instance whose nodes have started.</summary>
    public Task FinishFirstDayAsync(string host, string instance) =>
        RunOnAsync(host, Guide.FirstDayCommands.Select(line => line.Replace("/eos/dev", $"/eos/{instance}")));

    /// <summary>Starts the instances a and b with one node each, and extracts their certificate authorities.</summary>
    public Task StartTwoInstancesAsync(string options = "") =>
        RunAsync(
            $"""
            for site in a b; do
                start site-$site --set eos.instance=$site {FirstDayOptions} {options}
                openssl x509 -in site-$site/authority.pem -out $site.pem
            done
            """
        );

    /// <summary>Provides what the mirror guide requires: a first-day instance, and one without its users.</summary>
    public async Task StartMirrorGuideAsync()
    {
        await StartTwoInstancesAsync();
        await FinishFirstDayAsync("site-a", "a");
        await RunOnAsync("site-b", Guide.FirstDayCommands.TakeWhile(line => !line.Contains("eos user add")));
    }

    /// <summary>
    /// Runs bash commands, all of which must succeed. Functions persist if written to the file <c>functions</c>.
    /// </summary>
    public async Task<string> RunAsync(string lines)
    {
        if (_shell is null)
        {
            var repository = Path.GetDirectoryName(RepositoryFile.Path("eos"))!;
            _shell = NodeProcess.Start(
                "the sites",
                "unshare",
                [
                    "-nmpf",
                    "--kill-child",
                    "--mount-proc",
                    "bash",
                    RepositoryFile.Path("Eos.Tests/Support/Site/long-link.sh"),
                    _folder.Path,
                    Child.PathOf(""),
                    repository,
                ]
            );
            await _shell.WaitForLine(line => line == "ready", Limit, "the link");
        }

        var script = $"script{++_scripts}";
        await File.WriteAllTextAsync(_folder.Of(script), $"[ ! -e functions ] || source functions\n{lines}\n");
        var done = await _shell.Ask(script, "done", Limit);
        var output = await File.ReadAllTextAsync(_folder.Of($"{script}.out"));
        var logs = Directory
            .GetFiles(_folder.Path, "*.log")
            .SelectMany(log => File.ReadLines(log).Where(line => !line.StartsWith("[INFO]")).TakeLast(10));
        var errors = await File.ReadAllTextAsync(_folder.Of($"{script}.err"));
        if (done != "done 0")
            Assert.Fail($"{done}: {errors}\n{output}\n{string.Join('\n', logs)}");
        return output;
    }

    public async ValueTask DisposeAsync()
    {
        if (_shell is not null)
            await _shell.DisposeAsync();
        _folder.Dispose();
    }

    private Task<string> RunOnAsync(string defaultHost, IEnumerable<string> lines)
    {
        var commands =
            from line in lines
            let host = line.Split("# on ").ElementAtOrDefault(1) ?? defaultHost
            select $"on {host} {line.Replace("sudo ", "")}";
        return RunAsync(string.Join('\n', commands));
    }
}
