using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests the commands that drop and move replicas when one of two has undetected damage.</summary>
public sealed class DamagedReplicaTests(ReplicaNodes nodes) : IClassFixture<ReplicaNodes>
{
    private static readonly byte[] Bytes = HttpFiles.Bytes(3, 5000);
    private readonly string _directory = $"/eos/dev/{Guid.NewGuid():N}";

    private string Path => $"{_directory}/f";

    private EosClient Client => nodes.Members[0].Client;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Adjustreplica_drops_the_bad_replica_and_keeps_the_good_one(int damaged)
    {
        var (file, _, good) = await StoreAndDamageAsync(damaged);
        await Client.ChangeLayoutAsync(Path, stripes: 1);

        await Client.AdjustReplicasAsync(Path);

        Assert.Equal(good, Assert.Single((await RecordAsync()).Content.Locations));
        Assert.True(IsGood(good, file));
    }

    [Fact]
    public async Task Adjustreplica_drops_nothing_if_no_replica_is_good()
    {
        var (file, _, good) = await StoreAndDamageAsync(0);
        Damage(good, file);
        await Client.ChangeLayoutAsync(Path, stripes: 1);

        var refusal = await Assert.ThrowsAsync<EosException>(() => Client.AdjustReplicasAsync(Path));

        Assert.Equal(Errno.InputOutput, refusal.Why);
        Assert.Equal(2, (await RecordAsync()).Content.Locations.Length);
    }

    [Fact]
    public async Task The_only_good_replica_is_dropped_only_after_the_other_is_repaired()
    {
        var (file, bad, good) = await StoreAndDamageAsync(0);

        var refusal = await Assert.ThrowsAsync<EosException>(() => Client.DropReplicaAsync(Path, good));

        Assert.Equal(Errno.InputOutput, refusal.Why);
        await Eventually.True(() => IsGood(bad, file), "the bad replica is repaired");
        await Client.DropReplicaAsync(Path, good);
        Assert.Equal(bad, Assert.Single((await RecordAsync()).Content.Locations));
    }

    [Fact]
    public async Task Moving_a_damaged_replica_copies_from_the_good_one()
    {
        var (file, bad, good) = await StoreAndDamageAsync(0);
        var third = nodes.Members.Select(m => new FsId((uint)m.Number)).Single(fs => fs != bad && fs != good);

        await Client.CopyReplicaAsync(Path, bad, third, moves: true);

        await Eventually.Is(RecordAsync, f => !f.Content.Locations.Contains(bad), "the source is dropped");
        await Eventually.True(() => IsGood(third, file), "the copy gets its name after the directory has accepted it");
    }

    private async Task<(FileId File, FsId Bad, FsId Good)> StoreAndDamageAsync(int damaged)
    {
        await Client.MakeDirectoryAsync(_directory);
        await Client.SetAttributesAsync(_directory, [new("sys.forced.layout", "replica")]);
        await Client.PutAsync(Path, new MemoryStream(Bytes));
        var file = await RecordAsync();
        var places = file.Content.Locations;
        await Eventually.True(() => places.All(fs => IsGood(fs, file.Id)), "both replicas are in place");
        Damage(places[damaged], file.Id);
        return (file.Id, places[damaged], places[1 - damaged]);
    }

    private async Task<FileRecord> RecordAsync() =>
        Assert.IsType<GatewayProtocol.FileInformation>(await Client.InfoAsync(Path)).File;

    private string PathOf(FsId fs, FileId file) => nodes.Members.Single(m => m.Number == fs.Value).Disk.PathOf(file);

    private bool IsGood(FsId fs, FileId file) =>
        File.Exists(PathOf(fs, file)) && Bytes.SequenceEqual(File.ReadAllBytes(PathOf(fs, file)));

    private void Damage(FsId fs, FileId file) =>
        File.WriteAllBytes(PathOf(fs, file), [(byte)~Bytes[0], .. Bytes.AsSpan(1)]);
}
