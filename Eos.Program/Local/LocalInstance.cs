using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Eos.Cli;
using Eos.Host;
using Eos.Host.Authentication;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>
/// Starts and stops an instance whose nodes run on this machine, in the directories <c>node1</c>, <c>node2</c>, …
/// </summary>
/// <param name="server">The command line that starts a node, without its options.</param>
/// <param name="timeout">How long to wait for a node that makes no progress.</param>
/// <param name="notices">Receives progress messages while waiting.</param>
internal sealed class LocalInstance(string data, IReadOnlyList<string> server, TimeSpan timeout, TextWriter notices)
{
    /// <summary>The marker file of a node that was added after the first start.</summary>
    public const string AddedNodeMarker = "qdb.later";

    private const int DefaultRemotingPort = 2552;

    /// <summary>A shell script that lets a node outlive its terminal and this program, and logs its output.</summary>
    private const string DetachScript = "trap '' HUP INT; log=$1; shift; exec \"$@\" >>\"$log\" 2>&1 </dev/null";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50),
        NoticeInterval = TimeSpan.FromSeconds(10),
        StopTimeout = TimeSpan.FromSeconds(20);

    private static readonly (string Argument, string Key, int Default)[] Ports =
    [
        ("http", "eos.http.mgm-port", 8000),
        ("fst", "eos.http.fst-port", 8001),
        ("root", "eos.root.port", 1094),
        ("rootfst", "eos.root.fst-port", 1095),
        ("dav", "eos.dav.port", 8002),
        ("s3", "eos.s3.port", 8003),
        ("redis", "eos.resp.port", 7777),
    ];

    public string Data => data;

    public TimeSpan WaitTimeout => timeout;

    public IReadOnlyList<LocalNode> Nodes => LocalNode.FindAll(data);

    /// <summary>Whether the nodes use free ports instead of the default ports.</summary>
    public bool UsesFreePorts { get; init; }

    /// <summary>Whether the started nodes accept connections from other machines.</summary>
    public bool Listens { get; init; }

    /// <summary>Additional settings for every node, each as `key=value`.</summary>
    public IReadOnlyList<string> ExtraSettings { get; set; } = [];

    /// <summary>The addresses of the nodes that formed the metadata store at the first start.</summary>
    private string[] Founders => TextFile.Read(PathOf("qdb.members"))?.Split('\n') ?? [];

    public LocalNode Node(int number) => new(PathOf($"node{number}"));

    /// <summary>The client options for connecting as root with the first node's key.</summary>
    public GlobalOptions AsRoot =>
        new()
        {
            Endpoints = [Node(1).RemotingAddress],
            KeyFile = Node(1).PathOf("keytab"),
            Timeout = timeout,
            Claim = GlobalOptions.ClaimOf("0", "0", "", Names.Local),
        };

    /// <summary>Starts the first <c>count</c> nodes unless they are running, and waits until all are up.</summary>
    public async Task UpAsync(int count, int? filesystems)
    {
        if (filesystems is not null)
            TextFile.Write(PathOf("filesystems"), $"{filesystems}");
        var nodes = Enumerable.Range(1, count).Select(Node).ToList();
        nodes.ForEach(Create);
        if (Founders.Length == 0)
            TextFile.Write(PathOf("qdb.members"), string.Join('\n', nodes.Select(node => node.RemotingAddress)));
        if (Listens && Nodes.FirstOrDefault(node => node.Pid is not null) is { } running)
            throw new EosException(Errno.Busy, $"{running.Name} is already running: stop the instance first");

        foreach (var node in nodes.Where(node => node.Pid is null))
        {
            if (node != nodes[0] && !File.Exists(node.PathOf("keytab")))
                await ShareKeyAsync(nodes[0], node);
            await StartAsync(node);
        }
        foreach (var node in nodes)
            await WaitAsync(node, nodes);
    }

    /// <summary>Stops all nodes in parallel.</summary>
    public async Task DownAsync()
    {
        var nodes = Nodes;
        var watch = Stopwatch.StartNew();
        foreach (var node in nodes)
            node.RequestStop();
        foreach (var node in nodes)
        {
            while (node.Pid is not null)
            {
                if (watch.Elapsed > StopTimeout)
                    node.KillNow();
                await Task.Delay(PollInterval);
            }
            node.MarkStopped();
        }
    }

    /// <summary>Restores a backup with node 1 as the only member of a new metadata store.</summary>
    public async Task<string> RestoreAsync(string from, string cluster)
    {
        var first = Node(1);
        Create(first);
        var text = await RestoreCommand.RunAsync([
            "--from",
            from,
            "--data",
            first.Folder,
            "--member",
            first.RemotingAddress,
            "--set",
            $"eos.qdb.cluster={cluster}",
        ]);
        RecordRestore(cluster);
        return text;
    }

    /// <summary>Checks whether <c>eos up</c> created this instance with the given first node.</summary>
    public bool HasFirstNode(string folder) => Founders.Length > 0 && Node(1).Folder == folder;

    /// <summary>Makes later starts use the metadata store that was restored on node 1.</summary>
    public void RecordRestore(string cluster)
    {
        foreach (var node in Nodes)
            File.Delete(node.PathOf(AddedNodeMarker));
        TextFile.Write(PathOf("qdb.members"), Node(1).RemotingAddress);
        TextFile.Write(PathOf("qdb.cluster"), cluster);
    }

    private string PathOf(string file) => Path.Combine(data, file);

    /// <summary>Creates a node's directory. The remoting port is fixed, as it is part of the member name.</summary>
    private void Create(LocalNode node)
    {
        var isLater = !Directory.Exists(node.Folder) && Founders.Length > 0;
        Directory.CreateDirectory(node.Folder);
        if (isLater)
            File.WriteAllText(node.PathOf(AddedNodeMarker), "");
        if (TextFile.Read(node.PathOf("remoting.port")) is not null)
            return;
        var port = StatusLine.Read(node.Folder, "node.ports")?.PortOf("remoting")
            ?? FounderPortOf(node)
            ?? ChooseRemotingPort(node);
        TextFile.Write(node.PathOf("remoting.port"), $"{port}");
    }

    /// <summary>Returns a founding node's port, or null if it lost its metadata and can rejoin as a new node.</summary>
    private int? FounderPortOf(LocalNode node)
    {
        if (!Directory.Exists(node.PathOf("qdb")) && Nodes.Any(other => Directory.Exists(other.PathOf("qdb"))))
            return null;
        var place = Founders.Where((_, index) => Node(index + 1).Folder == node.Folder).FirstOrDefault("");
        return int.TryParse(place.Split(':')[^1], out var port) ? port : null;
    }

    private int ChooseRemotingPort(LocalNode node)
    {
        var port = UsesFreePorts || node != Node(1) ? AnyPort() : DefaultRemotingPort;
        while (IsTaken(port) || Nodes.Any(other => other.RemotingAddress == $"127.0.0.1:{port}"))
            port = AnyPort();
        return port;

        static int AnyPort() => Random.Shared.Next(20_000, 30_000);
    }

    private async Task ShareKeyAsync(LocalNode first, LocalNode other)
    {
        // The keytab of an open trial exists before the node has created its certificate authority.
        bool IsSetUp() => File.Exists(first.PathOf("keytab")) && first.Status is not null;
        for (var watch = Stopwatch.StartNew(); !IsSetUp(); await Task.Delay(PollInterval))
            if (watch.Elapsed > timeout || first.Pid is null)
                throw StartFailure(first);
        if (File.Exists(first.PathOf(InstanceAuthority.FileName)))
            File.Copy(
                first.PathOf(InstanceAuthority.FileName),
                other.PathOf(InstanceAuthority.FileName),
                overwrite: true
            );
        File.Copy(first.PathOf("keytab"), other.PathOf("keytab"));
    }

    /// <summary>Starts a node and waits until its process is recognized as the node or has exited.</summary>
    private async Task StartAsync(LocalNode node)
    {
        File.Delete(node.PathOf(StatusLine.FileName));
        var start = new ProcessStartInfo(
            "/bin/sh",
            ["-c", DetachScript, "sh", node.Log, .. server, .. OptionsOf(node)]
        );
        using var process = Process.Start(start)!;
        await File.WriteAllTextAsync(node.PathOf(FolderFiles.ProcessFile), $"{process.Id}\n");
        while (node.Pid is null && !process.HasExited)
            await Task.Delay(PollInterval);
    }

    private IEnumerable<string> OptionsOf(LocalNode node)
    {
        List<string> settings =
        [
            $"{NodeSetup.PortKey}={TextFile.Read(node.PathOf("remoting.port"))}",
            .. Ports.Select(port => $"{port.Key}={PortFor(node, port.Argument, port.Default)}"),
            "eos.http.port-fallback=on",
            "eos.resp.port-fallback=on",
            "eos.gateway.replicas=2", // An instance of format 9 has not stored its number.
            .. ExtraSettings,
        ];
        if (TextFile.Read(PathOf("filesystems")) is { } filesystems)
            settings.Add($"eos.fst.filesystems={filesystems}");
        if (TextFile.Read(PathOf("qdb.cluster")) is { } cluster)
            settings.Add($"{NodeSetup.ClusterKey}={cluster}");
        if (Listens)
            settings.AddRange(["eos.http.bind=0.0.0.0", "eos.resp.bind=0.0.0.0", .. CertificateSettings()]);
        var isMember = Founders.Contains(node.RemotingAddress) || File.Exists(node.PathOf(AddedNodeMarker));
        return
        [
            .. (string[])["--data", node.Folder, "--name", node.Name, "--no-token"],
            .. settings.SelectMany(setting => new[] { "--set", setting }),
            .. MembersFor(node).SelectMany(member => new[] { "--member", member }),
            .. isMember ? [] : (string[])["--roles", "mgm,fst"],
            .. Home.Variable("EOS_HOST_CONFIG") is { } file ? ["--config", file] : Array.Empty<string>(),
        ];
    }

    /// <summary>Lets the certificates cover this machine's name, unless a configuration file may list names.</summary>
    private static string[] CertificateSettings() =>
        Dns.GetHostName() is var name
        && Uri.CheckHostName(name) == UriHostNameType.Dns
        && Home.Variable("EOS_HOST_CONFIG") is null
            ? [$"eos.http.ssl.names={name}", $"eos.http.ssl.permitted-names={name}"]
            : [];

    /// <summary>Returns a node's member list. An added node that listed itself would form its own store.</summary>
    private IEnumerable<string> MembersFor(LocalNode node) =>
        Founders switch
        {
            [var only] when only == node.RemotingAddress => [],
            var founders when founders.Contains(node.RemotingAddress) => founders,
            var founders => founders.Concat(
                Nodes
                    .Where(other => other != node && File.Exists(other.PathOf(AddedNodeMarker)))
                    .Select(other => other.RemotingAddress)
            ),
        };

    /// <summary>
    /// Returns the node's previous port, or the default for the first node; otherwise or if in use, 0 (any).
    /// </summary>
    private int PortFor(LocalNode node, string name, int defaultPort)
    {
        var before = StatusLine.Read(node.Folder, "node.ports");
        var had = before?.PortOf(name);
        if (name == "rootfst" && had == before?.PortOf("fst"))
            had = null; // Older releases used one data port for both protocols.
        had ??= !UsesFreePorts && node == Node(1) ? defaultPort : null;
        return had is { } port && !IsTaken(port) ? port : 0;
    }

    private static bool IsTaken(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Connect(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Waits for a node to come up as long as it changes state or applies log entries.</summary>
    private async Task WaitAsync(LocalNode node, List<LocalNode> started)
    {
        var seen = new HashSet<(string?, string?)>();
        Stopwatch stalled = Stopwatch.StartNew(),
            silent = Stopwatch.StartNew();
        for (var status = node.Status; status?["state"] != "up"; status = node.Status)
        {
            var (state, applied) = (status?["state"], status?["applied"]);
            if (seen.Add((state, applied)))
                stalled.Restart();
            if (node.Pid is null || stalled.Elapsed > timeout)
                throw StartFailure(node);
            // The logs of the exited nodes explain why there is no majority.
            if (
                state == "waiting-for-group"
                && started.FindAll(other => other.Pid is null) is var exited
                && 2 * exited.Count > started.Count
            )
                throw StartFailure(exited[0]);
            if (silent.Elapsed > NoticeInterval)
            {
                notices.WriteLine(
                    $"waiting for {node.Name}: {state ?? "starting"}{(applied is null ? "" : $", {applied} log entries applied")}"
                );
                silent.Restart();
            }
            await Task.Delay(PollInterval);
        }
        File.Copy(node.PathOf(StatusLine.FileName), node.PathOf("node.ports"), overwrite: true);
    }

    private EosException StartFailure(LocalNode node)
    {
        // Print the errors last, because the actor system keeps logging during shutdown.
        var last = File.Exists(node.Log) ? File.ReadLines(node.Log).TakeLast(40) : [];
        foreach (var line in last.OrderBy(line => line.StartsWith("error: ", StringComparison.Ordinal)).TakeLast(15))
            notices.WriteLine(line);
        return new EosException(Errno.NotPermitted, $"{node.Name} did not come up (its log: {node.Log})");
    }
}
