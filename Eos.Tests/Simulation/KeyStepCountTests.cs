using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>Holds the cost of creating and deleting S3 keys in folders, with first-day settings.</summary>
public class KeyStepCountTests
{
    [Theory]
    [InlineData("c/0/second", 1, 1)]
    [InlineData("c/1/0", 2, 2)]
    [InlineData("deep/1/0", 3, 3)]
    [InlineData("c/0/missing", 1, 0)]
    public void A_DELETE_waits_for_one_commit_and_one_for_each_emptied_folder(string key, int trips, int commits) =>
        FirstDay.Run(async world =>
        {
            var tree = await StoreAsync(world, ["c/0/0", "c/0/second", "c/1/0", "deep/1/0"]);
            var count = await world.CountAsync(() => tree.RunAsync(tree.DeleteKey(key)));
            Assert.Equal((trips, commits), (count.RoundTrips, count.Commits));
        });

    [Theory]
    [InlineData(100, 1, 1)]
    [InlineData(250, 1, 3)]
    [InlineData(60, 3, 3)]
    public void DeleteObjects_takes_one_commit_per_folder_and_100_keys(int keysPerFolder, int folders, int commits) =>
        FirstDay.Run(async world =>
        {
            var keys = Enumerable.Range(0, keysPerFolder * folders).Select(n => $"c/{n % folders}/{n}").ToList();
            var tree = await StoreAsync(world, [.. keys, .. Enumerable.Range(0, folders).Select(n => $"c/{n}/stays")]);

            var count = await world.CountAsync(async () =>
            {
                foreach (var batch in KeyRequests.Batch(keys))
                    await tree.RunAsync(tree.DeleteKeys([.. batch]));
            });

            Assert.Equal(commits, count.Commits);
            Assert.Equal(["stays"], world.Eos.Ls(TreeRequests.PathOf("c/0")));
        });

    [Fact]
    public void DeleteObjects_prunes_sibling_folders_in_one_commit() =>
        FirstDay.Run(async world =>
        {
            var keys = Enumerable.Range(0, 10).Select(n => $"c/{n}/0").ToArray();
            var tree = await StoreAsync(world, [.. keys, "c/stays"]);

            var count = await world.CountAsync(() => tree.RunAsync(tree.DeleteKeys(keys)));

            Assert.Equal((2, keys.Length + 1), (count.RoundTrips, count.Commits));
            Assert.Equal(["stays"], world.Eos.Ls(TreeRequests.PathOf("c")));
        });

    /// <remarks>The folder commits once more, to end the handovers.</remarks>
    [Fact]
    public void Keys_that_a_snapshot_shows_share_the_commits_of_its_store() =>
        FirstDay.Run(
            async (world, snapshots) =>
            {
                var keys = Enumerable.Range(0, 48).Select(n => $"c/{n}").ToArray();
                var tree = await StoreAsync(world, [.. keys, "c/stays"]);
                snapshots.Create("second");
                world.Eos.DelaysHandoverWrites = true;

                var count = await world.CountAsync(async () =>
                {
                    await tree.RunAsync(tree.DeleteKeys(keys));
                    world.Eos.StoreHandovers();
                });

                Assert.Equal(1 + TreeSnapshotIds.StoreDirectories + 1, count.Commits);
            }
        );

    /// <remarks>The trips read the key and the bin's folder, move the file, and offer to prune the folder.</remarks>
    [Fact]
    public void A_DELETE_into_the_bin_waits_for_one_commit() =>
        FirstDay.Run(async world =>
        {
            await new TreeRequests(world).UseBinAsync();
            var tree = await StoreAsync(world, ["c/0", "c/1", "c/stays"]);
            await tree.RunAsync(tree.DeleteKey("c/0"));
            world.Eos.DelaysHandoverWrites = true;

            var count = await world.CountAsync(() => tree.RunAsync(tree.DeleteKey("c/1")));

            Assert.Equal((4, 1), (count.RoundTrips, count.Commits));
        });

    /// <remarks>The folder is missed, the bucket verified, and the folder created and started.</remarks>
    [Fact]
    public void A_PUT_into_a_new_folder_is_one_request_with_two_commits() =>
        FirstDay.Run(async world =>
        {
            var tree = await StoreAsync(world, ["c/0/0"]);
            var count = await world.CountAsync(async () => Assert.True(await tree.PutKeyAsync("c/1/0")));
            Assert.Equal((1, 6, 2, 2), (count.Requests, count.RoundTrips, count.Commits, count.Syncs));
        });

    [Fact]
    public void A_new_folder_reports_its_totals_without_a_later_commit() =>
        FirstDay.Run(async world =>
        {
            await StoreAsync(world, ["c/0/0"]);
            var folder = world.Eos.FindOwner(world.Servers.Find(TreeRequests.PathOf("c/0/0"))!.Id)!.Value;

            world.Eos.Settle();

            Assert.Equal(1, world.Eos.CommitsOf(folder));
            Assert.Equal(1ul, world.Eos.State(world.Home().Id).Tree.Files);
        });

    [Fact]
    public void A_PUT_with_outdated_bucket_settings_creates_no_folder() =>
        FirstDay.Run(async world =>
        {
            var put = new TreeRequests(world).PutKey("c/0");
            world.Set(InlineWorld.Folder, "user.changed", "1");

            var refused = Assert.IsType<Refused>(await world.Gateway.RunAsync(put));

            Assert.EndsWith(CachedBucket.StaleError.Text, refused.Text);
            Assert.Equal(ErrorReason.BucketChanged, refused.Reason);
            Assert.Empty(world.Eos.Ls(InlineWorld.Folder));
        });

    [Theory]
    [InlineData(1ul << 36, 0ul, 0)]
    [InlineData(1ul << 30, 0ul, 1)]
    [InlineData(1ul << 36, 1000ul, 1)]
    public void A_small_PUT_queries_the_quota_only_near_a_limit(ulong volume, ulong files, int queries) =>
        FirstDay.Run(async world =>
        {
            SetQuota(world, volume, files);
            var tree = await StoreAsync(world, ["c/0"]);
            Assert.True(await tree.PutKeyAsync("c/1"));
            world.Eos.SentMessages.Clear();

            Assert.True(await tree.PutKeyAsync("c/2"));

            Assert.Equal(queries, world.Eos.SentMessages.OfType<QuotaProtocol.AskQuota>().Count());
        });

    [Fact]
    public void A_lowered_quota_applies_to_the_next_small_PUT() =>
        FirstDay.Run(async world =>
        {
            var tree = await StoreAsync(world, ["c/0"]);
            Assert.True(await tree.PutKeyAsync("c/1"));
            SetQuota(world, volume: 1, files: 0);
            Assert.Equal(
                Errno.QuotaExceeded,
                Assert.IsType<Refused>(await world.Gateway.RunAsync(tree.PutKey("c/2"))).Why
            );
        });

    private static void SetQuota(InlineWorld world, ulong volume, ulong files)
    {
        var command = $"quota set --u={FirstDay.User} --v={volume} --i={files} --p={InlineWorld.Folder}";
        Assert.IsType<Report>(world.Eos.Do(Support.LabInMemory.Request(world.Eos.Head(), command)));
    }

    /// <summary>Stores keys. The disks get no later deletions, whose confirmations would be counted.</summary>
    private static async Task<TreeRequests> StoreAsync(InlineWorld world, string[] keys)
    {
        var tree = new TreeRequests(world);
        foreach (var key in keys)
            Assert.True(await tree.PutKeyAsync(key));
        await world.PauseAsync(TimeSpan.FromSeconds(3));
        world.Eos.Deleting = _ => { };
        return tree;
    }
}
