using Eos.Client;
using Eos.Kernel;
using Eos.Mount;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests the requests that a mount sends for the reads of one descriptor.</summary>
public sealed class StoredReaderTests : IAsyncLifetime
{
    private const int KernelRead = 128 << 10;
    private static readonly byte[] Bytes = HttpFiles.Bytes(1, 12 << 20);

    private DataPorts _ports = null!;
    private StoredReader _reader = null!;
    private int _requests;

    public async Task InitializeAsync()
    {
        _ports = await DataPorts.StartAsync(2);
        var client = _ports.Client();
        await client.PutAsync("/eos/dev/x", new MemoryStream(Bytes));
        var stored = _ports.Ports[0].Gate.Committed.Single();
        var entry = new Entry("x", EntryKind.File, stored.File.Value, default, stored.Size, 2, stored.Checksum);
        _reader = new StoredReader(new Node(3, entry) { FullPath = "/eos/dev/x" }, client);
        _ports.Ports[0].Gate.Admission = _ =>
        {
            Interlocked.Increment(ref _requests);
            return null;
        };
    }

    public async Task DisposeAsync()
    {
        _reader.Dispose();
        await _ports.DisposeAsync();
    }

    [Fact]
    public async Task Interleaved_streams_each_get_read_ahead_among_random_reads()
    {
        for (var step = 0; step < 32; step++)
        {
            await ReadAsync(step * KernelRead, KernelRead);
            await ReadAsync((6 << 20) + (step * KernelRead), KernelRead);
            await ReadAsync(Bytes.Length - 4096 - (step * 8192), 4096);
        }
        Assert.Equal(4 + 4 + 32, _requests);
    }

    [Fact]
    public async Task An_open_and_reads_of_a_header_and_a_footer_transfer_nothing_else()
    {
        await _reader.BeginAsync(MountRetries.For(_reader.Client), downloads: false);
        await ReadAsync(0, 4096);
        await ReadAsync(Bytes.Length - 8192, 8192);

        Assert.Equal(4096 + 8192, _ports.Ports[0].Gate.Meter.BytesRead);
        Assert.False(_reader.HasReadWholeFile);
    }

    [Fact]
    public async Task A_program_that_reads_whole_files_needs_one_request()
    {
        _reader.ExpectsWholeFile = true;
        for (var at = 0; at < Bytes.Length; at += KernelRead)
            await ReadAsync(at, KernelRead);

        Assert.Equal(1, _requests);
        Assert.True(_reader.HasReadWholeFile);
    }

    [Fact]
    public Task Concurrent_reads_with_skips_and_seeks_return_the_stored_bytes() =>
        Seeds.RunAsync(seed =>
        {
            var scheduler = new MountScheduler();
            return Task.WhenAll(
                Enumerable
                    .Range(seed, 20)
                    .Select(one => scheduler.Tasks.StartNew(() => WanderAsync(new Random(one))).Unwrap())
            );
        });

    [Fact]
    public async Task Readers_share_the_mutex_and_keep_their_order_with_writers()
    {
        var mutex = new AsyncFifoMutex();
        var first = await mutex.AcquireSharedAsync();
        var second = mutex.AcquireSharedAsync();
        var writer = mutex.AcquireAsync();
        var late = mutex.AcquireSharedAsync();
        Assert.Equal((true, false, false), (second.IsCompleted, writer.IsCompleted, late.IsCompleted));

        first.Dispose();
        (await second).Dispose();
        using (await writer)
            Assert.False(late.IsCompleted);
        (await late).Dispose();
    }

    private async Task WanderAsync(Random random)
    {
        var at = random.Next(Bytes.Length);
        for (var step = 0; step < 30; step++)
        {
            at =
                (at + random.GetItems([0, 0, 0, 0, random.Next(KernelRead), random.Next(Bytes.Length)], 1)[0])
                % Bytes.Length;
            var count = Math.Min(random.Next(1, KernelRead), Bytes.Length - at);
            await ReadAsync(at, count);
            at += count;
        }
    }

    private async Task ReadAsync(int at, int count)
    {
        var read = new byte[count];
        await _reader.ReadAsync(at, read, MountRetries.For(_reader.Client));
        Assert.True(read.AsSpan().SequenceEqual(Bytes.AsSpan(at, count)), $"wrong bytes at {at}");
    }
}
