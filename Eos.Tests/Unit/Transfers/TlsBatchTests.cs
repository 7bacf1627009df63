using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Host.Http;
using Eos.Host.Resp;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Connections;

namespace Eos.Tests.Unit;

/// <summary>Connects a data port's client to a server's middleware by TLS, and counts the calls below it.</summary>
public sealed class TlsBatchTests : IAsyncLifetime
{
    private const int SocketBufferBytes = 1 << 20;

    private readonly Direction _up = new();
    private readonly Direction _down = new();
    private BatchingTlsStream _client = null!;
    private IDuplexPipe _server = null!;

    public async Task InitializeAsync()
    {
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UnixEpoch.AddYears(100)
        );
        _client = new BatchingTlsStream(new PipeStream(new Transport(_down.Input, _up)));
        var connection = new DefaultConnectionContext { Transport = new Transport(_up.Input, _down) };
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "test",
            RemoteCertificateValidationCallback = (_, shown, _, _) => certificate.Equals(shown),
        };

        await Task.WhenAll(
            _client.AuthenticateAsClientAsync(options),
            RecordBatches.CollectAsync(connection, AcceptAsync)
        );
        _server = connection.Transport;
        _up.Sends = _down.Sends = 0;

        async Task AcceptAsync(ConnectionContext plain)
        {
            var tls = new SslStream(new PipeStream(new Transport(plain.Transport.Input, plain.Transport.Output)));
            await tls.AuthenticateAsServerAsync(certificate);
            plain.Transport = new Transport(PipeReader.Create(tls), PipeWriter.Create(tls));
            await RecordBatches.SendAsync(plain, _ => Task.CompletedTask);
        }
    }

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task A_write_of_many_records_takes_one_send_in_each_direction()
    {
        await ExchangeAsync(HttpFiles.Bytes(1, 200_000));

        Assert.Equal((1, 1), (_up.Sends, _down.Sends));
    }

    [Fact]
    public Task Writes_of_any_length_arrive_whole_without_a_later_write() =>
        Seeds.RunAsync(async seed =>
        {
            var random = new Random(seed);
            foreach (var limit in (int[])[1, 16 << 10, 240 << 10, 480 << 10, random.Next(1, 2 * SocketBufferBytes)])
                await ExchangeAsync(HttpFiles.Bytes(seed, limit + random.Next(2)));
        });

    [Fact]
    public void The_output_tells_its_unflushed_bytes_as_a_JSON_response_requires()
    {
        _server.Output.Write("{}"u8);

        Assert.Equal((true, 2L), (_server.Output.CanGetUnflushedBytes, _server.Output.UnflushedBytes));
    }

    [Fact]
    public async Task A_peer_that_does_not_read_holds_up_the_writer_until_that_cancels()
    {
        using var cancel = new CancellationTokenSource();
        var bytes = new byte[2 * SocketBufferBytes];
        Task[] writes =
        [
            _client.WriteAsync(bytes, cancel.Token).AsTask(),
            _server.Output.WriteAsync(bytes, cancel.Token).AsTask(),
        ];
        Assert.DoesNotContain(writes, write => write.IsCompleted);

        await cancel.CancelAsync();
        foreach (var write in writes)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
    }

    [Fact]
    public async Task A_read_ends_when_it_is_canceled_and_when_the_connection_is_closed()
    {
        using var cancel = new CancellationTokenSource();
        var read = _client.ReadAsync(new byte[1], cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);

        await _down.CompleteAsync();
        Assert.Equal(0, await _client.ReadAsync(new byte[1]));
    }

    private async Task ExchangeAsync(byte[] bytes)
    {
        var (up, down) = (new byte[bytes.Length], new byte[bytes.Length]);
        await Task.WhenAll(_client.WriteAsync(bytes).AsTask(), _server.Input.AsStream().ReadExactlyAsync(up).AsTask());
        await Task.WhenAll(_server.Output.WriteAsync(bytes).AsTask(), _client.ReadExactlyAsync(down).AsTask());
        Assert.True(up.AsSpan().SequenceEqual(bytes) && down.AsSpan().SequenceEqual(bytes));
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>One direction of a connection, which counts the flushes that carry data.</summary>
    private sealed class Direction : PipeWriter
    {
        private readonly Pipe _pipe = new(new(pauseWriterThreshold: SocketBufferBytes, resumeWriterThreshold: 1));

        public PipeReader Input => _pipe.Reader;

        public int Sends { get; set; }

        public override void Advance(int bytes) => _pipe.Writer.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => _pipe.Writer.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _pipe.Writer.GetSpan(sizeHint);

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            Sends += _pipe.Writer.UnflushedBytes > 0 ? 1 : 0;
            return _pipe.Writer.FlushAsync(cancellationToken);
        }

        public override void CancelPendingFlush() => _pipe.Writer.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => _pipe.Writer.Complete(exception);
    }
}
