using System.Net;
using System.Net.Sockets;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests that the client fails over to another data server when one fails.</summary>
public sealed class TransferTests : IAsyncLifetime
{
    private const string Path = "/eos/dev/x";
    private static readonly byte[] Bytes = HttpFiles.Bytes(4, 5 << 20);
    private DataPorts _ports = null!;
    private EosClient _client = null!;

    public async Task InitializeAsync() => _client = (_ports = await DataPorts.StartAsync(3)).Client();

    public async Task DisposeAsync() => await _client.DisposeAsync(); // This also disposes the ports.

    private async Task<byte[]> GetAsync(ByteRange? range = null)
    {
        var target = new MemoryStream();
        Assert.Equal(await _client.GetAsync(Path, target, range), target.Length);
        return target.ToArray();
    }

    private FsId[][] Excluded =>
        [.. _ports.Opened.Select(o => o is OpenWrite w ? w.Excluded.ToArray() : [.. ((OpenRead)o).Excluded])];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_upload_fails_over_from_a_dead_server_and_later_transfers_exclude_that_server(int dead)
    {
        await _ports.Ports[dead].DisposeAsync();
        var stored = await _client.PutAsync(Path, new MemoryStream(Bytes));
        Assert.Equal(
            ((ulong)Bytes.Length, ChecksumStream.Compute(ChecksumType.Adler32, Bytes)),
            (stored.Size, stored.Checksum)
        );
        Assert.Equal(Bytes, await GetAsync());
        await _client.PutAsync(Path + "2", new MemoryStream(Bytes));
        FsId gone = new((uint)dead + 1);
        Assert.Equal(
            [
                [],
                [gone],
                [gone],
                [gone],
            ],
            Excluded
        );
    }

    /// <summary>The server accepts connections but reads nothing, like a suspended process.</summary>
    [Fact]
    public async Task An_upload_fails_over_from_a_stalled_server()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        _ports.Transfer = new(
            4,
            TimeSpan.FromMilliseconds(1),
            TimeSpan.FromSeconds(1),
            TimeSpan.FromMinutes(5),
            1 << 20
        );
        _ports.Replaced[_ports.Ports[0].Gate.Id] = ((IPEndPoint)silent.LocalEndpoint).Port;
        var bytes = new byte[64 << 20]; // larger than all buffers in between
        Assert.Equal((ulong)bytes.Length, (await _client.PutAsync(Path, new MemoryStream(bytes))).Size);
        Assert.Equal(
            [
                [],
                [new FsId(1)],
            ],
            Excluded
        );
    }

    [Fact]
    public async Task An_unseekable_stream_is_resent_only_while_the_consumed_data_is_still_buffered()
    {
        await _ports.Ports[0].DisposeAsync();
        await _client.PutAsync(Path, new UnseekableSource(Bytes)); // The server fails before any data is read.
        Assert.Equal(Bytes, await GetAsync());

        var second = _ports.Ports[1].Gate;
        second.Verdict = _ => new EosException(Errno.InputOutput, "the disk failed in the end");
        var failure = await Assert.ThrowsAsync<EosException>(() => _client.PutAsync(Path, new UnseekableSource(Bytes)));
        Assert.Equal(Errno.InputOutput, failure.Why);
        Assert.Contains("can't be read again", failure.Message);
    }

    [Fact]
    public async Task A_small_unseekable_stream_is_resent_after_a_late_failure()
    {
        var tries = 0;
        _ports.Ports[0].Gate.Verdict = _ =>
            tries++ == 0 ? new EosException(Errno.InputOutput, "the disk failed in the end") : null;
        await _client.PutAsync(Path, new UnseekableSource(Bytes[..100_000]));
        Assert.Equal(Bytes[..100_000], await GetAsync());
    }

    [Fact]
    public async Task An_upload_gives_up_after_the_max_number_of_attempts_and_reports_the_last_error()
    {
        foreach (var port in _ports.Ports)
            port.Gate.Admission = c =>
                c.Operation == CapabilityOperation.Write ? new EosException(Errno.NoDevice, "no disk") : null;
        var failure = await Assert.ThrowsAsync<EosException>(() => _client.PutAsync(Path, new MemoryStream(Bytes)));
        Assert.Equal(Errno.NoDevice, failure.Why);
        Assert.Empty(_ports.OnDisks);
    }

    [Fact]
    public async Task An_error_that_concerns_the_file_itself_is_not_retried()
    {
        foreach (var port in _ports.Ports)
            port.Gate.Verdict = _ => new EosException(Errno.Busy, "another upload came later");
        Assert.Equal(
            Errno.Busy,
            (await Assert.ThrowsAsync<EosException>(() => _client.PutAsync(Path, new MemoryStream(Bytes)))).Why
        );
        Assert.Single(_ports.Opened);
    }

    [Fact]
    public async Task A_file_whose_commit_response_was_lost_is_not_stored_twice()
    {
        var gate = _ports.Ports[0].Gate;
        gate.AfterCommit = _ => new EosException(Errno.TryAgain, "the outcome is not known");
        var stored = await _client.PutAsync(Path, new MemoryStream(Bytes), new PutOptions(Overwrite: false));
        Assert.Equal(gate.Committed.Single().File, stored.File);
        Assert.Single(_ports.Opened);
    }

    [Fact]
    public async Task A_file_that_was_renamed_before_its_commit_response_was_lost_is_not_stored_twice()
    {
        var gate = _ports.Ports[0].Gate;
        gate.AfterCommit = _ =>
        {
            _ports.Unlink(Path);
            return new EosException(Errno.TryAgain, "the outcome is not known");
        };

        var stored = await _client.PutAsync(Path, new UnseekableSource(Bytes[..100_000]));

        var only = Assert.Single(_ports.Ports.SelectMany(port => port.Gate.Committed));
        Assert.Equal((only.File, 100_000ul), (stored.File, stored.Size));
    }

    [Fact]
    public async Task An_error_of_the_source_stream_is_thrown_to_the_caller_without_a_retry()
    {
        var failure = await Assert.ThrowsAsync<IOException>(() =>
            _client.PutAsync(Path, new UnseekableSource(Bytes, breaksAtEnd: true), new PutOptions(Size: 6 << 20))
        );
        Assert.Equal("the source broke", failure.Message);
        Assert.Single(_ports.Opened);
    }

    [Fact]
    public async Task A_download_that_breaks_off_resumes_from_the_next_replica()
    {
        var stored = await _client.PutAsync(Path, new MemoryStream(Bytes));
        _ports.ForgetBlocks(0, stored.File);
        _ports.Flip(0, stored.File, Bytes.Length - 1); // This byte is never sent; all earlier bytes are correct.
        Assert.Equal(Bytes, await GetAsync());
        Assert.Equal(
            [
                [],
                [],
                [new FsId(1)],
            ],
            Excluded
        );

        var oneWay = new UnseekableTarget();
        await _client.GetAsync(Path, oneWay);
        Assert.Equal(Bytes, oneWay.Taken.ToArray());
    }

    [Fact]
    public async Task Corrupt_data_already_received_is_fetched_again_or_fails_an_unseekable_target()
    {
        var stored = await _client.PutAsync(Path, new MemoryStream(Bytes));
        _ports.ForgetBlocks(0, stored.File);
        _ports.Flip(0, stored.File, 5);
        Assert.Equal(Bytes, await GetAsync());
        Assert.Equal(
            Errno.InputOutput,
            (await Assert.ThrowsAsync<EosException>(() => _client.GetAsync(Path, new UnseekableTarget()))).Why
        );
    }

    [Fact]
    public async Task A_range_is_read_from_an_available_replica()
    {
        await _client.PutAsync(Path, new MemoryStream(Bytes));
        await _ports.Ports[0].DisposeAsync();
        Assert.Equal(Bytes[1000..2001], await GetAsync(new ByteRange(1000, 2000)));
        Assert.Equal(Bytes[1000..], await GetAsync(new ByteRange(1000, null)));
    }

    private sealed class UnseekableSource(byte[] bytes, bool breaksAtEnd = false) : MemoryStream(bytes)
    {
        public override bool CanSeek => false;

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            var read = await base.ReadAsync(buffer, cancellationToken);
            return read > 0 || !breaksAtEnd ? read : throw new IOException("the source broke");
        }
    }

    private sealed class UnseekableTarget : MemoryStream
    {
        public MemoryStream Taken { get; } = new();

        public override bool CanSeek => false;

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        ) => Taken.WriteAsync(buffer, cancellationToken);
    }
}
