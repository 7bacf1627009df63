using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Eos.Fst;
using Eos.Host.Callers;
using Eos.Host.Http;
using Eos.Host.XRootD;
using Eos.Instance;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Support;

/// <summary>A real data port on a folder, with a fake directory that the test controls.</summary>
public sealed class DataPort : IAsyncDisposable
{
    public static readonly HttpSettings Settings = new(
        "127.0.0.1",
        0,
        0,
        256 << 10,
        1 << 20,
        0,
        TimeSpan.FromSeconds(60),
        TimeSpan.FromSeconds(60),
        TimeSpan.FromSeconds(60),
        TimeSpan.FromSeconds(60),
        TimeSpan.FromMilliseconds(100)
    )
    {
        StripePatience = TimeSpan.FromSeconds(60),
    };
    public static readonly RootSettings Root = RootSettings.From(
        new Eos.Kernel.Settings(Eos.Kernel.Settings.Reference, "eos.root")
    ) with
    {
        Port = 0,
        FstPort = 0,
    };
    private static readonly CapabilityKeys Keys = new(new CapabilityKey(1, [.. new byte[32]]), null);
    private readonly HttpDoors _endpoints;
    private int _opens;

    private DataPort(HttpDoors endpoints, FakeFilesystemGate gate)
    {
        _endpoints = endpoints;
        Gate = gate;
        Client = OwnHttp.Client($"http://127.0.0.1:{endpoints.FstPort}");
    }

    public FakeFilesystemGate Gate { get; }

    public HttpClient Client { get; }

    public int Port => _endpoints.FstPort;

    public int RootPort => _endpoints.RootFstPort;

    public static async Task<DataPort> StartAsync(
        string folder,
        HttpSettings? settings = null,
        uint id = 1,
        RootSettings? root = null
    )
    {
        var gate = new FakeFilesystemGate(new FolderDisk(folder), id);
        var parts = new DataParts(id => id == gate.Id ? gate : null, () => Keys, SystemClock.Instance);
        var health = new Health("test", ["fst"], "up", []);
        return new DataPort(
            await HttpDoors.StartAsync(
                settings ?? Settings,
                null,
                parts,
                () => health,
                null,
                CancellationToken.None,
                root: root ?? Root
            ),
            gate
        );
    }

    /// <summary>Returns the settings of a port whose instance has the given row for third-party copies.</summary>
    /// <param name="isForbidden">Whether the node's own settings forbid copies.</param>
    public static HttpSettings WithCopies(string row, bool isForbidden = false)
    {
        var network = new NetworkGuard { ForbidsCopies = isForbidden };
        network.Apply(NetworkPolicy.Closed with { Copies = CopyNetworks.Parse(row) });
        return Settings with { Network = network };
    }

    /// <summary>Returns a capability to write a new file.</summary>
    public Capability ToWrite(ulong file, ulong max = 0, ChecksumType type = ChecksumType.Adler32) =>
        new(
            CapabilityOperation.Write,
            new OpenId(new OpId(Guid.Empty, (ulong)Interlocked.Increment(ref _opens))),
            new FileId(file),
            new DirectoryId(9),
            "/eos/dev/x",
            [PlaceOf(this)],
            new CapabilityContent(
                LayoutId.Create(LayoutType.Replica, 1, type),
                new Checksum(type, ""),
                null,
                0,
                max,
                0
            ),
            new CapabilityGrant(99, 99, SystemClock.Instance.Now + CapabilityGrant.UsualLife)
        );

    /// <summary>Returns a capability to write a new file to several ports, with this port as the head.</summary>
    public Capability ToWrite(ulong file, params DataPort[] behind) =>
        ToWrite(file) with
        {
            Places = [PlaceOf(this), .. behind.Select(PlaceOf)],
            FansOut = true,
        };

    private static ReplicaPlace PlaceOf(DataPort port) =>
        new(port.Gate.Id, "127.0.0.1", port.Port) { RootPort = port.RootPort };

    /// <summary>Returns a capability to read the file of a write capability.</summary>
    public Capability ToRead(Capability written) => written with { Operation = CapabilityOperation.Read };

    /// <summary>Creates another data server for the same filesystem, without a port.</summary>
    internal DataServer ServerWith(IPeers peers) =>
        new(
            new DataServerParts(id => id == Gate.Id ? Gate : null, () => Keys, peers, SystemClock.Instance, _ => { }),
            Settings.Transfers
        );

    public static string Signed(Capability capability) => SignedCapability.Sign(capability, Keys.Current);

    public static string Url(Capability capability, string more = "") => $"/eos/dev/x?cap={Signed(capability)}{more}";

    public async Task<Capability> StoreAsync(ulong file, byte[] bytes)
    {
        var capability = ToWrite(file);
        using var answer = await Client.PutAsync(Url(capability), new ByteArrayContent(bytes));
        Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
        return ToRead(capability);
    }

    public void BeginStop() => _endpoints.BeginStop();

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _endpoints.DisposeAsync();
    }
}

/// <summary>A fake filesystem gate whose directory accepts everything by default.</summary>
public sealed class FakeFilesystemGate(IDisk disk, uint id = 1) : IFilesystemGate
{
    private long _last;

    public FsId Id => new(id);

    public IDisk Disk => disk;

    public FilesystemMeter Meter { get; } = new();

    public ConcurrentDictionary<TransferId, Capability> Running { get; } = new();

    public ConcurrentQueue<ReplicaRecord> Committed { get; } = new();

    public ConcurrentDictionary<OpenId, ReplicaRecord> Held { get; } = new();

    public ConcurrentQueue<(OpenId Open, Settlement Settlement)> Settled { get; } = new();

    /// <summary>Returns the error with which the directory rejects a commit, or null to accept it.</summary>
    public Func<ReplicaRecord, EosException?> Verdict { get; set; } = _ => null;

    /// <summary>Returns the error that the endpoint gets after an accepted commit, or null for success.</summary>
    public Func<ReplicaRecord, EosException?> AfterCommit { get; set; } = _ => null;

    /// <summary>Returns the error with which the filesystem rejects a new transfer, or null to admit it.</summary>
    public Func<Capability, EosException?> Admission { get; set; } = _ => null;

    /// <summary>Completes when no transfer is running.</summary>
    public TaskCompletionSource Idle { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<TransferId> BeginAsync(Capability capability, CancellationToken cancel)
    {
        if (Admission(capability) is { } refusal)
            throw refusal;
        var id = new TransferId((ulong)Interlocked.Increment(ref _last));
        Running[id] = capability;
        return Task.FromResult(id);
    }

    public ConcurrentQueue<ImmutableArray<FsId>> Lost { get; } = new();

    public Task CommitAsync(FilesystemProtocol.Finish upload)
    {
        var record = upload.Record;
        try
        {
            if (Verdict(record) is { } refusal)
            {
                disk.Discard(record.File, record.Open);
                throw refusal;
            }

            disk.Keep(record.File, record.Open);
            Committed.Enqueue(record);
            Lost.Enqueue(upload.Lost);
            return AfterCommit(record) is { } failure ? throw failure : Task.CompletedTask;
        }
        finally
        {
            End(upload.Transfer);
        }
    }

    internal ConcurrentQueue<FilesystemProtocol.Finish> Commits { get; } = new();

    async Task<bool> IFilesystemGate.CommitWriteAsync(FilesystemProtocol.Finish upload)
    {
        Commits.Enqueue(upload);
        await CommitAsync(upload);
        return upload.Next is not null;
    }

    public Task HoldAsync(TransferId transfer, ReplicaRecord record)
    {
        if (!Running.TryRemove(transfer, out _))
            throw new EosException(Errno.TryAgain, "no such transfer");
        Held[record.Open] = record;
        return Task.CompletedTask;
    }

    public void Settle(FileId file, OpenId open, Settlement settlement)
    {
        if (!Held.TryRemove(open, out _))
            return;
        if (settlement == Settlement.Keep)
            disk.Keep(file, open);
        else
            disk.Discard(file, open);
        Settled.Enqueue((open, settlement));
    }

    public ConcurrentQueue<(FileId File, ReplicaFault Fault)> Bad { get; } = new();

    public void FoundBad(ChainGrant replica, ReplicaFault fault) => Bad.Enqueue((replica.Capability.File, fault));

    /// <summary>Simulates the repair that an update waits for.</summary>
    public Action<ChainGrant> Repair { get; set; } = _ => { };

    Task IFilesystemGate.RepairAsync(ChainGrant replica, ReplicaFault fault, TimeSpan timeout, CancellationToken cancel)
    {
        FoundBad(replica, fault);
        Repair(replica);
        return Task.CompletedTask;
    }

    /// <summary>Returns the directory's response to an ownership query, or null for no response.</summary>
    public Func<FstProtocol.WhoOwns, FstProtocol.Owned?> Ownership { get; set; } = _ => null;

    Task<FstProtocol.Owned?> IFilesystemGate.AskDirectoryAsync(FstProtocol.WhoOwns question) =>
        Task.FromResult(Ownership(question));

    public void End(TransferId transfer)
    {
        Running.TryRemove(transfer, out _);
        if (Running.IsEmpty)
            Idle.TrySetResult();
    }
}
