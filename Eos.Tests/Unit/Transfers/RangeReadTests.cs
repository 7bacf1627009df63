using System.Net;
using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests what a data server requests and reads for ranges of a file.</summary>
public sealed class RangeReadTests
{
    private const int Cell = StripeGeometry.CellSize;
    private const int Block = BlockTable.UsualBlockSize;
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 5_000_003);

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 2)]
    [InlineData(3, 2)]
    public async Task A_small_range_takes_one_request_for_its_bytes_even_after_stripes_have_moved(
        int shift,
        int warmUps
    )
    {
        using var files = new StripedFiles("raid6");
        var capability = WithHints(await files.StoreAsync(Bytes), shift);
        const int at = (9 * Cell) + 100;
        for (var read = 0; read <= warmUps; read++)
        {
            files.Peers.Requests.Clear();
            Assert.Equal(Bytes[at..(at + 4096)], (await files.ReadAsync(capability, 0, at, 4096)).Value);
            Assert.All(files.Peers.Requests, request => Assert.Equal(4096, request.Length));
        }
        Assert.Equal(files.Gates[1].Id, Assert.Single(files.Peers.Requests).Fs);
    }

    [Fact]
    public async Task A_whole_file_takes_one_request_per_stripe()
    {
        using var files = new StripedFiles("raid6");
        await using var file = await OpenAsync(files, WithHints(await files.StoreAsync(Bytes), 0));
        using var sent = new MemoryStream();

        Assert.Null(await file.SendAsync(System.IO.Pipelines.PipeWriter.Create(sent), default));
        Assert.Equal(Bytes, sent.ToArray());
        Assert.Equal(3, files.Peers.Requests.Count);
    }

    [Fact]
    public async Task A_vector_read_asks_all_its_stripes_before_any_has_responded()
    {
        using var files = new StripedFiles("raid6");
        await using var file = await OpenAsync(files, WithHints(await files.StoreAsync(Bytes), 0));
        files.Peers.Silent.UnionWith(files.Gates.Select(gate => gate.Id));
        using var cancel = new CancellationTokenSource();

        var reading = file.ReadVectorAsync(
            [new(Cell, new byte[9]), new(6 * Cell, new byte[9]), new(11 * Cell, new byte[9])],
            cancel.Token
        );

        Assert.Equal([2u, 3u, 4u], files.Peers.Requests.Select(request => request.Fs.Value));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Fact]
    public Task Mixed_reads_return_the_stored_bytes_despite_wrong_hints_a_lost_stripe_and_damage() =>
        Seeds.ForAllAsync(12, async seed =>
        {
            var random = new Random(seed);
            using var files = new StripedFiles("raid6");
            var bytes = Bytes[..random.Next(1, Bytes.Length >> (2 * random.Next(5)))];
            var capability = WithHints(await files.StoreAsync(bytes), random.Next(3));
            files.Flip(random.Next(6), capability.File, random.Next(bytes.Length / 4));
            files.Stop(random.Next(6));
            await using var file = await OpenAsync(files, capability);
            var next = 0;
            for (var step = 0; step < 15; step++)
            {
                var ranges = Enumerable.Range(0, random.Next(1, 6)).Select(_ => NextRange()).ToList();
                Assert.Null(await file.ReadVectorAsync(ranges, default));
                var single = NextRange();
                var (read, error) = await file.ReadAsync(single.Into, single.At, default);
                Assert.True(read > 0, error?.Text);
                foreach (var range in ranges.Append(single with { Into = single.Into[..read] }))
                    Assert.True(range.Into.Span.SequenceEqual(bytes.AsSpan((int)range.At, range.Into.Length)));
            }

            ReadTarget NextRange()
            {
                var at = random.Next(2) == 0 ? next % bytes.Length : random.Next(bytes.Length);
                next = Math.Min(bytes.Length, at + random.Next(1, 1 << random.Next(8, 21)));
                return new ReadTarget(at, new byte[next - at]);
            }
        });

    [Theory]
    [InlineData("intact", 0)]
    [InlineData("damaged", 100)]
    [InlineData("missing", 100)]
    public async Task Another_replica_supplies_only_the_range_that_the_local_one_lacks(string local, int remoteBytes)
    {
        await using var ports = await DataPorts.StartAsync(2);
        var capability = await ports.StoreAsync(5, Bytes[..(4 * Block)]);
        if (local == "damaged")
            ports.Flip(0, capability.File, Block + 7);
        if (local == "missing")
            ports.Ports[0].Gate.Disk.Delete([capability.File]);

        using var response = await GetAsync(ports, capability, $"{Block}-{Block + 99}");

        Assert.Equal(Bytes[Block..(Block + 100)], await response.Content.ReadAsByteArrayAsync());
        await Eventually.True(() => ports.Ports.All(port => port.Gate.Running.IsEmpty), "the transfers end");
        Assert.Equal([100L, remoteBytes], ports.Ports.Select(port => port.Gate.Meter.BytesRead));
    }

    [Theory]
    [InlineData("0-9", false, false, HttpStatusCode.PartialContent)]
    [InlineData("0-9,20-29", false, false, HttpStatusCode.PartialContent)]
    [InlineData("0-9,300000-300009", false, false, HttpStatusCode.InternalServerError)]
    [InlineData("0-9", true, false, HttpStatusCode.InternalServerError)]
    [InlineData("0-9", false, true, HttpStatusCode.InternalServerError)]
    public async Task Damage_outside_the_ranges_matters_only_for_a_digest_or_without_block_checksums(
        string ranges,
        bool wantsDigest,
        bool isOld,
        HttpStatusCode expected
    )
    {
        await using var ports = await DataPorts.StartAsync(1);
        var capability = await ports.StoreAsync(5, Bytes[..(4 * Block)]);
        ports.Flip(0, capability.File, 300_000);
        if (isOld)
            ports.ForgetBlocks(0, capability.File);
        if (wantsDigest)
            ports.Ports[0].Client.DefaultRequestHeaders.Add("Want-Digest", "md5");

        using var response = await GetAsync(ports, capability, ranges);

        Assert.Equal(expected, response.StatusCode);
    }

    private static Task<HttpResponseMessage> GetAsync(DataPorts ports, Capability capability, string ranges) =>
        ports
            .Ports[0]
            .Client.SendAsync(
                new(HttpMethod.Get, DataPort.Url(capability)) { Headers = { { "Range", $"bytes={ranges}" } } }
            );

    private static Capability WithHints(Capability capability, int shift) =>
        capability with
        {
            Places =
            [
                .. capability.Places.Select(place =>
                    place with
                    {
                        LikelyStripe = ((int)place.Fs.Value - 1 + shift) % 6,
                    }
                ),
            ],
        };

    private static async Task<FileReader> OpenAsync(StripedFiles files, Capability capability)
    {
        var server = files.ServerOf(files.Gates[0]);
        var from = server.Admit(DataPort.Signed(capability), CapabilityOperation.Read, null).Value!;
        return (await server.OpenReadAsync(from, false, default)).Value!;
    }
}
