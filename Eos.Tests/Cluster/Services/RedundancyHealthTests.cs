using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests the redundancy in <c>eos health</c>. It covers all files, so the test needs its own instance.
/// </summary>
public sealed class RedundancyHealthTests(ServiceInstance instance)
    : ServiceTest(instance),
        IClassFixture<ServiceInstance>
{
    [Fact]
    public async Task The_file_with_the_weakest_layout_determines_how_many_disks_may_fail()
    {
        var coded = await NewSpaceAsync("raid6", 0, 0, 1, 1, 2, 2);
        await coded.PutAsync("f");
        await SaysAsync("redundancy: 0 more nodes or 2 more disks may fail", "health");

        await MustAsync($"fs config {coded.Filesystems[0]} configstatus=off");
        await SaysAsync("tolerance.disks=1", "health -m");

        await (await NewSpaceAsync("plain", 0)).PutAsync("f");
        await SaysAsync("tolerance.disks=0", "health -m");
    }
}
