using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Runs alone, because copies share a sync only if they arrive within 20 ms of real time.</summary>
[Collection(AloneCollection.Name)]
public sealed class BatchedConversionTests(ServiceInstance instance)
    : ServiceTest(instance),
        IClassFixture<ServiceInstance>
{
    [Theory]
    [InlineData("replica:2", 2)]
    [InlineData("rs:2+1", 3)]
    public async Task Small_files_are_converted_in_batches_that_share_commits_and_syncs(string layout, int copies)
    {
        const int Files = 160;
        var space = await NewPackedSpaceAsync("plain", [.. Enumerable.Range(0, copies)]);
        await space.FillAsync(Files);
        await space.PutAsync("large", 1_100_000);
        await SetAsync("convert config set status=", "on", "off");
        await SetAsync("convert config set max-thread-pool-size=", "1", "100");

        // The large file blocks the converter until all small files are queued.
        var volumes = space.Filesystems.ConvertAll(Instance.VolumeOf);
        volumes.ForEach(volume => volume.Writable.Reset());
        await ConvertAsync("large");
        await Eventually.True(() => volumes.Any(volume => volume.Waiting > 0), "its conversion waits");
        await Task.WhenAll(Enumerable.Range(0, Files).Select(i => ConvertAsync($"f{i}")));
        var start = await Instance.LastCommitAsync();
        var earlierSyncs = Syncs();
        volumes.ForEach(volume => volume.Writable.Set());
        await Eventually.Is(
            space.RecordsAsync,
            files => files.All(file => file.Content.Locations.Length == copies),
            "all are converted"
        );
        await space.WaitForAllCopiesAsync();
        var syncs = Syncs() - earlierSyncs;
        var entries = await Instance.CountJobCommitsAsync(space.Directory, start);

        // Unbatched, a copy takes 0.7 to 0.9 syncs; batched, 0.3.
        Assert.InRange(syncs, 1, Files * copies / 2);
        Assert.InRange(entries, 1, 2 * Files);

        int Syncs() => volumes.Sum(volume => volume.SyncsOfPacks);

        Task ConvertAsync(string file) => MustAsync($"file convert {space.PathOf(file)} {layout}");
    }
}
