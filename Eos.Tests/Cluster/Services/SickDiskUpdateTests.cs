using Eos.Client;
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

    [Fact]
    public async Task Changes_that_cannot_be_resent_fail_and_succeed_when_they_are_written_again()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        var file = await space.PutAsync("f");
        var volume = Instance.VolumeOf(file.Content.Locations[1]);
        Inject(volume, "space");
        try
        {
            var error = await Assert.ThrowsAsync<EosException>(AppendAsync);
            Assert.Contains("write them again", error.Message);
            await Eventually.Is(
                () => Instance.Client.FilesystemsAsync(),
                all => all.Rows.Any(fs => fs.Report.FailedUpdates.Contains(file.Id)),
                "the disk has reported the failure"
            );

            await AppendAsync();

            Assert.Equal(file.Content.Size + 3, (await space.RecordAsync("f")).Content.Size);
        }
        finally
        {
            Inject(volume, "nothing");
        }

        async Task AppendAsync()
        {
            var client = Instance.Client;
            await using var opened = new OpenedFile(client, client.DataPorts, space.PathOf("f"), maxReplayed: 0);
            await opened.WriteAsync(new byte[] { 1, 2, 3 }, (long)file.Content.Size);
            await opened.SyncAsync();
        }
    }

    [Fact]
    public async Task A_sparse_copy_starts_over_without_a_full_disk()
    {
        var space = await NewSpaceAsync("replica", 0, 1, 2);
        var empty = await space.PutAsync("f", 0);
        var volume = Instance.VolumeOf(empty.Content.Locations[1]);
        var bytes = HttpFiles.Bytes(1, 5000);
        Inject(volume, "space");
        try
        {
            await SparseCopy.RunAsync(
                Instance.Client,
                new MemoryStream(bytes),
                "",
                (space.PathOf("f"), empty.Id),
                default
            );
        }
        finally
        {
            Inject(volume, "nothing");
        }

        var stored = new MemoryStream();
        await Instance.Client.GetAsync(space.PathOf("f"), stored);
        Assert.Equal(bytes, stored.ToArray());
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
