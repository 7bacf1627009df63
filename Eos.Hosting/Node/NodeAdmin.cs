using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Eos.Client;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Roster;
using static Eos.Admin.NodeAdminProtocol;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>The dependencies of <see cref="NodeAdmin"/>.</summary>
/// <param name="HttpAddress">The <c>host:port</c> of the HTTP port; the port is 0 if there is none.</param>
/// <param name="Member">The node's Raft member, or null if it has none.</param>
/// <param name="Root">A gateway client with root rights.</param>
/// <param name="Disks">The node's disks, or null without the fst role.</param>
/// <param name="Instance">The actor that tracks the instance configuration.</param>
internal sealed record NodeAdminDependencies(
    ActorSystem System,
    DataFolder Folder,
    NodeRoster Roster,
    string HttpAddress,
    QdbMember.Started? Member,
    EosClient Root,
    NodeDisks? Disks,
    IActorRef Instance
);

/// <summary>
/// Runs the admin commands and periodic tasks for this node's disks, Raft member, tokens and backups.
/// </summary>
internal sealed class NodeAdmin
{
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(1),
        AccountPollInterval = TimeSpan.FromMinutes(1);

    private readonly NodeAdminDependencies _dependencies;
    private readonly MachineSettings _settings;
    private readonly NodeNames _names;
    private readonly GroupRows _rows;
    private readonly GroupMembers _members;
    private readonly QdbMemberCommands _memberCommands;
    private readonly Backups? _backups;
    private readonly BackupReceiver? _backupReceiver;
    private readonly CancellationToken _ended;

    /// <summary>A disk-only node starts its writer only when it is asked to store a summary.</summary>
    private readonly Lazy<IActorRef> _summaryWriter;
    private string[] _membersKnown = [];

    public NodeAdmin(NodeAdminDependencies parts, CancellationToken ended)
    {
        var config = parts.System.Settings.Config;
        var clock = SystemClock.Instance;
        _dependencies = parts;
        _ended = ended;
        _summaryWriter = new(StartSummaryWriter);
        _settings = MachineSettings.From(new Settings(config, "eos"));
        _names = new NodeNames(parts.Roster);
        _rows = new GroupRows(KvGroup.Get(parts.System).Client);
        _members = new GroupMembers(_rows, parts.Member?.Member ?? ActorRefs.Nobody, _settings.Voters, () =>
            parts.Roster.Last
        );
        _memberCommands = new QdbMemberCommands(_names, _members);
        Invitations = new Invitations(parts.HttpAddress, _rows, _members, config, parts.Folder.Keytab, clock)
        {
            AuthorityPath = Self.Authority.Length > 0 ? parts.Folder.Authority : "",
        };
        var state = StateSettings.From(new Settings(config, "eos.qdb.state"));
        if (parts.Disks is { } disks)
            _backupReceiver = new BackupReceiver(Self.Address, disks, state);
        if (parts.Member is { Machine: KvEngine engine } member)
        {
            var onDisks = new DiskBackupWriter(parts.System, parts.Roster, engine, member.Folder, state, parts.Disks);
            _backups = new Backups(
                parts.Roster,
                _settings.Backup,
                state,
                engine,
                onDisks,
                _rows,
                clock,
                parts.System.Log
            );
        }
    }

    public Invitations Invitations { get; }

    private NodeInfo Self => _names.Self;

    /// <summary>False for an embedded node without an HTTP port; peers join via the application's cluster.</summary>
    private bool AcceptsJoins => !_dependencies.HttpAddress.EndsWith(":0", StringComparison.Ordinal);

    /// <summary>Accepts admin commands before the gateway is serving; they wait for startup to finish.</summary>
    public static void Listen(ActorSystem system, string place, Task<NodeAdmin> admin) =>
        system.ActorOf(Props.Create(() => new Receiver(place, admin)), Name);

    public void Start()
    {
        if (!Self.HasUplink)
            _ = _summaryWriter.Value;
        _ = RepeatAsync(_members.AdvanceAsync);
        if (_dependencies.Member is not null)
            _ = RepeatAsync(() => _members.LeadAtHomeAsync(Self.Address));
        if (_dependencies.Member is null || NodeRecord.Read(_dependencies.Folder.Path).HasJoined)
            _ = RepeatAsync(FollowMembersAsync);
        _ = RepeatAsync(() => Task.Run(_dependencies.Roster.Encryption.ProbeBackupFolder));
        if (_backups is null)
            return;
        _ = RepeatAsync(_backups.RunScheduledBackupAsync);
        _ = RepeatAsync(_backups.RunScheduledDiskBackupAsync);
    }

    public Task<JoinToken> InviteAsync() => Invitations.InviteAsync(_settings.TokenLifetime);

    /// <summary>Saves the member list, so the node finds the Raft group after all initial members are gone.</summary>
    private Task FollowMembersAsync()
    {
        string[] members = [.. _dependencies.Roster.Last.Members.Remove(Self.Address)];
        if (members.Length == 0 || members.SequenceEqual(_membersKnown))
            return Task.CompletedTask;
        if (_dependencies.Member is null)
            KvGroup.Get(_dependencies.System).Serve(null, members.Select(member => new MemberId(member)));
        NodeRecord.Change(_dependencies.Folder.Path, record => record with { Members = [.. members] });
        _membersKnown = members;
        return Task.CompletedTask;
    }

    private async Task RepeatAsync(Func<Task> work)
    {
        using var timer = new PollTimer(RepeatInterval);
        do
        {
            try
            {
                await work();
            }
            catch (Exception e)
                when (e is EosException or IOException or UnauthorizedAccessException or ConfigurationException)
            {
                _dependencies.System.Log.Debug("a periodic admin task failed, will try again: {0}", e.Message);
            }
            catch (Exception e) when (!_ended.IsCancellationRequested)
            {
                _dependencies.System.Log.Error(e, "a periodic admin task failed, will try again");
            }
        } while (await timer.WaitForNextTickAsync() && !_ended.IsCancellationRequested);
    }

    private async Task<INodeReply> AnswerAsync(Order order)
    {
        try
        {
            return await RunAsync(order) ?? (INodeReply)new NotMine(Self.Address);
        }
        catch (EosException refusal)
        {
            return new Admin.NodeAdminProtocol.Failed(Self.Address, refusal.Why, refusal.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ConfigurationException)
        {
            var why = e is UnauthorizedAccessException ? Errno.AccessDenied : Errno.InputOutput;
            return new Admin.NodeAdminProtocol.Failed(Self.Address, why, ErrorText.Of(e));
        }
    }

    private async Task<Answer?> RunAsync(Order order) =>
        (order.Noun, order.Verb) switch
        {
            ("qdb", _) => await _memberCommands.RunAsync(order),
            ("fs", "add") when _dependencies.Disks is { } disks && await _names.IsSelfAsync(order.Argument(0)) =>
                await AddAsync(disks, DiskPaths.Normalize(order.Argument(1))),
            ("node", "token") when order.IsFirst => AcceptsJoins
                ? await TokenAsync([], order.Option("host"))
                : throw new EosException(Errno.NotSupported, "only a node with an HTTP port can issue a join token"),
            ("node", "replace") when order.IsFirst => await ReplaceAsync(order.Argument(0)),
            (RevocationBarrier.Noun, _) when Digits.Parse<ulong>(order.Argument(0)) is { } changes =>
                await StoreSummaryAsync(changes),
            ("backup", BackupReceiver.Verb) => await Task.Run(() => _backupReceiver?.Receive(order)),
            ("backup", _) when _backups is not null && await IsForBackupAsync(order) => await _backups.RunAsync(order),
            _ => null,
        };

    private IActorRef StartSummaryWriter()
    {
        var (system, instance) = (_dependencies.System, _dependencies.Instance);
        if (Self.HasUplink)
        {
            // The uplink carries no accounts, so they are read from the metadata store.
            var given = InstanceSettings.From(new Settings(system.Settings.Config, "eos.configuration"));
            var settings = new InstanceSettings(AccountPollInterval, given.ChangeTimeout, given.LogSize);
            var store = new GroupBook(KvGroup.Get(system).Client);
            instance = system.ActorOf(InstanceActor.Props(store, settings, SystemClock.Instance, ActorRefs.Nobody));
        }

        var keys = _dependencies.Roster.Signing.Keys;
        return system.ActorOf(
            AccountSummaryWriter.Props(instance, _dependencies.Folder.Path, _dependencies.Disks, keys),
            AccountSummaryWriter.Name
        );
    }

    private async Task<Answer> StoreSummaryAsync(ulong changes)
    {
        var stored = _summaryWriter.Value.Ask<bool>(
            new AccountSummaryWriter.Store(changes),
            RevocationBarrier.TimeoutForAny
        );
        await ((Task)stored).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return stored.IsCompletedSuccessfully && await stored
            ? new Answer(Self.Address, [], [])
            : throw new EosException(Errno.InputOutput, "the summary of the accounts was not stored");
    }

    /// <summary>Checks whether to run a backup here: on the named node, else the contacted one or the leader.</summary>
    private async Task<bool> IsForBackupAsync(Order order)
    {
        if (order.Option("node") is { Length: > 0 } node)
            return await _names.IsSelfAsync(node);
        return order.IsFirst || await _members.DescribeAsync() is { Leadership.Serves: true };
    }

    private async Task<Answer> AddAsync(NodeDisks disks, string path)
    {
        var id = await disks.AddAsync(path, _ended);
        return new Answer(
            Self.Address,
            [AdminRecord.Empty.Add("id", id.Value).Add("node", Self.Name).Add("path", path)],
            [$"success: {path} on {Self.Name} is filesystem {id}"]
        );
    }

    private async Task<Answer> TokenAsync(IEnumerable<string> before, string host = "")
    {
        if (host.Length > 0 && Uri.CheckHostName(host) != UriHostNameType.Dns)
            throw new EosException(Errno.Invalid, $"'{host}' is not a valid DNS name");
        var invitation = await InviteAsync();
        var port = invitation.Place[invitation.Place.LastIndexOf(':')..];
        var token = $"{(host.Length == 0 ? invitation : invitation with { Place = host + port })}";
        var record = AdminRecord.Empty.Add("token", token).Add("life", (ulong)_settings.TokenLifetime.TotalSeconds);
        return new Answer(Self.Address, [record], [.. before, token]);
    }

    /// <summary>Removes a lost node from the instance. Each step is idempotent.</summary>
    private async Task<Answer> ReplaceAsync(string arg)
    {
        var root = _dependencies.Root;
        var node = NodeNames.Find(await _names.ReadAsync(), arg)
            ?? throw new EosException(Errno.NoEntry, $"there is no node '{arg}'");
        if (await _names.KeepsRunningAsync(node))
            throw new EosException(
                Errno.Busy,
                $"{node.Name} is running: only a node that is stopped or lost can be replaced"
            );

        var lines = new List<string>();
        await _members.WithdrawAsync(node.Address);
        if ((await _members.ReadAsync()).Contains(node.Address))
            lines.AddRange((await root.AdministerAsync("qdb", "rm", [node.Address], null, _ended)).Lines);
        var filesystems = (await root.FilesystemsAsync(_ended)).Rows;
        foreach (var fs in filesystems.Where(fs => fs.Report.Identity.Node == node.DataAddress))
            lines.AddRange((await root.AdministerAsync("fs", "retire", [$"{fs.Id}"], [new("dead", "")], _ended)).Lines);
        await Backups.DeleteStatusAsync(_rows, node);
        await root.AdministerAsync("node", "forget", [node.Address], null, _ended);
        var done = $"success: {node.Name} has been removed from the instance.";
        return AcceptsJoins
            ? await TokenAsync([.. lines, $"{done} To add its replacement, run 'eos server --join' with this token:"])
            : new Answer(Self.Address, [], [.. lines, done]);
    }

    private sealed class Receiver : ReceiveActor
    {
        /// <summary>The max wait for startup, which is shorter than the gateway's timeout.</summary>
        private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

        public Receiver(string place, Task<NodeAdmin> admin) =>
            Receive<Order>(order => AnswerAsync(place, admin, order).PipeTo(Sender));

        private static async Task<INodeReply> AnswerAsync(string place, Task<NodeAdmin> starting, Order order)
        {
            await ((Task)starting.WaitAsync(Timeout)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (starting.IsCompletedSuccessfully)
                return await (await starting).AnswerAsync(order);
            return order.IsFirst
                ? new Admin.NodeAdminProtocol.Failed(place, Errno.TryAgain, "the node is starting")
                : new NotMine(place);
        }
    }
}
