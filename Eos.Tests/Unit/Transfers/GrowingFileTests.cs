using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests data servers that read a file while it is appended to or overwritten.</summary>
public sealed class GrowingFileTests
{
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 3_000_001);
    private static readonly byte[] Line = HttpFiles.Bytes(2, 99);

    [Theory]
    [InlineData("replica", true)]
    [InlineData("replica", false)]
    [InlineData("raid6", true)]
    [InlineData("raid6", false)]
    public async Task A_damaged_block_comes_from_other_locations_after_appends(string layout, bool opensFirst)
    {
        using var files = new StripedFiles(layout);
        var old = await files.StoreAsync(Bytes) with { CountsAppends = true };
        files.Flip(0, old.File, 300_000);
        var early = opensFirst ? await OpenAsync(files, old, 0, pins: false) : default;

        await AppendAsync(files, await AppendAsync(files, old));

        await using var reader = (opensFirst ? early : await OpenAsync(files, old, 0, pins: false)).Value!;
        var read = new byte[Bytes.Length];
        Assert.Null(await reader.ReadVectorAsync([new(0, read)], default));
        Assert.True(read.SequenceEqual(Bytes));
        Assert.Equal((Bytes.Length, old.Content.Checksum), ((int)reader.Length, reader.Record.Checksum));
        Assert.Contains((old.File, ReplicaFault.Broken), files.Gates[0].Bad);
    }

    [Theory]
    [InlineData("replica", true, 2u)]
    [InlineData("raid6", true, 2u)]
    [InlineData("replica", false, 0u)]
    [InlineData("raid6", false, 0u)]
    public async Task Every_location_counts_appends_if_the_format_allows_it(string layout, bool counts, uint expected)
    {
        using var files = new StripedFiles(layout);
        var file = await files.StoreAsync(Bytes[..1000]) with { CountsAppends = counts };

        file = await AppendAsync(files, await AppendAsync(files, file));
        Assert.All(files.Gates, gate => Assert.Equal(expected, gate.Disk.FindRecord(file.File)!.Appends));

        await files.ChangeAsync(file, update => update.WriteAsync(990, new(Line), default));
        Assert.All(files.Gates, gate => Assert.Equal(0u, gate.Disk.FindRecord(file.File)!.Appends));
    }

    [Theory]
    [InlineData("replica")]
    [InlineData("raid6")]
    public Task Readers_get_one_version_and_fail_only_after_old_bytes_have_changed(string layout) =>
        Seeds.ForAllAsync(4, async seed =>
        {
            var random = new Random(seed);
            using var files = new StripedFiles(layout);
            List<byte[]> contents = [Bytes[..random.Next(2, 1 << random.Next(16, 22))]];
            List<Capability> versions = [await files.StoreAsync(contents[0]) with { CountsAppends = true }];
            var readers = new List<FileReader>();
            var oldestPrefix = 0;
            for (var step = 0; step < 10; step++)
            {
                var (version, bytes) = await ChangeAsync(files, versions[^1], contents[^1], random);
                if (!bytes.AsSpan().StartsWith(contents[^1]))
                    oldestPrefix = versions.Count;
                versions.Add(version);
                contents.Add(bytes);

                files.Stop(random.Next(2 * files.Gates.Length));
                var wanted = random.Next(Math.Max(0, versions.Count - 3), versions.Count);
                var server = random.Next(files.Gates.Length);
                var (opened, error) = await OpenAsync(files, versions[wanted], server, pins: random.Next(3) == 0);
                Assert.True(wanted < oldestPrefix || opened?.Record.Generation == wanted, error?.Text);
                if (opened is not null)
                    readers.Add(opened);
                foreach (var reader in readers)
                {
                    var generation = (int)reader.Record.Generation;
                    await CheckRangeAsync(reader, contents[generation], mayFail: generation < oldestPrefix, random);
                }
                files.Stop();
            }

            foreach (var reader in readers)
                await reader.DisposeAsync();
            Assert.All(files.Gates, gate => Assert.Empty(gate.Bad));
        });

    [Fact]
    public async Task A_data_port_describes_its_version_to_a_peer()
    {
        await using var ports = await DataPorts.StartAsync(1);
        using IPeers peers = new PeerPort(Eventually.Timeout);
        var file = await ports.StoreAsync(5, Line);
        var grant = new ChainGrant(file, DataPort.Signed(file), 0);

        var record = await peers.DescribeAsync(grant, default);

        Assert.Equal((file.Open, (ulong)Line.Length), (record!.Open, record.Size));
        ports.Ports[0].Gate.Disk.Delete([file.File]);
        Assert.Null(await peers.DescribeAsync(grant, default));
    }

    private static async Task CheckRangeAsync(FileReader reader, byte[] expected, bool mayFail, Random random)
    {
        Assert.Equal(expected.Length, reader.Length);
        var at = random.Next(expected.Length);
        var end = random.Next(2) == 0 ? expected.Length : random.Next(at + 1, expected.Length + 1);
        var read = new byte[end - at];

        if (await reader.ReadVectorAsync([new(at, read)], default) is { } error)
            Assert.True(mayFail, error.Text);
        else
            Assert.True(expected.AsSpan(at..end).SequenceEqual(read));
    }

    /// <summary>Makes a random update, of which most are appends that nothing declares as such.</summary>
    private static async Task<(Capability, byte[])> ChangeAsync(
        StripedFiles files,
        Capability file,
        byte[] old,
        Random random
    )
    {
        var added = HttpFiles.Bytes(random.Next(), random.Next(1, 1 << random.Next(4, 20)));
        var within = random.Next(old.Length);
        var page = old.Length / 4096 * 4096;
        (int Length, int At, byte[] Written) change = random.Next(8) switch
        {
            0 => (old.Length, within, [(byte)~old[within]]),
            1 => (within, within, [(byte)~old[within], .. added]),
            2 => (old.Length, page, [.. old[page..], .. added]),
            3 => (old.Length + added.Length, 0, []),
            _ => (old.Length, old.Length, added),
        };

        var next = await files.ChangeAsync(file, async update =>
        {
            Assert.Null(await update.SetLengthAsync(change.Length, default));
            Assert.Null(await update.WriteAsync(change.At, new(change.Written), default));
        });
        var bytes = old[..Math.Min(old.Length, change.Length)];
        Array.Resize(ref bytes, (int)next.Content.Size!.Value);
        change.Written.CopyTo(bytes, change.At);
        return (next, bytes);
    }

    private static Task<Capability> AppendAsync(StripedFiles files, Capability file) =>
        files.ChangeAsync(file, update => update.WriteAsync(update.Length, new(Line), default));

    private static Task<TransferOutcome<FileReader>> OpenAsync(StripedFiles files, Capability file, int at, bool pins)
    {
        var server = files.ServerOf(files.Gates[at]);
        var admission = server.Admit(DataPort.Signed(file), CapabilityOperation.Read, null).Value!;
        return server.OpenReadAsync(pins ? admission.WithPin(Guid.NewGuid()) : admission, alone: false, default);
    }
}
