using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Client;
using Eos.Fst;
using Eos.Journal;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Remoting;
using Eos.Services;
using Eos.Transfers;
using Eos.Uplinks;
using static Eos.Kv.SystemProtocol;
using Gates = System.Collections.Concurrent.ConcurrentDictionary<Eos.Kernel.FsId, Eos.Fst.IFilesystemGate>;
using Settings = Eos.Kernel.Settings;

namespace Eos;

/// <summary>Creates and connects the actors of one filesystem.</summary>
internal static class FilesystemStart
{
    /// <summary>How long a stopping node waits for a disk. One that is not closed is swept at the next start.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The running filesystems of each data port.</summary>
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentDictionary<(string, int), Gates>> Ports = [];

    public static EosFilesystem Run(
        ActorSystem system,
        EosHandles handles,
        FstProtocol.FsIdentity identity,
        FstProtocol.ConfigStatus status,
        IDisk disk,
        FilesystemSettings settings,
        IClock? clock
    )
    {
        var config = system.Settings.Config;
        var scheduling = DiskSchedulerSettings.From(new Settings(config, "eos.fst.scheduler"));
        var meter = new FilesystemMeter { Scheduler = new DiskScheduler(scheduling) };
        var lane = meter.Scheduler.For(IoClass.Client);
        var endpoints = new Settings(config, "eos.http");
        var isEncrypted = endpoints.Flag("encrypt-contents") || endpoints.Flag("ssl.automatic");
        identity = identity with { IsEncrypted = isEncrypted };
        var packed = disk is FolderDisk folder ? WithPacks(folder, handles, identity.Id, settings) : null;
        disk = packed ?? disk;
        var index = NodeShards.UsesRaftJournal(system)
            ? new IndexReader(KvGroup.Get(system).Client.LookAsync, handles.Uplink)
            : null;
        var gates = Ports.GetOrCreateValue(system).GetOrAdd((identity.Host, identity.Port), _ => new Gates());
        var transfers = Transfers.TransferSettings.From(endpoints);
        var parts = new FilesystemParts(
            identity,
            status,
            disk,
            meter,
            handles.Directories,
            handles.Views,
            clock ?? SystemClock.Instance,
            () => OpSource.Fresh().Next().Client
        )
        {
            Instance = handles.Instance,
            ReadInline = InlineReads.Of(system).RespondAsync,
            Admission = packed is null ? null : AdmissionOf(system, handles, packed, lane),
            Encryption = EncryptionProbe.From(new Settings(config, "eos.node")),
            RequiresEncryption = handles.Store?.RequiresEncryption ?? (() => false),
            RequiresTls = handles.RequiresTls,
            System = ProcessGauge.Recent,
            Find = index is null ? null : file => FileIndex.OwnerOf(ReadIndexAsync, file),
            List = index is null ? null : (first, last) => FileIndex.FilesOn(ReadIndexAsync, identity.Id, first, last),
            Scanner = index is null ? null : ScanActor.Props(ScanPartsOf(index)),
            Restorer = self =>
                RestoreActor.Props(
                    Gate(self),
                    Peers(),
                    RestoreSettings.From(new Settings(config, "eos.fst.restore")),
                    transfers
                ),
        };
        var actor = system.StartActor(FilesystemActor.Supervised(parts, settings), FilesystemActor.NameOf(identity.Id));
        AddGracefulShutdownTask(system, identity.Id, actor, settings.LeaveTimeout);
        if (packed is not null)
            _ = DisposeOnTerminationAsync(actor, system, packed, lane);
        _ = RegisterAsync(gates, Gate(actor), actor);
        return new EosFilesystem(actor, Gate(actor));

        PeerPort Peers() =>
            new(endpoints.Duration("peer-timeout"))
            {
                Ring = KeyRing.Find(system),
                Local = (gates.GetValueOrDefault, transfers),
            };

        Task<IAnswer> ReadIndexAsync(ScanIndex scan) => index!.ReadAsync(scan, settings.Sweep.RetryInterval);

        ScanDependencies ScanPartsOf(IndexReader rows) =>
            new(
                identity,
                Gate,
                Peers,
                new ScanNames(rows, handles.Directories, identity.Id),
                handles.Instance,
                clock ?? SystemClock.Instance,
                settings.ReportInterval
            );

        ActorGate Gate(IActorRef filesystem) =>
            new(
                identity.Id,
                disk,
                meter,
                filesystem,
                endpoints.Duration("gateway-timeout"),
                endpoints.Duration("commit-timeout")
            )
            {
                Traffic = handles.Traffic,
            };
    }

    private static PackedDisk WithPacks(FolderDisk folder, EosHandles handles, FsId id, FilesystemSettings settings)
    {
        var traffic = handles.Traffic;
        folder.Deleting = (file, path) =>
        {
            if (traffic is not null && folder.Volume.Stat(path) is { } data)
                traffic.Deleting(file, id, (ulong)data.Length, folder.Volume.ChangedAt(path));
        };
        return new PackedDisk(folder, settings.ItemBytes, PackLimits.Default)
        {
            Deleting = item => traffic?.Deleting(item.File, id, item.Size, item.Modified),
        };
    }

    private static DiskAdmission? AdmissionOf(ActorSystem system, EosHandles handles, PackedDisk disk, DiskLane lane)
    {
        if (handles.Store is not { } store)
            return null;
        Func<FileId, Task<DirectoryId?>>? find = NodeShards.UsesRaftJournal(system)
            ? file => FileIndex.OwnerOf(KvGroup.Get(system).Client, file, StoreRows.Timeout)
            : null;
        return new DiskAdmission(disk.Folder, lane, store, new FileIdGuard(disk, store, handles.Directories, find));
    }

    private static async Task RegisterAsync(Gates gates, IFilesystemGate gate, IActorRef filesystem)
    {
        gates[gate.Id] = gate;
        await filesystem.WatchAsync().ConfigureAwait(false);
        gates.TryRemove(KeyValuePair.Create(gate.Id, gate));
    }

    private static async Task DisposeOnTerminationAsync(
        IActorRef filesystem,
        ActorSystem system,
        PackedDisk disk,
        DiskLane lane
    )
    {
        system.RegisterOnTermination(() => lane.Start(disk.Dispose).Wait(CloseTimeout));
        await filesystem.WatchAsync().ConfigureAwait(false);
        await lane.Start(disk.Dispose).ConfigureAwait(false);
    }

    /// <summary>
    /// Adds a shutdown task that stops new redirects to the filesystem, and lets running transfers finish before the
    /// directories move to other nodes.
    /// </summary>
    private static void AddGracefulShutdownTask(ActorSystem system, FsId id, IActorRef filesystem, TimeSpan timeout)
    {
        var name = $"filesystem {id}: transfers end";
        var phase = system.IsEmbedded() ? Embedding.StopPhase : CoordinatedShutdown.PhaseBeforeServiceUnbind;
        CoordinatedShutdown
            .Get(system)
            .AddTask(phase, name, async () =>
            {
                try
                {
                    var leave = new FilesystemProtocol.Leave();
                    await filesystem.Ask<FilesystemProtocol.Left>(leave, timeout).ConfigureAwait(false);
                }
                catch (AskTimeoutException)
                {
                    // The remaining transfers are aborted, and their clients retry elsewhere.
                }
                return Akka.Done.Instance;
            });
    }
}
