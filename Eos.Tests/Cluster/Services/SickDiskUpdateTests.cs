using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests updates of a file that has a copy on a disk that fails, hangs or is full.</summary>
public sealed class SickDiskUpdateTests(ServiceInstance instance)
    : ServiceTest(instance),
        IClassFixture<ServiceInstance>
{
    [Theory]
    [InlineData("replica", 3, "syncs")]
    [InlineData("replica", 3, "space")]
    [InlineData("replica", 3, "hang")]
    [InlineData("rs:2+1", 4, "syncs")]
    [InlineData("rs:2+1", 4, "space")]
    [InlineData("rs:2+2", 4, "syncs")]
    public async Task An_update_goes_on_without_a_sick_disk(string layout, int disks, string fault)
    {
        var space = await NewSpaceAsync(layout, [.. Enumerable.Range(0, disks)]);
        var sick = (await space.PutAsync("f", 300_000)).Content.Locations[0];
        var volume = Instance.VolumeOf(sick);
        Inject(volume, fault);
        try
        {
            await space.AppendAsync("f");

            await Eventually.Is(
                () => space.RecordAsync("f"),
                file => !file.Content.Locations.Contains(sick),
                "the file has left the disk"
            );
            await space.VerifyContentsAsync();
        }
        finally
        {
            Inject(volume, "nothing");
        }
    }

    [Theory]
    [InlineData("syncs", Errno.InputOutput)]
    [InlineData("space", Errno.NoSpace)]
    public async Task The_error_is_that_of_the_disk_and_says_that_no_other_can_take_over(string fault, Errno why)
    {
        var space = await NewSpaceAsync("replica", 0, 1);
        var volume = Instance.VolumeOf((await space.PutAsync("f")).Content.Locations[0]);
        Inject(volume, fault);

        var error = await Assert.ThrowsAsync<EosException>(() => space.AppendAsync("f"));

        Inject(volume, "nothing");
        Assert.Equal(why, error.Why);
        Assert.Contains(OpenUpdate.NoTakeover, error.Message);
        await space.VerifyContentsAsync();
    }

    private static void Inject(SmallVolume volume, string fault)
    {
        volume.FailsSyncs = fault == "syncs";
        volume.IsFull = fault == "space";
        if (fault == "hang")
            volume.Responsive.Reset();
        else
            volume.Responsive.Set();
    }
}
