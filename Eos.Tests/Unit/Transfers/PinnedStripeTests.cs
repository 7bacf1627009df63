using System.Net;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests erasure-coded files that change while they are open for reading.</summary>
public sealed class PinnedStripeTests
{
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 3_000_001);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task A_reader_keeps_its_version_through_an_append_and_a_removal(bool appends, bool removes)
    {
        using var files = new StripedFiles("raid6");
        var capability = await files.StoreAsync(Bytes);
        await using (var reader = await OpenAsync(files, capability))
        {
            if (appends)
                await files.ChangeAsync(capability, file => file.WriteAsync(Bytes.Length, new(Bytes, 0, 99), default));
            foreach (var gate in removes ? files.Gates : [])
                gate.Disk.Delete([capability.File]);

            Assert.Equal(Bytes[2_500_000..], await ReadFromAsync(reader, 2_500_000));
            Assert.Equal(Bytes, await ReadFromAsync(reader, 0));
            Assert.All(files.Gates, gate => Assert.Empty(gate.Bad));
            Assert.NotNull((await files.ReadAsync(capability, 0, 0, 1)).Refusal);
        }
        Assert.All(files.Gates, gate => Assert.Equal(0, gate.Meter.Pins.Count));
    }

    [Fact]
    public async Task A_pin_on_a_data_port_is_held_until_its_request_ends()
    {
        using var folder = new TemporaryFolder();
        await using var port = await DataPort.StartAsync(folder.Path);
        using IPeers peers = new PeerPort(Eventually.Timeout);
        var capability = await port.StoreAsync(5, Bytes);
        var grant = new ChainGrant(capability, DataPort.Signed(capability), 0) { Pin = Guid.NewGuid() };
        using (await peers.PinAsync(grant, default))
        {
            port.Gate.Disk.Delete([capability.File]);

            using var bytes = await peers.ReadAsync(grant, 1000, default);
            var first = new byte[1];
            Assert.Equal((1, Bytes[1000]), (await bytes.ReadAsync(first, default), first[0]));
            using var unpinned = await port.Client.GetAsync(DataPort.Url(capability));
            Assert.NotEqual(HttpStatusCode.OK, unpinned.StatusCode);
        }
        await Eventually.True(() => port.Gate.Meter.Pins.Count == 0, "the pin is released");
    }

    [Fact]
    public async Task An_empty_file_reports_its_modification_time()
    {
        using var files = new StripedFiles("raid6");
        var modified = new Instant(1_700_000_000_000_000_000);
        await using var reader = await OpenAsync(files, await files.StoreAsync([]) with { Modified = modified });
        Assert.Equal(modified, reader.Record.Modified);
    }

    private static async Task<FileReader> OpenAsync(StripedFiles files, Capability capability)
    {
        var server = files.ServerOf(files.Gates[0]);
        var from = server.Admit(DataPort.Signed(capability), CapabilityOperation.Read, null).Value!;
        return (await server.OpenReadAsync(from.WithPin(Guid.NewGuid()), false, default)).Value!;
    }

    private static async Task<byte[]> ReadFromAsync(FileReader reader, int offset)
    {
        var bytes = new byte[reader.Length - offset];
        for (var done = 0; done < bytes.Length; )
        {
            var read = await reader.ReadAsync(bytes.AsMemory(done), offset + done, default);
            Assert.Null(read.Refusal);
            done += read.Value;
        }
        return bytes;
    }
}
