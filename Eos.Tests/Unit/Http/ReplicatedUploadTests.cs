using System.Net;
using System.Net.Sockets;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests uploads through a head to three data ports, each with its own disk.</summary>
public sealed class ReplicatedUploadTests : IAsyncLifetime
{
    private DataPorts _all = null!;

    private IReadOnlyList<DataPort> Ports => _all.Ports;

    private DataPort Head => Ports[0];

    public async Task InitializeAsync() => _all = await DataPorts.StartAsync(3);

    public async Task DisposeAsync() => await _all.DisposeAsync();

    private Capability Chain(ulong file) => _all.Chain(file);

    private async Task NothingIsLeftAsync()
    {
        await Eventually.Is(
            () => Task.FromResult(string.Join('\n', _all.OnDisks)),
            left => left.Length == 0,
            "nothing is left on any disk"
        );
        Assert.All(Ports, port => Assert.Empty(port.Gate.Held));
        Assert.Empty(Head.Gate.Committed);
    }

    private static async Task<(HttpStatusCode Status, string? Errno, string? Failed)> PutAsync(
        DataPort port,
        Capability capability,
        HttpContent body,
        string more = ""
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, DataPort.Url(capability, more)) { Content = body };
        using var answer = await port.Client.SendAsync(request);
        return (answer.StatusCode, Header(answer, FstProtocol.ErrnoHeader), Header(answer, FstProtocol.FailedHeader));
    }

    private static string? Header(HttpResponseMessage answer, string name) =>
        answer.Headers.TryGetValues(name, out var values) ? values.Single() : null;

    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 2)]
    [InlineData(5_000_000, 3)] // with a file of page checksums
    public async Task All_replicas_store_the_data_and_the_head_commits_once(int size, int filesOfReplica)
    {
        var bytes = HttpFiles.Bytes(size, size);
        var capability = Chain(7);
        Assert.Equal(
            (HttpStatusCode.Created, null, null),
            await PutAsync(Head, capability, new ByteArrayContent(bytes))
        );
        Assert.Single(Head.Gate.Committed);
        foreach (var port in Ports)
        {
            await Eventually.Is(
                () => Task.FromResult(port.Gate.Held.Count),
                held => held == 0,
                "the head's word arrives"
            );
            using var stored = port.Gate.Disk.Open(capability.File, capability.Open);
            var read = new byte[size + 1];
            Assert.Equal((size, (ulong)size), (stored.ReadUnchecked(read, 0), stored.Record.Size));
            Assert.Equal(bytes, read[..size]);
            Assert.Equal(Head.Gate.Committed.Single(), stored.Record with { Blocks = null });
        }
        Assert.Empty(Head.Gate.Running);
        Assert.Equal(Ports.Count * filesOfReplica, _all.OnDisks.Count());
    }

    [Fact]
    public async Task A_body_of_unknown_length_is_sent_to_all_replicas()
    {
        using var body = new StreamContent(new MemoryStream(HttpFiles.Bytes(3, 2_000_000)));
        body.Headers.ContentLength = null;
        using var request = new HttpRequestMessage(HttpMethod.Put, DataPort.Url(Chain(8))) { Content = body };
        request.Headers.TransferEncodingChunked = true;
        using var answer = await Head.Client.SendAsync(request);
        Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
        Assert.Equal(2_000_000ul, Head.Gate.Committed.Single().Size);
    }

    [Fact]
    public async Task An_error_at_the_last_replica_fails_the_upload_and_leaves_no_data()
    {
        Ports[2].Gate.Admission = _ => new EosException(Errno.NoSpace, "filesystem 3 is full");
        Assert.Equal(
            (HttpStatusCode.InsufficientStorage, "28", "3"),
            await PutAsync(Head, Chain(9), new ByteArrayContent(new byte[1000]))
        );
        await NothingIsLeftAsync();
    }

    [Fact]
    public async Task An_upload_to_an_offline_server_names_that_server_and_leaves_no_data()
    {
        var capability = Chain(10);
        await Ports[1].DisposeAsync();
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "70", "2"),
            await PutAsync(Head, capability, new ByteArrayContent(new byte[1000]))
        );
        await NothingIsLeftAsync();
    }

    /// <summary>The server accepts the connection but reads nothing, like a suspended process.</summary>
    [Fact]
    public async Task An_upload_to_a_stalled_server_names_that_server_and_leaves_no_data()
    {
        await using var head = await DataPort.StartAsync(
            _all.Folder("head"),
            DataPort.Settings with
            {
                PeerTimeout = TimeSpan.FromSeconds(1),
            },
            id: 9
        );
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var capability = head.ToWrite(16, Ports[1]);
        capability = capability with
        {
            Places =
            [
                capability.Places[0],
                capability.Places[1] with
                {
                    Port = ((IPEndPoint)silent.LocalEndpoint).Port,
                },
            ],
        };
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "70", "2"),
            await PutAsync(head, capability, new ByteArrayContent(new byte[64 << 20]))
        );
        await NothingIsLeftAsync();
        Assert.Empty(head.Gate.Running);
    }

    /// <summary>
    /// Bytes are changed or lost between the head and the next server, which holds its copy until the head drops it.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_server_that_stored_different_data_fails_the_upload_and_no_data_is_left(bool areLost)
    {
        using var way = new HttpListener();
        var port = FreePort.Take(1)[0];
        way.Prefixes.Add($"http://127.0.0.1:{port}/");
        way.Start();
        var passing = PassAsync();
        var capability = Head.ToWrite(15, Ports[1]);
        capability = capability with { Places = [capability.Places[0], capability.Places[1] with { Port = port }] };
        Assert.Equal(
            (HttpStatusCode.InternalServerError, "5", "2"),
            await PutAsync(Head, capability, new ByteArrayContent(new byte[1000]))
        );
        await Eventually.True(
            () => Ports[1].Gate.Settled.Contains((capability.Open, Settlement.Drop)),
            "it was held there"
        );
        await NothingIsLeftAsync();
        await passing.WaitAsync(Eventually.Timeout);

        async Task PassAsync()
        {
            using var client = OwnHttp.Client();
            for (var request = 0; request < 2; request++)
                await PassOneAsync(client, await way.GetContextAsync()); // the upload, then the request to drop it
        }

        async Task PassOneAsync(HttpClient client, HttpListenerContext asked)
        {
            var body = new MemoryStream();
            await asked.Request.InputStream.CopyToAsync(body);
            var bytes = body.ToArray();
            if (bytes.Length > 0)
                bytes[0] ^= 1;
            using var onward = new HttpRequestMessage(
                new HttpMethod(asked.Request.HttpMethod),
                $"http://127.0.0.1:{Ports[1].Port}{asked.Request.RawUrl}"
            );
            onward.Content = new ByteArrayContent(areLost && bytes.Length > 0 ? bytes[1..] : bytes);
            using var answer = await client.SendAsync(onward);
            asked.Response.StatusCode = (int)answer.StatusCode;
            foreach (var name in new[] { "Digest", FstProtocol.SizeHeader })
                if (Header(answer, name) is { } value)
                    asked.Response.Headers[name] = value;
            asked.Response.Close();
        }
    }

    [Fact]
    public async Task An_upload_aborted_by_the_client_leaves_no_data_on_any_server()
    {
        using var broken = new StreamContent(new BreakingStream(3_000_000));
        using var request = new HttpRequestMessage(HttpMethod.Put, DataPort.Url(Chain(11))) { Content = broken };
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => Head.Client.SendAsync(request));
        await NothingIsLeftAsync();
        Assert.All(Ports, port => Assert.Empty(port.Gate.Settled)); // A chunked body must not appear complete.
    }

    [Fact]
    public async Task An_upload_with_a_wrong_checksum_leaves_no_data_on_any_server()
    {
        Assert.Equal(
            (HttpStatusCode.BadRequest, "22", null),
            await PutAsync(Head, Chain(12), new ByteArrayContent(new byte[1000]), "&eos.checksum=12345678")
        );
        await NothingIsLeftAsync();
    }

    [Fact]
    public async Task A_commit_rejected_by_the_directory_leaves_no_data_on_any_server()
    {
        Head.Gate.Verdict = _ => new EosException(Errno.Busy, "another upload came later");
        Assert.Equal(
            (HttpStatusCode.Conflict, "16", null),
            await PutAsync(Head, Chain(13), new ByteArrayContent(new byte[1000]))
        );
        await NothingIsLeftAsync();
    }

    [Fact]
    public async Task An_upload_sent_to_a_server_other_than_the_head_is_forbidden()
    {
        var capability = Chain(14);
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await PutAsync(Ports[1], capability, new ByteArrayContent(new byte[10]))).Status
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await PutAsync(Ports[1], capability, new ByteArrayContent(new byte[10]), "&eos.chain=2")).Status
        );
        Assert.Equal(
            HttpStatusCode.Forbidden,
            (await PutAsync(Ports[1], capability, new ByteArrayContent(new byte[10]), "&eos.chain=9")).Status
        );
        await NothingIsLeftAsync();
    }

    /// <summary>A stream that returns some bytes and then fails.</summary>
    private sealed class BreakingStream(int size) : MemoryStream(new byte[size])
    {
        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            var read = await base.ReadAsync(buffer, cancellationToken);
            return read > 0 ? read : throw new IOException("the source broke");
        }

        public override async Task CopyToAsync(Stream destination, int bufferSize, CancellationToken cancellationToken)
        {
            await destination.WriteAsync(ToArray(), cancellationToken);
            await destination.FlushAsync(cancellationToken);
            throw new IOException("the source broke");
        }

        public override bool CanSeek => false;
    }
}
