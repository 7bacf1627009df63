using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Eos.Cli;
using Eos.Host;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>
/// An instance whose nodes all run on this machine, in `node1`, `node2`, … of one folder: starts and stops them.
/// </summary>
/// <param name="server">The words that start a node, without its options.</param>
/// <param name="timeout">For a node that makes no progress.</param>
/// <param name="notices">Hears what is waited for.</param>
internal sealed class LocalInstance(string data, IReadOnlyList<string> server, TimeSpan timeout, TextWriter notices)
{
    /// <summary>A node that came after the first start has this file.</summary>
    public const string LaterMark = "qdb.later";

    private const int DefaultRemoting = 2552;

    /// <summary>The node outlives its terminal and this program, and writes to its log.</summary>
    private const string Detached = "trap '' HUP INT; log=$1; shift; exec \"$@\" >>\"$log\" 2>&1 </dev/null";

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50),
        NoticeEvery = TimeSpan.FromSeconds(10),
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

    public IReadOnlyList<LocalNode> Nodes => LocalNode.In(data);

    /// <summary>No node asks for the default ports.</summary>
    public bool TakesAnyPorts { get; init; }

    /// <summary>Other machines can reach the nodes that are started.</summary>
    public bool Listens { get; init; }

    /// <summary>Additional settings for every node, each as `key=value`.</summary>
    public IReadOnlyList<string> ExtraSettings { get; set; } = [];

    /// <summary>There while files of the time with one node have no second replica.</summary>
    public string ReplicasMark => Of("replicas.later");

    /// <summary>The nodes of the first start, which have formed the metadata store.</summary>
    private string[] Founders => TextFile.Read(Of("qdb.members"))?.Split('\n') ?? [];

    public LocalNode Node(int number) => new(Of($"node{number}"));

    /// <summary>For a client, by the key of the first node.</summary>
    public GlobalOptions AsRoot =>
        new()
        {
            Endpoints = [Node(1).Place],
            KeyFile = Node(1).Of("keytab"),
            Timeout = timeout,
            Claim = GlobalOptions.ClaimOf("0", "0", "", Names.OfThisMachine),
        };

    /// <summary>Starts those of the first nodes that do not run, and returns when all of them serve.</summary>
    public async Task UpAsync(int count, int? filesystems)
    {
        if (filesystems is not null)
            TextFile.Write(Of("filesystems"), $"{filesystems}");
        if (count > 1 && Nodes.Count == 1)
            File.WriteAllText(ReplicasMark, "");
        var nodes = Enumerable.Range(1, count).Select(Node).ToList();
        nodes.ForEach(Create);
        if (Founders.Length == 0)
            TextFile.Write(Of("qdb.members"), string.Join('\n', nodes.Select(node => node.Place)));
        if (Listens && nodes.Find(node => node.Pid is not null) is { } running)
            throw new EosException(Errno.Busy, $"{running.Name} already runs: stop the instance first");

        foreach (var node in nodes.Where(node => node.Pid is null))
        {
            if (node != nodes[0] && !File.Exists(node.Of("keytab")))
                await ShareKeyAsync(nodes[0], node);
            await StartAsync(node);
        }
        foreach (var node in nodes)
            await WaitAsync(node, nodes);
    }

    /// <summary>Stops all nodes at the same time.</summary>
    public async Task DownAsync()
    {
        var nodes = Nodes;
        var watch = Stopwatch.StartNew();
        foreach (var node in nodes)
            node.AskToStop();
        foreach (var node in nodes)
        {
            while (node.Pid is not null)
            {
                if (watch.Elapsed > StopTimeout)
                    node.KillNow();
                await Task.Delay(Look);
            }
            node.NoteStopped();
        }
    }

    /// <summary>Node 1 becomes the only member of a new metadata store.</summary>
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
            first.Place,
            "--set",
            $"eos.qdb.cluster={cluster}",
        ]);
        RecordRestore(cluster);
        return text;
    }

    /// <summary>Whether `eos up` has started this instance, with that folder as its first node.</summary>
    public bool HasFirstNode(string folder) => Founders.Length > 0 && Node(1).Folder == folder;

    /// <summary>Later starts use the store that was restored on node 1.</summary>
    public void RecordRestore(string cluster)
    {
        foreach (var node in Nodes)
            File.Delete(node.Of(LaterMark));
        TextFile.Write(Of("qdb.members"), Node(1).Place);
        TextFile.Write(Of("qdb.cluster"), cluster);
    }

    private string Of(string file) => Path.Combine(data, file);

    /// <summary>The remoting port is chosen once: it is part of the name of the node's member.</summary>
    private void Create(LocalNode node)
    {
        var isLater = !Directory.Exists(node.Folder) && Founders.Length > 0;
        Directory.CreateDirectory(node.Folder);
        if (isLater)
            File.WriteAllText(node.Of(LaterMark), "");
        if (TextFile.Read(node.Of("remoting.port")) is not null)
            return;
        var port = StatusLine.Read(node.Folder, "node.ports")?.PortOf("remoting")
            ?? FounderPortOf(node)
            ?? ChooseRemotingPort(node);
        TextFile.Write(node.Of("remoting.port"), $"{port}");
    }

    /// <summary>A founder's port, unless it has lost its member and can join the others as a new node.</summary>
    private int? FounderPortOf(LocalNode node)
    {
        if (!Directory.Exists(node.Of("qdb")) && Nodes.Any(other => Directory.Exists(other.Of("qdb"))))
            return null;
        var place = Founders.Where((_, index) => Node(index + 1).Folder == node.Folder).FirstOrDefault("");
        return int.TryParse(place.Split(':')[^1], out var port) ? port : null;
    }

    private int ChooseRemotingPort(LocalNode node)
    {
        var port = TakesAnyPorts || node != Node(1) ? AnyPort() : DefaultRemoting;
        while (IsTaken(port) || Nodes.Any(other => other.Place == $"127.0.0.1:{port}"))
            port = AnyPort();
        return port;

        static int AnyPort() => Random.Shared.Next(20_000, 30_000);
    }

    private async Task ShareKeyAsync(LocalNode first, LocalNode other)
    {
        for (var watch = Stopwatch.StartNew(); !File.Exists(first.Of("keytab")); await Task.Delay(Look))
            if (watch.Elapsed > timeout || first.Pid is null)
                throw NotUp(first);
        File.Copy(first.Of("keytab"), other.Of("keytab"));
    }

    /// <summary>Returns when the process is the node's, or has ended.</summary>
    private async Task StartAsync(LocalNode node)
    {
        File.Delete(node.Of(StatusLine.FileName));
        var start = new ProcessStartInfo("/bin/sh", ["-c", Detached, "sh", node.Log, .. server, .. OptionsOf(node)]);

        // Profiling compiles each hot method twice, which pays off only in a node that runs for long.
        start.Environment.TryAdd("DOTNET_TieredPGO", "0");
        using var process = Process.Start(start)!;
        await File.WriteAllTextAsync(node.Of(FolderFiles.ProcessFile), $"{process.Id}\n");
        while (node.Pid is null && !process.HasExited)
            await Task.Delay(Look);
    }

    private IEnumerable<string> OptionsOf(LocalNode node)
    {
        List<string> settings =
        [
            $"{NodeSetup.PortKey}={TextFile.Read(node.Of("remoting.port"))}",
            .. Ports.Select(port => $"{port.Key}={PortFor(node, port.Argument, port.Default)}"),
            "eos.http.port-fallback=on",
            "eos.resp.port-fallback=on",
            "eos.gateway.replicas=2",
            .. ExtraSettings,
        ];
        if (Nodes.Count == 1)
            settings.Add("eos.gateway.one-replica-alone=on");
        if (TextFile.Read(Of("filesystems")) is { } filesystems)
            settings.Add($"eos.fst.filesystems={filesystems}");
        if (TextFile.Read(Of("qdb.cluster")) is { } cluster)
            settings.Add($"{NodeSetup.ClusterKey}={cluster}");
        if (Listens)
            settings.AddRange(["eos.http.bind=0.0.0.0", "eos.resp.bind=0.0.0.0"]);
        var isMember = Founders.Contains(node.Place) || File.Exists(node.Of(LaterMark));
        return
        [
            .. (string[])["--data", node.Folder, "--name", node.Name, "--no-token"],
            .. settings.SelectMany(setting => new[] { "--set", setting }),
            .. MembersFor(node).SelectMany(member => new[] { "--member", member }),
            .. isMember ? [] : (string[])["--roles", "mgm,fst"],
            .. Home.Variable("EOS_HOST_CONFIG") is { } file ? ["--config", file] : Array.Empty<string>(),
        ];
    }

    /// <summary>A later node must not be in its own list, or it would form a store of its own.</summary>
    private IEnumerable<string> MembersFor(LocalNode node) =>
        Founders switch
        {
            [var only] when only == node.Place => [],
            var founders when founders.Contains(node.Place) => founders,
            var founders => founders.Concat(
                Nodes.Where(other => other != node && File.Exists(other.Of(LaterMark))).Select(other => other.Place)
            ),
        };

    /// <summary>
    /// The port that the node had, else for the first node the default one; 0, which is any, if it is taken.
    /// </summary>
    private int PortFor(LocalNode node, string name, int defaultPort)
    {
        var before = StatusLine.Read(node.Folder, "node.ports");
        var had = before?.PortOf(name);
        if (name == "rootfst" && had == before?.PortOf("fst"))
            had = null; // in folders of an earlier release, contents have one port for both protocols
        had ??= !TakesAnyPorts && node == Node(1) ? defaultPort : null;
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

    /// <summary>Waits while the node makes progress: a new state, or more of its log applied.</summary>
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
                throw NotUp(node);
            // the logs of those that have exited say why there is no majority
            if (
                state == "waiting-for-group"
                && started.FindAll(other => other.Pid is null) is var exited
                && 2 * exited.Count > started.Count
            )
                throw NotUp(exited[0]);
            if (silent.Elapsed > NoticeEvery)
            {
                notices.WriteLine(
                    $"waiting for {node.Name}: {state ?? "starting"}{(applied is null ? "" : $", {applied} log entries applied")}"
                );
                silent.Restart();
            }
            await Task.Delay(Look);
        }
        File.Copy(node.Of(StatusLine.FileName), node.Of("node.ports"), overwrite: true);
    }

    private EosException NotUp(LocalNode node)
    {
        // The reason comes last, although the actor system goes on logging while it ends.
        var last = File.Exists(node.Log) ? File.ReadLines(node.Log).TakeLast(40) : [];
        foreach (var line in last.OrderBy(line => line.StartsWith("error: ", StringComparison.Ordinal)).TakeLast(15))
            notices.WriteLine(line);
        return new EosException(Errno.NotPermitted, $"{node.Name} did not come up (its log: {node.Log})");
    }
}
