using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Three nodes that store two replicas of every file.</summary>
public sealed class ReplicaNodes : IAsyncLifetime
{
    private const int Count = 3;
    private readonly TemporaryFolder _folder = new();
    private LoopbackCluster _cluster = null!;

    public List<EosMember> Members { get; } = [];

    public async Task InitializeAsync()
    {
        SQLitePCL.Batteries_V2.Init();
        _cluster = await LoopbackCluster.Start(
            Count,
            """
            akka.cluster.roles = ["mgm", "fst"]
            eos.fst.report-interval = 200ms
            eos.views.offline-after = 10s
            eos.namespace.tick-interval = 500ms
            """,
            EosNode.Configuration
        );
        for (var i = 0; i < Count; i++)
            Members.Add(await EosMember.StartAsync(_cluster[i], i + 1, _folder, "default.0"));
        foreach (var member in Members)
            await Eventually.Is(
                () => member.Client.FilesystemsAsync(),
                a => a.Rows.Count(r => r.Active == Activity.Online) == Count,
                $"node {member.Number} sees all filesystems"
            );
    }

    /// <summary>Stops a member abruptly, without leaving the cluster.</summary>
    public async Task CrashAsync(EosMember member)
    {
        Members.Remove(member);
        await _cluster.Crash(member.System);
        await member.DisposeAsync();
    }

    public async Task DisposeAsync()
    {
        foreach (var member in Members)
            await member.DisposeAsync();
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }
}

/// <summary>Tests a file's replicas under disk and node failures. Each test uses its own file.</summary>
public sealed class ReplicaTests(ReplicaNodes shared) : IClassFixture<ReplicaNodes>, IAsyncLifetime
{
    private static readonly byte[] Bytes = HttpFiles.Bytes(9, 300_000);
    private static int _last;
    private readonly string _directory = $"/eos/dev/d{Interlocked.Increment(ref _last)}";
    private ReplicaNodes? _own;

    private string Path => $"{_directory}/f";

    private List<EosMember> Members => (_own ?? shared).Members;

    public async Task InitializeAsync()
    {
        await Client.MakeDirectoryAsync(_directory);
        await Client.SetAttributesAsync(
            _directory,
            [new("sys.forced.layout", "replica"), new("sys.forced.nstripes", "2")]
        );
        await Client.PutAsync(Path, new MemoryStream(Bytes));
    }

    public Task DisposeAsync() => _own?.DisposeAsync() ?? Task.CompletedTask;

    private EosClient Client => Members[0].Client;

    private EosMember Of(FsId fs) => Members.Single(m => m.Number == (int)fs.Value);

    private async Task<GatewayProtocol.FileInformation> InfoAsync() =>
        Assert.IsType<GatewayProtocol.FileInformation>(await Client.InfoAsync(Path));

    private string PathOf(FsId fs, FileId file) => Of(fs).Disk.PathOf(file);

    private async Task AssertReadableAsync()
    {
        foreach (var member in Members)
        {
            var got = new MemoryStream();
            await member.Client.GetAsync(Path, got);
            Assert.Equal(Bytes, got.ToArray());
        }
    }

    [Fact]
    public async Task In_place_writes_take_effect_on_both_replicas_when_synced()
    {
        var before = await InfoAsync();
        var changed = (byte[])Bytes.Clone();
        await using var file = Client.Open(Path);
        foreach (var at in new[] { 10, 280_000, 299_990 })
        {
            var piece = HttpFiles.Bytes(at, 100);
            Array.Resize(ref changed, Math.Max(changed.Length, at + piece.Length));
            piece.CopyTo(changed, at);
            await file.WriteAsync(piece, at);
        }
        Assert.Equal(Bytes, await GetAsync()); // not visible before the sync
        await file.SyncAsync();
        Assert.Equal(changed, await GetAsync());
        var part = new byte[200];
        Assert.Equal(100, await file.ReadAsync(part, changed.Length - 100));
        Assert.Equal(changed[^100..], part[..100]);

        for (var i = 0; i < 10; i++) // a different replica may be the head each time
        {
            await file.WriteAsync("x"u8.ToArray(), i);
            await file.SyncAsync();
        }
        "xxxxxxxxxx"u8.CopyTo(changed);
        await file.SetLengthAsync(5);
        Assert.Equal(5, await file.ReadAsync(part, 0));
        var after = await InfoAsync();
        Assert.Equal(
            (before.File.Id, 5ul, 12u),
            (after.File.Id, after.File.Content.Size, after.File.Content.Generation)
        );
        foreach (var fs in after.File.Content.Locations)
            await Eventually.True(
                () => File.ReadAllBytes(PathOf(fs, after.File.Id)).AsSpan().SequenceEqual(changed.AsSpan(0, 5)),
                $"filesystem {fs} has the changes"
            );

        async Task<byte[]> GetAsync()
        {
            var got = new MemoryStream();
            await Members[1].Client.GetAsync(Path, got);
            return got.ToArray();
        }
    }

    /// <summary>Waits until the file has the expected number of intact replicas, and returns their locations.</summary>
    private async Task<ImmutableArray<FsId>> WaitForIntactReplicasAsync(int replicas = 2)
    {
        var info = await Eventually.Is(
            InfoAsync,
            i =>
                i.File.Content.Locations.Length == replicas
                && i.File.Content.Locations.All(fs =>
                    File.Exists(PathOf(fs, i.File.Id)) && Bytes.SequenceEqual(File.ReadAllBytes(PathOf(fs, i.File.Id)))
                ),
            $"{replicas} whole replicas"
        );
        return info.File.Content.Locations;
    }

    private async Task<FstProtocol.FsFaults> FaultsAsync(FsId fs) =>
        (await Client.FilesystemsAsync()).Rows.Single(r => r.Id == fs).Report.Usage.Faults;

    private Task WaitForFaultsAsync(FsId fs, Func<FstProtocol.FsFaults, bool> wanted) =>
        Eventually.Is(() => FaultsAsync(fs), wanted, "the report tells it");

    [Fact]
    public async Task A_file_has_replicas_on_two_nodes_and_removing_it_deletes_both()
    {
        var places = await WaitForIntactReplicasAsync();
        Assert.Equal(2, places.Distinct().Count());
        Assert.Equal(2u, (await Client.StatAsync(Path)).Replicas);
        Assert.All(await Client.CheckReplicasAsync(await InfoAsync()), state => Assert.Null(state.Problem));

        var file = (await InfoAsync()).File.Id;
        await Client.RemoveAsync(Path);
        await Eventually.True(() => places.All(fs => !File.Exists(PathOf(fs, file))), "all bytes are deleted");
    }

    [Fact]
    public async Task A_flipped_bit_is_reported_and_repaired_once_it_is_read()
    {
        var fs = (await WaitForIntactReplicasAsync())[0];
        var before = await FaultsAsync(fs);
        var path = PathOf(fs, (await InfoAsync()).File.Id);
        var bad = File.ReadAllBytes(path);
        bad[1000] ^= 4;
        File.WriteAllBytes(path, bad);
        await AssertReadableAsync();
        await Client.VerifyReplicasAsync(Path); // all reads may have used the good replica
        await WaitForFaultsAsync(fs, faults => faults.Broken > before.Broken && faults.Open == 0);
        await WaitForIntactReplicasAsync();
    }

    [Fact]
    public async Task Verify_can_adopt_the_size_and_checksum_of_one_replica_and_the_other_is_updated()
    {
        var fs = (await WaitForIntactReplicasAsync())[1];
        var file = (await InfoAsync()).File.Id;
        var more = Bytes.Append((byte)7).ToArray();
        File.WriteAllBytes(PathOf(fs, file), more);
        await Client.VerifyReplicasAsync(
            Path,
            fs,
            corrects: FstProtocol.Correction.Size | FstProtocol.Correction.Checksum
        );
        await Eventually.Is(
            () => Client.StatAsync(Path),
            s => s.Size == (ulong)more.Length,
            "the namespace has the size"
        );
        await Client.VerifyReplicasAsync(Path);
        await Eventually.True(
            () =>
                Members.Count(m =>
                    File.Exists(m.Disk.PathOf(file)) && more.SequenceEqual(File.ReadAllBytes(m.Disk.PathOf(file)))
                ) == 2,
            "both have the bytes"
        );
        Assert.All(await Client.CheckReplicasAsync(await InfoAsync()), state => Assert.Null(state.Problem));
    }

    [Fact]
    public async Task A_missing_replica_is_detected_by_check_and_recreated_by_adjustreplica()
    {
        var places = await WaitForIntactReplicasAsync();
        var before = await FaultsAsync(places[1]);
        var info = await InfoAsync();
        File.Delete(PathOf(places[1], info.File.Id));
        Assert.Equal(
            Errno.InputOutput,
            (await Client.CheckReplicasAsync(info)).Single(s => s.Problem is not null).Problem!.Why
        );
        await AssertReadableAsync();

        File.Delete(PathOf(places[1], info.File.Id));
        await Client.AdjustReplicasAsync(Path);
        Assert.Equal(places.ToArray(), (await WaitForIntactReplicasAsync()).ToArray());
        await WaitForFaultsAsync(places[1], faults => faults.Missing > before.Missing && faults.Open == 0);
    }

    [Fact]
    public async Task A_dropped_replica_is_deleted_and_adjustreplica_creates_a_replacement()
    {
        var file = (await InfoAsync()).File.Id;

        // The new location may be the old filesystem, whose deletion may not be acknowledged yet.
        for (var round = 0; round < 20; round++)
        {
            var place = (await WaitForIntactReplicasAsync())[0];
            await Client.DropReplicaAsync(Path, place);
            await Eventually.True(() => !File.Exists(PathOf(place, file)), "the bytes are deleted");
            Assert.Equal(GatewayProtocol.ReplicaDeed.Make, Assert.Single(await Client.AdjustReplicasAsync(Path)).Deed);
        }

        await WaitForIntactReplicasAsync();
        await AssertReadableAsync();
    }

    [Fact]
    public async Task A_replica_can_be_copied_and_moved_to_another_filesystem()
    {
        var places = await WaitForIntactReplicasAsync();
        var third = Members.Select(m => new FsId((uint)m.Number)).First(fs => !places.Contains(fs));
        Assert.Equal(
            Errno.NoEntry,
            (await Assert.ThrowsAsync<EosException>(() => Client.CopyReplicaAsync(Path, third, places[0]))).Why
        );
        Assert.Equal(
            Errno.Exists,
            (await Assert.ThrowsAsync<EosException>(() => Client.CopyReplicaAsync(Path, places[0], places[1]))).Why
        );
        await Client.CopyReplicaAsync(Path, places[0], third);
        Assert.Contains(third, await WaitForIntactReplicasAsync(3));

        await Client.DropReplicaAsync(Path, places[1]);
        var file = (await InfoAsync()).File.Id;
        await Eventually.True(() => !File.Exists(PathOf(places[1], file)), "the bytes are deleted");
        await Client.CopyReplicaAsync(Path, places[0], places[1], moves: true);
        await Eventually.Is(InfoAsync, i => !i.File.Content.Locations.Contains(places[0]), "the source is given up");
        await Eventually.True(() => !File.Exists(PathOf(places[0], file)), "its bytes are deleted");
        await AssertReadableAsync();
    }

    [Fact]
    public async Task Adjustreplica_adds_a_replica_after_the_layout_is_changed_to_require_more()
    {
        await WaitForIntactReplicasAsync();
        await Client.ChangeLayoutAsync(Path, stripes: 3);
        Assert.Equal(3, (await InfoAsync()).File.Content.Layout.Stripes);
        Assert.Equal(GatewayProtocol.ReplicaDeed.Make, Assert.Single(await Client.AdjustReplicasAsync(Path)).Deed);
        await WaitForIntactReplicasAsync(3);
        Assert.Equal(
            Errno.Invalid,
            (await Assert.ThrowsAsync<EosException>(() => Client.ChangeLayoutAsync(Path, stripes: 17))).Why
        );
    }

    [Fact]
    public async Task The_replica_on_a_lost_node_is_recreated_on_another_node()
    {
        _own = new ReplicaNodes();
        await _own.InitializeAsync();
        await InitializeAsync();
        var lost = (await WaitForIntactReplicasAsync()).First(fs => fs != new FsId(1));
        await _own.CrashAsync(Of(lost));
        await AssertReadableAsync();
        await Eventually.Is(
            () => Client.FilesystemsAsync(),
            a => a.Rows.Single(r => r.Id == lost).Active == Activity.Offline,
            "the view knows"
        );
        await Eventually.Is(() => Client.AdjustReplicasAsync(Path), work => work.Length == 1, "a replica is ordered");
        Assert.DoesNotContain(lost, await WaitForIntactReplicasAsync());
        await AssertReadableAsync();
    }
}
