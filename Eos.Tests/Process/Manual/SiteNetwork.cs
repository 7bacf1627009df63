using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Marks a test that needs network namespaces and the given programs.</summary>
public sealed class SiteFactAttribute : FactAttribute
{
    public SiteFactAttribute(params string[] programs) =>
        Skip = SiteNetwork.IsPossible
            ? Child.Missing($"needs the programs {string.Join(", ", programs)}", programs)
            : "needs root, /dev/fuse and network namespaces";
}

/// <summary>The instance from the guide "The first day", on Linux namespaces created by <c>site.sh</c>.</summary>
public sealed partial class SiteNetwork : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ScriptLimit = TimeSpan.FromMinutes(9);

    private readonly TemporaryFolder _folder = new();
    private NodeProcess? _shell;
    private int _scripts;

    public static bool IsPossible { get; } = MountedInstance.CanMount && CanMakeNamespaces();

    /// <summary>The invitation links, by user.</summary>
    public Dictionary<string, string> Links { get; } = [];

    /// <summary>The total number of command lines that the administrator has run on all machines.</summary>
    public int TypedLines { get; private set; }

    /// <summary>Creates the machines and their network, without any node.</summary>
    public async Task StartMachinesAsync()
    {
        if (!IsPossible)
            return;
        var repository = Path.GetDirectoryName(RepositoryFile.Path("eos"))!;
        _shell = NodeProcess.Start(
            "the site",
            "unshare",
            [
                "-nmpf",
                "--kill-child",
                "--mount-proc",
                "bash",
                RepositoryFile.Path("Eos.Tests/Support/Site/site.sh"),
                _folder.Path,
                Child.PathOf(""),
                repository,
            ]
        );
        await _shell.WaitForLine(line => line == "ready", Limit, "the network");
    }

    public async Task InitializeAsync()
    {
        if (!IsPossible)
            return;
        await StartMachinesAsync();
        await SetUpInstanceAsync();
    }

    /// <summary>Follows the guide on the started machines, and waits for all nodes.</summary>
    public async Task SetUpInstanceAsync()
    {
        foreach (Match user in Invitation().Matches(await FollowAsync(Guide.FirstDay, "Set up the instance")))
            Links[user.Groups[1].Value] = user.Groups[2].Value;
        await RunAsync("on host1 openssl x509 -in /var/lib/eos/authority.pem -out /mnt/ca.pem");
        await AwaitNodesAsync();
    }

    /// <summary>Follows the guide without adding accounts. The laptop keeps the authority that it has.</summary>
    public async Task SetUpNodesAsync()
    {
        await TypeAsync(Guide.Section(Guide.FirstDay, "Set up the instance").Where(line => !line.Contains(" add ")));
        await AwaitNodesAsync();
    }

    public async Task DisposeAsync()
    {
        if (_shell is not null)
            await _shell.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>Runs the administrator's commands under a heading, each on the machines named in its comment.</summary>
    public Task<string> FollowAsync(string page, string heading) => TypeAsync(Guide.Section(page, heading));

    private async Task<string> TypeAsync(IEnumerable<string> lines)
    {
        var printed = "";
        foreach (var line in lines)
        foreach (
            var host in line.Contains("# on each")
                ? ["host1", "host2", "host3"]
                : (string[])[line.Split("# on ").ElementAtOrDefault(1) ?? "host1"]
        )
        {
            var token = Token().Matches(printed).LastOrDefault()?.Value ?? "";
            printed += await RunAsync($"on {host} {line.Replace("TOKEN", token)}");
            TypedLines++;
        }
        return printed;
    }

    /// <summary>Runs the commands under a heading on the laptop, as the given user instead of Ann.</summary>
    public Task<string> FollowAsync(string page, string heading, string user) =>
        RunAsync(
            $"""
            as {user} sh -c 'echo "notes of {user}" >notes.txt'
            cat >lines <<'LINES'
            {string.Join('\n', Guide.Section(page, heading)).Replace("/ann", $"/{user}").Replace("LINK", Links[user])}
            LINES
            echo "{user}'s password" | as {user} bash -e /mnt/lines
            """
        );

    /// <summary>Writes the commands under a heading to a file, and runs the script made for its path.</summary>
    public async Task<string> FollowAsync(string page, string heading, Func<string, string> scriptFor)
    {
        await File.WriteAllLinesAsync(_folder.Of("lines"), Guide.Section(page, heading));
        return await RunAsync(scriptFor("/mnt/lines"));
    }

    /// <summary>Runs bash commands on the laptop. All of them must succeed.</summary>
    public Task<string> RunAsync(string lines) => RunAsync(lines, ScriptLimit, _ => { });

    /// <summary>Runs bash commands on the laptop, and passes on the lines that they write to descriptor 3.</summary>
    public async Task<string> RunAsync(string lines, TimeSpan limit, Action<string> progress)
    {
        var script = $"script{++_scripts}";
        await File.WriteAllTextAsync(_folder.Of(script), lines + "\n");
        await _shell!.SendLine($"{script} {(int)limit.TotalSeconds}");
        var done = await NextLineAsync();
        while (!done.StartsWith("done ", StringComparison.Ordinal))
        {
            progress(done);
            done = await NextLineAsync();
        }

        var output = await File.ReadAllTextAsync(_folder.Of($"{script}.out"));
        if (done == "done 0")
            return output;
        var logs = Directory
            .GetDirectories(_folder.Path)
            .Select(host => Path.Combine(host, "log"))
            .Where(File.Exists)
            .SelectMany(log => File.ReadLines(log).Where(line => !line.StartsWith("[INFO]")).TakeLast(10));
        Assert.Fail(
            $"{done}: {await File.ReadAllTextAsync(_folder.Of($"{script}.err"))}\n{output}\n{string.Join('\n', logs)}"
        );
        return "";

        Task<string> NextLineAsync() => _shell.WaitForLine(_ => true, limit + TimeSpan.FromMinutes(1), script);
    }

    private Task<string> AwaitNodesAsync() =>
        RunAsync(
            """
            three() { [ "$(admin fs ls -m | grep -c 'stat.active=online')" = 3 ]; }
            soon three
            for host in host1 host2 host3; do soon web https://$host:8445/minio/health/ready; done
            """
        );

    private static bool CanMakeNamespaces() =>
        Child
            .RunAsync("sh", ["-c", "unshare -nmpf --mount-proc ip link add site type bridge"])
            .GetAwaiter()
            .GetResult()
            .Code == 0;

    [GeneratedRegex(@"^(\w+) (https://\S+)$", RegexOptions.Multiline)]
    private static partial Regex Invitation();

    [GeneratedRegex(@"eosjoin:\S+")]
    private static partial Regex Token();
}
