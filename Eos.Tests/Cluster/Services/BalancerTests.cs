using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Checks that filesystems, groups and geotags are balanced without changing their files.</summary>
[Collection(ServicesCollection.Name)]
public sealed class BalancerTests(ServiceInstance instance) : ServiceTest(instance)
{
    /// <summary>The file size: 2% of a disk's capacity.</summary>
    private const int Size = (int)(SmallVolume.Capacity / 50);

    [Fact]
    public async Task The_balancer_reduces_the_deviation_of_a_group_below_the_threshold()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var before = await space.PutManyAsync(12, Size);
        var third = (await space.AddAsync(0, [2]))[0];
        await BalanceAsync(space, "balancer", "threshold=5");

        await SaysAsync($@"name={space.Name}.0 .*maxdev.stat.statfs.filled=[0-4]\.", "group ls -m");
        await space.WaitForAllCopiesAsync();
        var after = await space.RecordsAsync();
        Assert.InRange(after.Count(file => file.Content.Locations.Contains(third)), 6, 7);
        Assert.Equal(
            before.Select(file => (file.Id, file.Times, file.Open)),
            after.Select(file => (file.Id, file.Times, file.Open))
        );
    }

    [Fact]
    public async Task The_group_balancer_evens_out_the_usage_of_groups()
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        await space.PutManyAsync(10, Size);
        var others = await space.AddAsync(1, [0, 1]);
        await SaysAsync(
            "groups_over_threshold=1 groupbalancer.groups_under_threshold=1",
            $"space groupbalancer status {space.Name} -m"
        );
        await BalanceAsync(space, "groupbalancer", "min_file_size=1k");

        await SaysAsync("Over Threshold: 0\n.*Under Threshold: 0", $"space groupbalancer status {space.Name}");
        await space.WaitForAllCopiesAsync();
        Assert.InRange((await space.RecordsAsync()).Count(file => file.Content.Locations.All(others.Contains)), 3, 4);
    }

    [Fact]
    public async Task A_disabled_geotag_gets_no_files_and_the_geobalancer_fills_it_once_enabled()
    {
        var space = await NewSpaceAsync("plain", 0);
        var far = (await space.AddAsync(0, [1], "far::rack1"))[0];
        await MustAsync($"geosched disabled add far plct {space.Name}.0");
        Assert.All(await space.PutManyAsync(10, Size), file => Assert.DoesNotContain(far, file.Content.Locations));

        await SaysAsync($"fsid={far} placement=off", $"geosched show tree {space.Name}.0 -m");

        await MustAsync($"geosched disabled rm far plct {space.Name}.0");
        await BalanceAsync(space, "geobalancer", "threshold=5");
        await Eventually.Is(
            space.RecordsAsync,
            files => files.Count(file => file.Content.Locations.Contains(far)) == 3,
            "three files move"
        );
        await space.WaitForAllCopiesAsync();
    }

    [Theory]
    [InlineData("balancer=maybe", "must be on or off")]
    [InlineData("groupbalancer.engine=foo", "must be std, minmax or freespace")]
    [InlineData("balancer.threshold=101", "from 0 to 100")]
    [InlineData("scheduler.type=best", "roundrobin")]
    public Task An_invalid_space_setting_is_rejected(string setting, string reason) =>
        AssertFailsAsync(Errno.Invalid, reason, $"space config default space.{setting}");

    private async Task BalanceAsync(TestSpace space, string balancer, string setting)
    {
        await Eventually.Is(
            async () =>
                (await Instance.Client.FilesystemsAsync())
                    .Rows.Where(fs => space.Filesystems.Contains(fs.Id))
                    .Sum(fs => (long)fs.Report.Usage.Used)
                - (await space.RecordsAsync()).Sum(file => (long)file.Content.Layout.PhysicalOf(Size)),
            unreported => unreported == 0,
            "the filesystems have reported their files"
        );
        await MustAsync($"space config {space.Name} space.balancer.update.interval=1");
        await MustAsync($"space config {space.Name} space.{balancer}.{setting}");
        await SetAsync($"space config {space.Name} space.{balancer}=", "on", "off");
    }
}
