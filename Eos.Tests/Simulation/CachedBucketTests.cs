using Eos.Api;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Simulation;

/// <summary>Tests when a gateway verifies the bucket that an S3 endpoint has cached, and what that costs.</summary>
public class CachedBucketTests
{
    [Theory]
    [InlineData("a/b/key", "")]
    [InlineData("key", "1")]
    public void No_folder_is_created_with_outdated_settings(string key, string upload) =>
        FirstDay.Run(async world =>
        {
            var outdated = BucketOf(world);
            var at = new KeyAddress(outdated.Path, outdated.Id, key) { Upload = upload };
            world.Set(InlineWorld.Folder, "user.changed", "1");
            var commits = world.Eos.Commits;

            Assert.Equal(CachedBucket.StaleError.Why, Assert.IsType<Refused>(await PrepareAsync(outdated)).Why);
            Assert.Equal(commits, world.Eos.Commits);
            Assert.IsType<KeyProtocol.KeyFound>(await PrepareAsync(BucketOf(world)));

            Task<IFinal?> PrepareAsync(CachedBucket bucket) =>
                world.Gateway.RunAsync(
                    new KeyProtocol.PrepareKey(world.Eos.Head(FirstDay.User), at) { Bucket = bucket }
                );
        });

    [Fact]
    public void A_deep_key_waits_no_longer_than_one_in_a_top_folder() =>
        FirstDay.Run(async world =>
        {
            world.Servers.Ask(h => new MakeDirectory(h, $"{InlineWorld.Folder}/a/b", true, null), FirstDay.User);
            var bucket = BucketOf(world);
            await PutAsync("a/first");
            await PutAsync("a/b/first");

            Assert.Equal(await PutAsync("a/second"), await PutAsync("a/b/second"));

            // Returns the simulated time until the last lookup is sent.
            async Task<TimeSpan> PutAsync(string key)
            {
                var began = world.Eos.Now;
                var waited = TimeSpan.Zero;
                world.Gateway.DelayOf = message =>
                {
                    if (message is Eos.Namespace.DirectoryProtocol.Lookup)
                        waited = world.Eos.Now - began;
                    return TimeSpan.FromMilliseconds(1);
                };
                Assert.IsType<Status>(
                    await world.Gateway.RunAsync(
                        world.Put(key, "x", FirstDay.User) with
                        {
                            Publication = new() { Bucket = bucket },
                        }
                    )
                );
                return waited;
            }
        });

    [Theory]
    [InlineData("", 0)]
    [InlineData("a/", 1)]
    [InlineData("a/b/", 2)]
    [InlineData("a/b/c/", 2)]
    public void A_nested_key_adds_at_most_two_lookups_and_no_commit(string prefix, int expected) =>
        FirstDay.Run(async world =>
        {
            world.Servers.Ask(h => new MakeDirectory(h, $"{InlineWorld.Folder}/a/b/c", true, null), FirstDay.User);
            var bucket = BucketOf(world);
            await PutAsync("first");
            var lookups = 0;
            world.Gateway.DelayOf = message =>
            {
                lookups += message is Eos.Namespace.DirectoryProtocol.Lookup ? 1 : 0;
                return TimeSpan.FromMilliseconds(1);
            };

            var count = await world.CountAsync(() => PutAsync("second"));

            Assert.Equal((expected, 1, 2), (lookups, count.Commits, count.Syncs));

            async Task PutAsync(string name) =>
                Assert.IsType<Status>(
                    await world.Gateway.RunAsync(
                        world.Put(prefix + name, "x", FirstDay.User) with
                        {
                            Publication = new() { Bucket = bucket },
                        }
                    )
                );
        });

    private static CachedBucket BucketOf(InlineWorld world) =>
        new(InlineWorld.Folder, world.Home().Id, CachedBucket.DigestOf(world.Home()));
}
