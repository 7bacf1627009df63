using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>
/// Manages a running node's filesystems: those in its data directory, and disks added by path, which can be added and
/// removed at run time. The instance assigns a new disk its id, and the node records it, so that an empty mount point
/// is never mistaken for a new disk.
/// </summary>
/// <param name="template">The identity fields that all of the node's filesystems share.</param>
/// <param name="root">A root client.</param>
/// <param name="dataFolderFilesystems">The paths of the filesystems in the data directory.</param>
internal sealed class NodeDisks(
    ActorSystem system,
    EosHandles eos,
    DataFolder folder,
    FstProtocol.FsIdentity template,
    EosClient root,
    Dictionary<FsId, string> dataFolderFilesystems
)
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HangTimeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _changeLock = new(1);

    /// <summary>The configuration version that added each disk. Older versions may list it as removed.</summary>
    private readonly Dictionary<FsId, ulong> _registeredAt = [];

    /// <summary>Each disk's current path, which may differ from its recorded path if it moved before startup.</summary>
    private readonly Dictionary<FsId, string> _paths = [];

    private volatile ImmutableDictionary<FsId, EosFilesystem> _running = NodeFilesystems
        .Start(system, eos, template, dataFolderFilesystems)
        .ToImmutableDictionary();

    private volatile InstanceState _instance = InstanceState.Empty;

    public IReadOnlyDictionary<FsId, EosFilesystem> Running => _running;

    /// <summary>The disks that are in service, responsive, and not mounted read-only.</summary>
    public IEnumerable<IDisk> Booted => BootedGates.Select(gate => gate.Disk);

    /// <summary>The booted filesystems that are configured to accept new files.</summary>
    public IEnumerable<IFilesystemGate> Writable => BootedGates.Where(AcceptsFiles);

    private IEnumerable<IFilesystemGate> BootedGates =>
        from filesystem in _running.Values
        where filesystem.Gate.Meter.State == FsConfiguration.WordOf(FstProtocol.BootStatus.Booted)
        where filesystem.Gate.Meter.Scheduler.Activity.OldestCall < HangTimeout
        select filesystem.Gate;

    /// <summary>Checks whether a path is on one of the <see cref="Writable"/> disks.</summary>
    public bool IsOnWritableDisk(string path) =>
        BootedGates.Any(gate =>
            !Path.GetRelativePath(gate.Disk.Root, path).StartsWith("../", StringComparison.Ordinal)
            && AcceptsFiles(gate)
        );

    private bool AcceptsFiles(IFilesystemGate gate) =>
        ConfiguredFilesystems.Find(_instance, gate.Id).Status is null or >= FstProtocol.ConfigStatus.WriteOnce;

    /// <summary>Starts the recorded disks, wherever they are now mounted, and then adds the new disks.</summary>
    public async Task StartAsync(CancellationToken cancel)
    {
        var record = NodeRecord.Read(folder.Path);
        var mounted = record
            .Disks.Select(disk => disk.Path)
            .Union(record.NewDisks)
            .ToLookup(path => StoreCheck.LabelOf(path)?.Uuid);
        foreach (var disk in record.Disks.Where(disk => !disk.IsRemoved))
            Start(mounted[disk.Uuid].FirstOrDefault() is { } path ? disk with { Path = path } : disk);
        system.ActorOf(Props.Create(() => new ConfigurationSubscriber(eos.Instance, this)));

        foreach (var path in record.NewDisks)
            while (!await TryAddAsync(path, cancel))
                system.Log.Info("the disk {0} is waiting for a filesystem id", path);
    }

    /// <summary>Adds an empty disk, or a disk with this instance's label, as a filesystem.</summary>
    /// <exception cref="EosException">The disk is rejected, or the instance does not respond.</exception>
    public Task<FsId> AddAsync(string path, CancellationToken cancel) => AddAsync(path, isStarting: false, cancel);

    private async Task<FsId> AddAsync(string path, bool isStarting, CancellationToken cancel)
    {
        await _changeLock.WaitAsync(cancel);
        try
        {
            var known = NodeRecord.Read(folder.Path).Disks.Where(disk => !disk.IsRemoved).ToList();
            var label = StoreCheck.LabelOf(path);
            if (known.Find(disk => disk.Path == path) is { } there)
                return label?.Uuid == there.Uuid ? await EnsureRunningAsync(there) : throw PathOccupiedError(there);
            var moved = known.Find(disk => disk.Uuid == label?.Uuid);
            if (label is var (id, uuid) && _running.ContainsKey(id) && IsStillAt(moved, uuid))
                throw new EosException(
                    Errno.Exists,
                    $"{path} has the label of filesystem {id}, which this node serves"
                );
            var others = known.Select(disk => disk.Path).Append(Path.Combine(folder.Path, "fst"));
            DiskPaths.Check(path, others, isStarting ? folder.Path : null);
            if (label is null) // A disk that has files is added read-only, so that it can be drained.
                RequireEncryption(path);
            StableStorage.CreateFolder(path);

            var added = await RegisterAsync(path, label, cancel);
            NodeRecord.Change(folder.Path, record =>
                record with
                {
                    Disks = record.Disks.RemoveAll(disk => disk.Path == path || disk.Uuid == added.Uuid).Add(added),
                    NewDisks = record.NewDisks.Remove(path),
                }
            );
            return await EnsureRunningAsync(added);
        }
        finally
        {
            _changeLock.Release();
        }

        static bool IsStillAt(DiskRecord? disk, string uuid) =>
            disk is null || StoreCheck.LabelOf(disk.Path)?.Uuid == uuid;
    }

    private void RequireEncryption(string path)
    {
        var probe = EncryptionProbe.From(new Kernel.Settings(system.Settings.Config, "eos.node"));
        if (eos.Store?.RequiresEncryption() == true && !probe.Detect(path).IsEncrypted())
            throw new EosException(
                Errno.NotPermitted,
                $"the instance requires encryption, but {path} is not encrypted: {EncryptionProbe.Advice}"
            );
    }

    /// <summary>Adds a disk, or returns false to retry. A rejection is fatal only if no disk is running.</summary>
    private async Task<bool> TryAddAsync(string path, CancellationToken cancel)
    {
        try
        {
            await AddAsync(path, isStarting: true, cancel);
        }
        catch (EosException e) when (e.Why is Errno.TryAgain or Errno.NoNetwork or Errno.TimedOut)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancel);
            return false;
        }
        catch (EosException e)
        {
            NodeRecord.Change(folder.Path, record => record with { NewDisks = record.NewDisks.Remove(path) });
            if (_running.IsEmpty)
                throw;
            system.Log.Error("the disk {0} is not used: {1}", path, e.Message);
        }
        return true;
    }

    private async Task<DiskRecord> RegisterAsync(string path, (FsId Id, string Uuid)? label, CancellationToken cancel)
    {
        var uuid = label?.Uuid ?? StoreCheck.ReserveUuid(path);
        List<KeyValuePair<string, string>> options = label is var (had, _) ? [new("m", $"{had}")] : [];
        if (
            label is not null
            && StoreLabel.Read(new FolderDisk(path)) is { } verified
            && verified.Store == eos.Store?.Id()
        )
            options.Add(new("own", ""));
        if (HostSettings.From(new Kernel.Settings(system.Settings.Config, "eos.node")).ReplacesLost)
            options.Add(new("replace", ""));
        var report = await root.AdministerAsync(
            "fs",
            "number",
            [uuid, template.Node, path, template.Group],
            options,
            cancel
        );
        var numbers = report
            .Records.Single()
            .Pairs.ToDictionary(pair => pair.Key, pair => ulong.Parse(pair.Value, CultureInfo.InvariantCulture));
        _registeredAt[new FsId((uint)numbers["id"])] = numbers["version"];
        return new DiskRecord(path, (uint)numbers["id"], uuid);
    }

    private static EosException PathOccupiedError(DiskRecord disk) =>
        new(
            Errno.Exists,
            $"{disk.Path} is the path of filesystem {disk.Id}; if its disk was replaced, run 'eos fs replace {disk.Id}'"
        );

    /// <summary>Starts the filesystem at the disk's path, unless it already runs there.</summary>
    private async Task<FsId> EnsureRunningAsync(DiskRecord disk)
    {
        var id = new FsId(disk.Id);
        if (_paths.GetValueOrDefault(id) == disk.Path)
            return id;
        await StopAsync(id);
        Start(disk);
        return id;
    }

    private void Start(DiskRecord disk)
    {
        var identity = template with { Id = new FsId(disk.Id), Uuid = disk.Uuid, Path = disk.Path };
        var status = FstProtocol.ConfigStatus.ReadWrite;
        _running = _running.Add(
            identity.Id,
            EosNode.StartFilesystem(system, eos, identity, status, new FolderDisk(disk.Path))
        );
        _paths[identity.Id] = disk.Path;
    }

    private async Task StopAsync(FsId id)
    {
        if (!_running.TryGetValue(id, out var filesystem))
            return;
        _running = _running.Remove(id);
        _paths.Remove(id);
        await filesystem.Actor.GracefulStop(StopTimeout);

        // The guardian may process the termination later, and until then the actor name can't be reused.
        var guardian = ((ExtendedActorSystem)system).Guardian;
        while (!guardian.GetChild([filesystem.Actor.Path.Name]).IsNobody())
            await Task.Delay(TimeSpan.FromMilliseconds(5));
    }

    /// <summary>Stops the filesystems that were removed, so that their disks can be unmounted.</summary>
    private async Task ApplyConfigurationAsync(InstanceState state)
    {
        _instance = state;
        await _changeLock.WaitAsync();
        try
        {
            foreach (var id in _running.Keys.Except(dataFolderFilesystems.Keys))
            {
                if (
                    state.Version < _registeredAt.GetValueOrDefault(id)
                    || !ConfiguredFilesystems.Find(state, id).IsUnregistered
                )
                    continue;
                NodeRecord.Change(folder.Path, record =>
                    record with
                    {
                        Disks =
                        [
                            .. record.Disks.Select(disk => disk.Id == id.Value ? disk with { IsRemoved = true } : disk),
                        ],
                    }
                );
                await StopAsync(id);
                system.Log.Info("filesystem {0} was removed: its disk can be unmounted", id);
            }
        }
        finally
        {
            _changeLock.Release();
        }
    }

    private sealed class ConfigurationSubscriber : ReceiveActor
    {
        private readonly IActorRef _instance;

        public ConfigurationSubscriber(IActorRef instance, NodeDisks disks)
        {
            _instance = instance;
            ReceiveAsync<InstanceProtocol.Published>(published => disks.ApplyConfigurationAsync(published.State));
        }

        protected override void PreStart() => _instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });

        /// <summary>Does not subscribe again. After a failure, the next configuration change is the retry.</summary>
        protected override void PostRestart(Exception reason) { }
    }
}
