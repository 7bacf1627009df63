using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests disk failures for uploads whose data is sent with the open request, as a mount does.</summary>
[Collection(ServicesCollection.Name)]
public sealed class CarriedUploadTests(ServiceInstance instance) : ServiceTest(instance)
{
    [Theory]
    [InlineData(Errno.NoSpace, true)]
    [InlineData(Errno.NoSpace, false)]
    [InlineData(Errno.InputOutput, true)]
    [InlineData(Errno.InputOutput, false)]
    public async Task A_full_disk_or_a_failed_sync_fails_the_upload_and_keeps_the_old_file(Errno why, bool hasPacks)
    {
        var space = await (hasPacks ? NewPackedSpaceAsync("plain", 0) : NewSpaceAsync("plain", 0));
        var old = await space.PutAsync("f");
        var (volume, disk) = (Instance.VolumeOf(space.Filesystems[0]), Instance.DiskOf(space.Filesystems[0]));
        var bytes = HttpFiles.Bytes(9, 3000);

        volume.IsFull = why == Errno.NoSpace;
        volume.FailsSyncs = why == Errno.InputOutput;
        var redirect = Assert.IsType<Redirect>(await CarryAsync());
        var refusal = await Assert.ThrowsAsync<TransferFault>(() =>
            Instance.Client.DataPorts.PutAsync(redirect, new MemoryStream(bytes), (ulong)bytes.Length, null, default)
        );
        volume.IsFull = volume.FailsSyncs = false;

        Assert.Equal(why, refusal.Why);
        await space.VerifyContentsAsync();
        var found = disk.Survey().ToList();
        Assert.Equal([old.Id], found.SelectMany(folder => folder.Kept.Concat(folder.Complete)).Select(r => r.File));
        Assert.Empty(found.SelectMany(folder => folder.Partial));

        Assert.Equal(3000ul, Assert.IsType<Status>(await CarryAsync()).Entry.Size);
        var read = new MemoryStream();
        await Instance.Client.GetAsync(space.PathOf("f"), read);
        Assert.Equal(bytes, read.ToArray());

        Task<IFinal> CarryAsync() =>
            Instance.Client.AskAsync<IFinal>(
                head => new OpenWrite(head, space.PathOf("f"), (ulong)bytes.Length, true, null)
                {
                    Source = new() { Bytes = bytes },
                },
                default
            );
    }
}
