using Akka.Actor;
using Akka.Configuration;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Fst.FilesystemProtocol;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Cluster;

/// <summary>
/// Runs a filesystem actor on a real folder and journal. The test acts as the directories and the view.
/// </summary>
public abstract class FilesystemActorFixture : IAsyncLifetime
{
    private static readonly FilesystemSettings Settings = new(
        1,
        0,
        TimeSpan.FromMilliseconds(100),
        TimeSpan.FromMilliseconds(200),
        TimeSpan.FromMilliseconds(400),
        1000,
        10,
        new SweepSettings(100, 4, TimeSpan.FromMilliseconds(200))
    );

    private readonly TemporaryFolder _folder = new();
    private Collector _views = null!;

    protected FilesystemActorFixture()
    {
        SQLitePCL.Batteries_V2.Init();
        Disk = new FolderDisk(Directory.CreateDirectory(_folder.Of("mount")).FullName);
    }

    private protected FolderDisk Disk { get; }

    private protected ActorSystem Actors { get; private set; } = null!;

    private protected Collector Directories { get; private set; } = null!;

    private protected Collector GateOfRestorer { get; private set; } = null!;

    private protected IActorRef Actor { get; private set; } = ActorRefs.Nobody;

    private protected FilesystemMeter Meter { get; private set; } = null!;

    private protected ActorGate Gate { get; private set; } = null!;

    public Task InitializeAsync()
    {
        Start();
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await Actors.Terminate();
        _folder.Dispose();
    }

    /// <summary>
    /// The replica is restored before the directory acknowledges its deletion. The test forwards the restore actor's
    /// requests itself, to control the order.
    /// </summary>
    [Fact]
    public async Task A_restored_replica_is_attached_only_after_its_earlier_deletion_is_acknowledged()
    {
        await StoreAndCommitAsync(5);
        Actor.Tell(new DropReplicas(new FsId(1), new DirectoryId(7), [new FileId(5)]));
        var notice = await NextDirectoryMessage<ReplicaDropped>();
        Actor.Tell(new LocalRepairFailed(new FileId(5), ReplicaFault.Missing)); // A repair can fail after the deletion.
        await ReportUntil(report => !report.Missing.IsEmpty);
        var capability = FilesystemCase.Capability(5, CapabilityOperation.Read);
        capability = capability with
        {
            Content = capability.Content with { Size = 10, Checksum = new Checksum(ChecksumType.Adler32, "000a0001") },
        };
        Write(capability, capability.Content.Checksum);
        Disk.Keep(capability.File, capability.Open);
        Actor.Tell(
            new RestoreReplica(
                new FsId(1),
                SignedCapability.Sign(capability, new CapabilityKey(1, [.. new byte[32]])),
                null
            )
        );

        await ForwardRestoreRequestAsync<Begin>(); // rejected
        Actor.Tell(new Noted(notice.Op));
        await ForwardRestoreRequestAsync<Begin>();
        await ForwardRestoreRequestAsync<Finish>();
        var attach = await NextDirectoryMessage<AttachReplica>();
        Assert.Equal((capability.File, new FsId(1), "x"), (attach.Replica.File, attach.Fs, attach.Name));
        Actor.Tell(new Committed(attach.Op, capability.File));
        await ReportUntil(report => report.Load.OpenForWrite == 0 && report.Missing.IsEmpty);
        using var stored = Disk.Open(capability.File, capability.Open);
        Assert.Equal(10, stored.Length);
    }

    private protected void Start(Func<FileId, Task<DirectoryId?>>? find = null)
    {
        Actors = ActorSystem.Create(
            "fs",
            ConfigurationFactory
                .ParseString(SqlitePlugins.Hocon(_folder.Of("journal.db")) + "\nakka.loglevel = WARNING")
                .WithFallback(EosSerializer.Bindings)
        );
        Directories = new Collector(Actors);
        _views = new Collector(Actors);
        GateOfRestorer = new Collector(Actors);
        var meter = Meter = new FilesystemMeter();
        var parts = new FilesystemParts(
            FilesystemCase.Identity,
            ConfigStatus.ReadWrite,
            Disk,
            meter,
            Directories.Ref,
            _views.Ref,
            SystemClock.Instance,
            Guid.NewGuid
        )
        {
            Find = find,
            Restorer = _ =>
                RestoreActor.Props(
                    GateTo(GateOfRestorer.Ref),
                    new PeerPort(TimeSpan.FromSeconds(60)),
                    new RestoreSettings(1, 10, int.MaxValue, TimeSpan.FromMilliseconds(10)),
                    DataPort.Settings.Transfers
                ),
        };
        Actor = Actors.ActorOf(FilesystemActor.Supervised(parts, Settings), FilesystemActor.NameOf(new FsId(1)));
        Gate = GateTo(Actor);

        ActorGate GateTo(IActorRef actor) =>
            new(new FsId(1), Disk, meter, actor, TimeSpan.FromSeconds(60), TimeSpan.FromSeconds(60));
    }

    private protected async Task RestartAsync()
    {
        await Actors.Terminate();
        Start();
    }

    private protected async Task<(TransferId Transfer, ReplicaRecord Record)> StoreAsync(Capability capability)
    {
        await ReportUntil(report => report.Health.Boot == BootStatus.Booted);
        var transfer = await Gate.BeginAsync(capability, CancellationToken.None);
        return (transfer, Write(capability));
    }

    private protected async Task StoreAndCommitAsync(ulong file)
    {
        var (transfer, record) = await StoreAsync(FilesystemCase.Capability(file));
        var answer = Gate.CommitAsync(new Finish(transfer, record));
        var commit = await NextDirectoryMessage<CommitFile>();
        Actor.Tell(new Committed(commit.Op, commit.File));
        await answer.WaitAsync(TimeSpan.FromSeconds(60));
    }

    private protected ReplicaRecord Write(Capability capability, Checksum? sum = null)
    {
        var record = FilesystemCase.Record(capability);
        record = record with { Checksum = sum ?? record.Checksum };
        using var upload = Disk.Begin(capability.File, capability.Open, 0, record.Checksum.Type);
        upload.Write(new byte[record.Size], 0);
        upload.Complete(record);
        return record;
    }

    /// <summary>
    /// Returns the next message of type <c>T</c> sent to a directory, skipping others such as retries.
    /// </summary>
    private protected async Task<T> NextDirectoryMessage<T>()
    {
        while (true)
            if (await Directories.Next<object>() is T said)
                return said;
    }

    /// <summary>Forwards the restore actor's next request to the filesystem actor.</summary>
    private protected async Task ForwardRestoreRequestAsync<T>()
        where T : notnull => Actor.Tell(await GateOfRestorer.Next<T>(), GateOfRestorer.LastSender);

    private protected async Task<FsReport> ReportUntil(Func<FsReport, bool> wanted)
    {
        var clock = System.Diagnostics.Stopwatch.StartNew();
        while (true)
        {
            var report = await _views.Next<FsReport>();
            if (wanted(report))
                return report;
            Assert.True(clock.Elapsed < Eventually.Timeout, $"no such report in time; the last was {report}");
        }
    }

    private protected Task FilesUntil(int count) =>
        Eventually.Is(
            () => Task.FromResult(_folder.Files()),
            _ => Directory.EnumerateFiles(Disk.Root, "0*", SearchOption.AllDirectories).Count() == count,
            $"{count} files"
        );
}
