using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Eos.Views;

namespace Eos.Tests.Support.Files;

/// <summary>A simulated machine with one filesystem. Holds the state that survives process restarts.</summary>
internal sealed class SimNode
{
    public const int GroupSize = 5;

    private readonly SimServers _world;
    private (long Changes, PackedDisk Disk)? _inspected;

    public SimNode(SimServers world, uint number)
    {
        _world = world;
        Disk = new SimDisk(world.Chances, world.Eos);
        var group = $"default.{(number - 1) / GroupSize}";
        var geotag = number % 2 == 0 ? "east" : "west";
        Identity = new(new FsId(number), "uuid", $"node{number}", 8001, SimDisk.Root, "default", group, geotag);
        Process = new SimProcess(world, this);
    }

    public FstProtocol.FsIdentity Identity { get; }

    public FsId Id => Identity.Id;

    public SimDisk Disk { get; }

    /// <summary>A fault-free view of the disk, which also works while no process runs.</summary>
    public PackedDisk Inspector
    {
        get
        {
            if (_inspected?.Changes != Disk.Changes)
                _inspected = (Disk.Changes, DiskInspector.Of(SimDisk.Root, new SimVolume(Disk, dies: null)));
            return _inspected.Value.Disk;
        }
    }

    /// <summary>The state stored in the node's own journal.</summary>
    public FilesystemMemory Memory { get; set; } = FilesystemMemory.Empty;

    public SimProcess Process { get; private set; }

    /// <summary>Whether the next kill also cuts the machine's power.</summary>
    public bool LosesPower { get; set; }

    public void Kill()
    {
        if (Process.IsDead)
            return;
        _world.Note($"node {Id} {(LosesPower ? "loses power" : "is killed")}");
        Process.Volume.IsDead = true;
        _world.Eos.Refusing.Add(Id);
        if (LosesPower)
            Disk.CutPower();
        LosesPower = false;
    }

    public void Restart()
    {
        _world.Note($"node {Id} starts");
        _world.Eos.Refusing.Remove(Id);
        Process = new SimProcess(_world, this);
        Process.Start();
    }
}

/// <summary>One run of a node's process, with real handles and a real data server on its filesystem.</summary>
internal sealed class SimProcess
{
    /// <summary>How long an all-or-nothing draft waits for its client to reconnect.</summary>
    public static readonly TimeSpan ResumeTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Transfer settings whose timeouts never expire, because they run in real time.</summary>
    public static readonly TransferSettings Settings = TransferSettings.From(
        new Settings(Eos.Kernel.Settings.Reference, "eos.http")
    ) with
    {
        PeerTimeout = TimeSpan.FromHours(1),
        CommitTimeout = TimeSpan.FromHours(1),
        ClientTimeout = TimeSpan.FromHours(1),
        StripePatience = TimeSpan.FromHours(1),
    };

    private readonly SimServers _world;

    public SimProcess(SimServers world, SimNode node)
    {
        _world = world;
        Volume = new SimVolume(node.Disk, node.Kill);
        Gate = new SimFilesystem(world, node, Volume);
        var keys = new CapabilityKeys(NamespaceInMemory.Key, null);
        var peers = new SimPeers(world, () => IsDead) { Sender = node.Id };
        var server = new DataServerParts(id => id == node.Id ? Gate : null, () => keys, peers, world.Eos, world.Note);
        Server = new DataServer(server, Settings);
        Parts = new HandleDependencies(server, Settings, ReopenAsync, PauseAsync, TimeSpan.FromSeconds(2))
        {
            ConflictTimeout = TimeSpan.FromMinutes(1),
        };
        Handles = new OpenHandles(Parts, ResumeTimeout);
    }

    public SimVolume Volume { get; }

    public SimFilesystem Gate { get; }

    public DataServer Server { get; }

    public HandleDependencies Parts { get; }

    public OpenHandles Handles { get; }

    public bool IsDead => Volume.IsDead;

    /// <summary>Whether the link to the gateway is closed for good, as it is once the actor system stops.</summary>
    public bool HasLostGateway { get; set; }

    public void Start()
    {
        Report();
        Every(SimFilesystem.Settings.ReportInterval, Report);
        Every(SimFilesystem.Settings.RetryInterval, () => Gate.Handle(new FilesystemProtocol.RetryTick()));
        _world.Loop.After(TimeSpan.Zero, SweepDrafts);
        Every(TimeSpan.FromSeconds(1), Gate.Tend);
        if (!_world.HasServices)
            return;

        Every(TimeSpan.FromSeconds(1), Gate.ExpireOrders);
        Every(TimeSpan.FromSeconds(1), Configure);
        new SimScanner(_world, Gate).Start();
        Every(FillSweep.Interval / 15, () => _world.Loop.Start(new FillSweep(Gate).RunAsync));
    }

    public void Report() => Gate.Handle(new FilesystemProtocol.ReportTick());

    private void Configure() =>
        Gate.Handle(new FilesystemProtocol.Configure(ConfiguredFilesystems.Find(_world.Eos.Instance.State, Gate.Id)));

    private void SweepDrafts() =>
        _world.Loop.Start(async () =>
        {
            if (await TransferStep.Run(Handles.SweepAsync(Gate)) is { } refusal && !IsDead)
                _world.Note($"fs {Gate.Id}: the sweep of drafts fails: {refusal.Text}");
            if (!IsDead)
                _world.Loop.After(OpenHandles.SweepInterval, SweepDrafts);
        });

    private void Every(TimeSpan interval, Action act) => _world.Loop.After(interval, () =>
        {
            if (IsDead)
                return;
            if (!_world.Freezer.IsFrozen(Gate.Id))
                act();
            Every(interval, act);
        });

    /// <summary>Ignores the requested time, because it derives from a hash that differs between runs.</summary>
    private Task PauseAsync(TimeSpan asked) => _world.Loop.PauseAsync(_world.Chances.Between(20, 1000));

    private async Task<string> ReopenAsync(DraftReopenRequest ask, CancellationToken cancel)
    {
        await _world.Freezer.StepAsync(Gate.Id);
        await _world.Freezer.PassWakePointAsync();
        await _world.Loop.LagAsync();
        if (HasLostGateway)
            throw new EosException(Errno.NoNetwork, "the connection to the gateway was closed");
        return IsDead ? throw new EosException(Errno.NoDevice, "the process is dead") : _world.Reopen(ask);
    }
}
