using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Checks two replicas on a server that gains and loses disks, and then gets a second node.</summary>
[Collection(ServicesCollection.Name)]
public sealed class SingleServerTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Fact]
    public async Task Files_get_a_second_replica_with_a_second_disk_and_it_moves_to_a_second_node()
    {
        var space = await NewSpaceAsync("replica", 0);
        await space.PutAsync("small");
        await space.PutAsync("large", 600_000);
        await space.AppendAsync("large");
        Assert.All(await space.RecordsAsync(), file => Assert.Single(file.Content.Locations));
        await SaysAsync(Healthy, "health");

        await space.AddAsync(0, [0]);
        await space.WaitForAllCopiesAsync();
        Assert.Equal(2, (await space.PutAsync("small2")).Content.Locations.Length);
        Assert.Equal(2, (await space.PutAsync("large2", 600_000)).Content.Locations.Length);
        await space.AppendAsync("large2");
        await space.WaitForAllCopiesAsync();
        await SaysAsync(Healthy, "health");

        var other = (await space.AddAsync(0, [1]))[0];
        await Eventually.Is(
            space.RecordsAsync,
            files => files.All(file => file.Content.Locations.Contains(other)),
            "each file has a replica on the new node"
        );
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task With_one_working_disk_uploads_and_updates_succeed_and_are_counted_until_the_other_returns()
    {
        var space = await NewSpaceAsync("replica", 0, 0);
        await space.PutAsync("updated");
        var away = space.Filesystems[1];
        await MustAsync($"fs config {away} configstatus=off");
        await SaysAsync("WARNING: 1 file is degraded", "health");

        await space.AppendAsync("updated");
        await space.AppendAsync("updated");
        await space.PutAsync("new");

        Assert.All(await space.RecordsAsync(), file => Assert.NotEqual(away, Assert.Single(file.Content.Locations)));
        await SaysAsync("WARNING: 2 files are degraded", "health");
        await MustAsync($"fs config {away} configstatus=rw");
        await space.WaitForAllCopiesAsync();
        await SaysAsync(Healthy, "health");
    }

    [Fact]
    public async Task An_update_goes_on_when_one_of_two_disks_begins_to_fail()
    {
        var space = await NewSpaceAsync("replica", 0, 0);
        await space.PutAsync("f");
        var failing = space.Filesystems[1];
        Instance.VolumeOf(failing).FailsSyncs = true;

        await space.AppendAsync("f");
        await space.PutAsync("g");

        await space.VerifyContentsAsync();
        Assert.All(await space.RecordsAsync(), file => Assert.DoesNotContain(failing, file.Content.Locations));
        Instance.VolumeOf(failing).FailsSyncs = false;
    }

    [Fact]
    public async Task The_only_disk_can_be_replaced()
    {
        var space = await NewSpaceAsync("replica", 0);
        await space.PutManyAsync(4);
        var old = space.Filesystems[0];

        var replacement = (await space.AddAsync(0, [0]))[0];
        await Instance.Client.AdministerAsync("fs", "retire", [$"{old}"], [new("replaced", "")]);

        await SaysAsync($"(?s)^(?!.* id={old} )", "fs ls -m");
        Assert.All(await space.RecordsAsync(), file =>
            Assert.Equal(replacement, Assert.Single(file.Content.Locations))
        );
        await space.VerifyContentsAsync();
        await SaysAsync(Healthy, "health");
    }

    [Fact]
    public async Task A_drain_keeps_both_replicas_until_there_is_another_disk()
    {
        var space = await NewSpaceAsync("replica", 0, 0);
        await space.PutManyAsync(3);
        var leaving = space.Filesystems[1];

        await MustAsync($"fs config {leaving} configstatus=drain");

        await SaysAsync($" id={leaving} .*drain=failed", "fs ls -m");
        await SaysAsync("add a disk, or give up the second replica", "service status drain");
        await SaysAsync("WARNING", "health");
        Assert.All(await space.RecordsAsync(), file => Assert.Equal(2, file.Content.Locations.Length));

        await space.AddAsync(0, [0]);
        await MustAsync($"fs config {leaving} configstatus=drain");
        await SaysAsync($" id={leaving} .*configstatus=empty", "fs ls -m");
        await space.WaitForAllCopiesAsync();
    }

    [Fact]
    public async Task A_replica_moves_from_a_shared_device_to_a_new_one()
    {
        var space = await NewSpaceAsync("replica", 0, 0);
        foreach (var fs in space.Filesystems)
            Instance.VolumeOf(fs).Device = 1;
        await space.PutManyAsync(4);

        var other = (await space.AddAsync(0, [0]))[0];

        await Eventually.Is(
            space.RecordsAsync,
            files => files.All(file => file.Content.Locations.Contains(other)),
            "each file has a replica on the other device"
        );
        await space.WaitForAllCopiesAsync();
        await SaysAsync(Healthy, "health");
    }

    [Fact]
    public async Task Two_nodes_never_fall_back_to_the_disks_of_one()
    {
        var space = await NewSpaceAsync("replica", 0, 0, 1);
        await MustAsync($"fs config {space.Filesystems[2]} configstatus=ro");

        var error = await Assert.ThrowsAsync<EosException>(() => space.PutAsync("f"));

        Assert.Equal(Errno.NoSpace, error.Why);
    }
}
