using Eos.Api;
using Eos.Raft;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Simulation;

/// <summary>
/// Holds the exact cost of the small requests that real clients send, with the settings of <see cref="FirstDay"/>. The
/// gateway is on a node of its own, and has the path cached.
/// </summary>
public class StepCountTests
{
    private const string Key = "data/2024/f";

    private sealed record Steps(int Messages, int RoundTrips, int Commits, int Syncs);

    /// <remarks>No snapshot shows the replaced file, so it needs no further commit.</remarks>
    [Theory]
    [InlineData("data/2024/new")]
    [InlineData(Key)]
    public void A_PUT_stores_the_replicas_and_commits(string name) =>
        Check(new(Messages: 6, RoundTrips: 2, Commits: 1, Syncs: 2), world =>
            RunAsync(world, world.Put(name, "x", FirstDay.User))
        );

    /// <remarks>A folder's name and the bucket's settings are looked up while the disks sync.</remarks>
    [Theory]
    [InlineData("new", 6)]
    [InlineData("data/new", 8)]
    [InlineData("data/2024/new", 10)]
    [InlineData(Key, 10)]
    public void An_S3_PUT_waits_for_no_step_of_its_bucket(string key, int messages) =>
        Check(new(messages, RoundTrips: 2, Commits: 1, Syncs: 2), world =>
            RunAsync(world, new TreeRequests(world).PutKey(key))
        );

    /// <remarks>The endpoint sends the same request with and without <c>Range</c>.</remarks>
    [Fact]
    public void An_S3_GET_looks_up_the_key_beside_its_bucket_and_reads_one_replica() =>
        Check(new(Messages: 6, RoundTrips: 2, Commits: 0, Syncs: 0), async world =>
        {
            var key = new KeyAddress(InlineWorld.Folder, world.Home().Id, Key);
            var find = new KeyProtocol.FindKey(world.Eos.Head(FirstDay.User), key, "")
            {
                WantsBucket = true,
                Opens = true,
                TakesBytes = true,
            };
            var found = Assert.IsType<KeyProtocol.KeyFound>(await world.Gateway.RunAsync(find));
            Assert.Equal(Key, System.Text.Encoding.ASCII.GetString(found.Opened!.Bytes.Span));
        });

    /// <remarks>The new directory starts after the response, and stores nothing until its first change.</remarks>
    [Fact]
    public void A_mkdir_waits_for_one_commit() =>
        Check(new(Messages: 4, RoundTrips: 1, Commits: 1, Syncs: 0), async world =>
        {
            await RunAsync(
                world,
                new MakeDirectory(world.Eos.Head(FirstDay.User), $"{InlineWorld.Folder}/sub", false, null)
            );
            await world.PauseAsync(TimeSpan.FromMilliseconds(2));
        });

    [Fact]
    public void A_remove_takes_one_commit() =>
        Check(new(Messages: 2, RoundTrips: 1, Commits: 1, Syncs: 0), world =>
            RunAsync(world, new RemoveFile(world.Eos.Head(FirstDay.User), TreeRequests.PathOf(Key)))
        );

    /// <remarks>The ticket of the create replaces the lookup and the quota query of the upload.</remarks>
    [Fact]
    public void A_create_on_a_mount_commits_the_name_and_then_the_data() =>
        Check(new(Messages: 10, RoundTrips: 4, Commits: 2, Syncs: 2), async world =>
            await RunAsync(world, await world.CreateByMountAsync("data/2024/new", "x", FirstDay.User))
        );

    [Fact]
    public void A_Raft_entry_takes_two_messages_per_follower_and_one_sync_per_member()
    {
        var leader = new OneMember();
        leader.Leads();
        Assert.Empty(Acknowledge().OfType<Send>());

        var proposed = leader.Do(now => new Propose(now, 1, 1, new byte[1]));
        Assert.Equal((2, 1), (proposed.OfType<Send>().Count(), proposed.OfType<Persist>().Count()));
        Assert.DoesNotContain(Acknowledge(), effect => effect is Send or Persist); // The commit index is not sent.

        var follower = new OneMember();
        var batch = proposed.OfType<Persist>().Single().Batches[0] with { First = LogPosition.Start.Index.Next };
        var append = new Append(batch.Term, LogPosition.Start, [batch], LogIndex.None, follower.Now);
        var appended = follower.Receives(OneMember.Second, append);
        Assert.Equal(
            (1, 1),
            (appended.OfType<Send>().Count(), appended.OfType<Persist>().Count(write => !write.Batches.IsEmpty))
        );

        List<Effect> Acknowledge() =>
            [
                .. ((MemberId[])[OneMember.Second, OneMember.Third]).SelectMany(peer =>
                    leader.Receives(peer, new Appended(leader.State.Term, leader.State.Log.Last.Index, leader.Now))
                ),
            ];
    }

    private static async Task RunAsync(InlineWorld world, IRequest request) =>
        Assert.True(await world.Gateway.RunAsync(request) is Status or Done);

    /// <summary>Counts the steps of a request that follows an upload, and so carries its orders to keep.</summary>
    private static void Check(Steps expected, Func<InlineWorld, Task> request) =>
        FirstDay.Run(async world =>
        {
            await RunAsync(world, new TreeRequests(world).PutKey(Key));
            world.Eos.Deleting = _ => { }; // The disks confirm deletions later, and many at once.
            var count = await world.CountAsync(() => request(world));
            Assert.Equal(expected, new(count.Messages, count.RoundTrips, count.Commits, count.Syncs));
        });
}
