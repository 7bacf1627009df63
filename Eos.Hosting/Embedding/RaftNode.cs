using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Eos.Api;
using Eos.Client;
using Eos.Host;
using Eos.Kernel;
using Eos.Logs;

namespace Eos.Hosting;

/// <summary>
/// Runs the same node as <c>eos server</c> inside an application's process. The node has its own actor system, because
/// the Raft group controls that system's membership and restarts it.
/// </summary>
internal sealed class RaftNode(ActorSystem application, EosOptions options) : IEmbeddedBackend
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly HostOptions _host = EmbeddedSettings.ForNode(application, options);
    private readonly Bootstrap _bootstrap = new(application, options.Role, options.Voters!.Value);
    private DataFolder? _folder;
    private bool _isNew;
    private volatile Incarnation? _incarnation;

    public NodePorts Ports => _incarnation!.Ports;

    public static bool HasRunIn(DataFolder folder) =>
        Directory.Exists(folder.Qdb) || File.Exists(Path.Combine(folder.Path, StatusLine.FileName));

    public Task PrepareAsync()
    {
        if (SettingsCheck.FindErrors(_host) is [_, ..] mistakes)
            throw new ConfigurationException(string.Join("; ", mistakes));
        _folder = DataFolder.Take(options.DataFolder);
        var hasRun = NodeSetup.HasRun(_folder.Path);
        if (hasRun && !HasRunIn(_folder))
            throw new ConfigurationException(
                $"the node in {_folder.Path} has run without EosOptions.UseRaft, and its metadata cannot move into a "
                    + "Raft group: start a new instance in another folder, and copy the files"
            );
        _isNew = !hasRun && !NodeRecord.Read(_folder.Path).HasJoined;
        _bootstrap.Listen(_isNew, () => _incarnation?.Admin);
        return Task.CompletedTask;
    }

    public async Task RunAsync(NodeGateway gateway, CancellationToken stop)
    {
        var token = _isNew ? await _bootstrap.FindInstanceAsync(stop) : null;
        var host = await new NodeSetup(_host with { Token = token }, _folder!).RunAsync(stop);
        var node = new Node(host, _folder!)
        {
            Created = system => system.ActorOf(Props.Create(() => new LogForwarder(application.EventStream))),
            Started = (system, incarnation) =>
                _ = BackgroundLoop.RunAsync(
                    "the wait for redundancy",
                    () => OpenAsync(system, incarnation, gateway, stop),
                    system.Log.Error,
                    stop
                ),
        };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = node.RunAsync(problem => application.Log.Warning("{0}", problem), end.Token);
        var cluster = NodeConfig.GivenOrSaved(host).GetString(NodeSetup.ClusterKey, "");
        var check = InstanceCheck.FindForeignAsync(application, options.Role, cluster, stop);
        await Task.WhenAny(running, check);
        var foreign = check.IsCompletedSuccessfully ? await check : [];
        if (foreign.Count > 0)
            await end.CancelAsync();
        await running;
        if (foreign.Count > 0)
            throw new ConfigurationException(
                $"the node in {_folder!.Path} belongs to another instance than {string.Join(", ", foreign)}: stop the "
                    + "members of the newer instance, start the others, and let the former join with new data folders"
            );
    }

    public Task CloseAsync()
    {
        _folder?.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Opens the gateway. A new instance first waits until it can survive the loss of a node.</summary>
    private async Task OpenAsync(
        ActorSystem system,
        Incarnation incarnation,
        NodeGateway gateway,
        CancellationToken stop
    )
    {
        _incarnation = incarnation;
        while (_isNew && !await IsRedundantAsync(incarnation.Runtime.Root, stop))
        {
            if (system.WhenTerminated.IsCompleted)
                return;
            await Task.Delay(PollInterval, stop);
        }
        _isNew = false;
        gateway.Open(system, incarnation.Runtime.Handles.Gateway!);
    }

    private async Task<bool> IsRedundantAsync(EosClient root, CancellationToken stop)
    {
        try
        {
            var members = (await root.AdministerAsync("qdb", "ls", [], null, stop)).Records;
            var voters = members.Count(member =>
                member.Pairs.Any(pair => pair is { Key: "role", Value: "leader" or "voter" })
            );
            var online = (await root.FilesystemsAsync(stop)).Rows.Where(fs => fs.Active == Activity.Online);
            return voters >= options.Voters
                && online.DistinctBy(fs => fs.Report.Identity.Node).Count() >= Math.Min(voters, 2);
        }
        catch (EosException)
        {
            return false;
        }
    }

    /// <summary>Forwards the node's log events to the application's loggers.</summary>
    private sealed class LogForwarder : ReceiveActor
    {
        public LogForwarder(EventStream application)
        {
            Receive<LogLevels.Changed>(changed => LogLevels.Listen(Context.System.EventStream, Self, changed.Least));
            Receive<LogEvent>(line =>
            {
                if (!LogRules.IsNoise(line.LogSource, line.Message.ToString() ?? ""))
                    application.Publish(ConnectionFailures.Shorten(RoutineLines.Lower(line)));
            });
        }

        protected override void PreStart()
        {
            Context.System.EventStream.Subscribe(Self, typeof(LogLevels.Changed));
            LogLevels.Listen(Context.System.EventStream, Self, LogLevels.AtStart(Context.System));
        }
    }
}
