using System.Net;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests files whose replicas or stripes are all damaged, each at a different offset.</summary>
public sealed class ScatteredDamageTests : IDisposable
{
    private const int Block = BlockTable.UsualBlockSize;
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_cell_is_read_from_the_stripes_that_are_intact_at_its_offset()
    {
        using var files = new StripedFiles("raid6");
        var bytes = HttpFiles.Bytes(1, 8_000_000);
        var capability = await files.StoreAsync(bytes);
        for (var stripe = 0; stripe < 6; stripe++)
            files.Flip(stripe, capability.File, 10 + (stripe * Block));
        Assert.Equal(bytes, (await files.ReadAsync(capability, 0, 0, bytes.Length)).Value);

        files.Flip(1, capability.File, 10);
        files.Flip(2, capability.File, 10);
        Assert.Equal(Errno.InputOutput, (await files.ReadAsync(capability, 0, 0, bytes.Length)).Refusal!.Why);
    }

    [Fact]
    public async Task Stripes_removed_during_a_read_are_reported_as_stale_not_as_damaged()
    {
        using var files = new StripedFiles("raid6");
        var bytes = HttpFiles.Bytes(3, 3_000_000);
        var capability = await files.StoreAsync(bytes);
        var server = files.ServerOf(files.Gates[0]);
        var admitted = server.Admit(DataPort.Signed(capability), CapabilityOperation.Read, null).Value!;
        await using var file = (await server.OpenReadAsync(admitted, false, default)).Value!;
        file.Expect(new(0, bytes.Length));
        Assert.Null((await file.ReadAsync(new byte[1], 0, default)).Refusal);
        foreach (var gate in files.Gates)
            gate.Disk.Delete([capability.File]);

        var part = new byte[1_000_000];
        for (var done = 0; done < part.Length; )
        {
            var read = await file.ReadAsync(part.AsMemory(done), done, default);
            Assert.Null(read.Refusal);
            done += read.Value;
        }
        Assert.Equal(bytes[..part.Length], part);
        Assert.Equal(Errno.Stale, (await file.ReadAsync(part, 0, default)).Refusal!.Why);
    }

    [Fact]
    public async Task Each_block_is_read_from_a_replica_in_which_it_is_intact()
    {
        await using var first = await DataPort.StartAsync(_folder.Of("first"));
        await using var second = await DataPort.StartAsync(_folder.Of("second"), id: 2);
        var bytes = HttpFiles.Bytes(2, 4 * Block);
        var written = first.ToWrite(5, second);
        using var stored = await first.Client.PutAsync(DataPort.Url(written), new ByteArrayContent(bytes));
        Assert.Equal(HttpStatusCode.Created, stored.StatusCode);
        await Eventually.Is(() => Task.FromResult(second.Gate.Settled.Count), count => count == 1, "it is kept");
        for (var block = 0; block < 4; block++)
        {
            var disk = (FolderDisk)(block % 2 == 0 ? first : second).Gate.Disk;
            using var file = File.OpenHandle(disk.PathOf(written.File), FileMode.Open, FileAccess.Write);
            RandomAccess.Write(file, [(byte)~bytes[block * Block]], block * Block);
        }

        Assert.Equal(bytes, await first.Client.GetByteArrayAsync(DataPort.Url(first.ToRead(written))));
        Assert.Equal([(written.File, ReplicaFault.Broken)], first.Gate.Bad);
    }

    [Fact]
    public async Task A_reader_reopens_its_repaired_local_replica_when_the_other_replica_is_gone()
    {
        await using var first = await DataPort.StartAsync(_folder.Of("first"));
        await using var second = await DataPort.StartAsync(_folder.Of("second"), id: 2);
        var bytes = HttpFiles.Bytes(4, 2 * Block);
        var written = first.ToWrite(5, second);
        using var stored = await first.Client.PutAsync(DataPort.Url(written), new ByteArrayContent(bytes));
        await Eventually.Is(() => Task.FromResult(second.Gate.Settled.Count), count => count == 1, "it is kept");
        var path = ((FolderDisk)first.Gate.Disk).PathOf(written.File);
        await File.WriteAllBytesAsync(path, [.. bytes[..^1], (byte)~bytes[^1]]);
        var peers = new PeersInMemory();
        peers.Add(second.Gate.Id, second.ServerWith(peers));
        var server = first.ServerWith(peers);
        var admitted = server.Admit(DataPort.Signed(first.ToRead(written)), CapabilityOperation.Read, null).Value!;
        await using var file = (await server.OpenReadAsync(admitted, false, default)).Value!;

        await File.WriteAllBytesAsync(path + ".repaired", bytes);
        File.Move(path + ".repaired", path, overwrite: true);
        second.Gate.Disk.Delete([written.File]);

        var block = new byte[Block];
        var read = await file.ReadAsync(block, Block, default);
        Assert.Null(read.Refusal);
        Assert.Equal(bytes[Block..], block);
    }
}
