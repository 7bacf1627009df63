using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>
/// Tests a node without sharding and remoting: gateway, directories, view, a filesystem on a real folder, and both HTTP
/// ports.
/// </summary>
public sealed class WholeNodeTests : IAsyncLifetime
{
    private static readonly CapabilityKeys Keys = new(new CapabilityKey(1, [.. new byte[32]]), null);
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<FsId, IFilesystemGate> _gates = [];
    private FolderDisk _disk = null!;
    private ActorSystem _system = null!;
    private HttpDoors _data = null!;
    private HttpDoors _names = null!;
    private EosInProcess _eos = null!;
    private HttpClient _http = null!;

    public async Task InitializeAsync()
    {
        SQLitePCL.Batteries_V2.Init();
        _disk = new FolderDisk(Directory.CreateDirectory(_folder.Of("mount")).FullName);
        var clock = SystemClock.Instance;
        var health = new Health("test", [], "up", []);
        _system = ActorSystem.Create(
            "eos",
            ConfigurationFactory
                .ParseString(SqlitePlugins.Hocon(_folder.Of("journal.db")) + "\nakka.loglevel = WARNING")
                .WithFallback(EosSerializer.Bindings)
        );
        _data = await HttpDoors.StartAsync(
            DataPort.Settings,
            null,
            new DataParts(_gates.GetValueOrDefault, () => Keys, clock) { Carried = Transfers.InlineReads.Of(_system) },
            () => health,
            null,
            CancellationToken.None
        );
        _eos = new EosInProcess(_system, clock, ActorRefs.Nobody);

        var identity = FilesystemCase.Identity with { Host = "127.0.0.1", Port = _data.FstPort, Path = _disk.Root };
        var meter = new FilesystemMeter();
        var parts = new FilesystemParts(
            identity,
            FstProtocol.ConfigStatus.ReadWrite,
            _disk,
            meter,
            _eos.Directories,
            _eos.Views,
            clock,
            Guid.NewGuid
        );
        var actor = _system.ActorOf(
            FilesystemActor.Supervised(
                parts,
                FilesystemSettings.From(new Kernel.Settings(Kernel.Settings.Reference, "eos.fst"))
            ),
            FilesystemActor.NameOf(identity.Id)
        );
        _gates[identity.Id] = new ActorGate(
            identity.Id,
            _disk,
            meter,
            actor,
            TimeSpan.FromSeconds(60),
            TimeSpan.FromSeconds(60)
        );
        _names = await HttpDoors.StartAsync(
            DataPort.Settings,
            () => _eos.Client,
            null,
            () => health,
            null,
            CancellationToken.None
        );
        _http = OwnHttp.Client($"http://127.0.0.1:{_names.MgmPort}");
        await Eventually.Is(
            () => _eos.Client.FilesystemsAsync(),
            answer =>
                answer.Rows.Any(row =>
                    row.Report.Identity.Port == _data.FstPort && row.Report.Health.Boot == FstProtocol.BootStatus.Booted
                ),
            "the filesystem's own report"
        );
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _names.DisposeAsync();
        await _data.DisposeAsync();
        await _system.Terminate();
        _folder.Dispose();
    }

    [Fact]
    public async Task An_uploaded_file_can_be_downloaded_with_the_client_and_over_HTTP()
    {
        var bytes = Bytes(3_000_000);
        var stored = await _eos.Client.PutAsync("/eos/dev/a b?", new MemoryStream(bytes));
        Assert.Equal(ChecksumStream.Compute(ChecksumType.Adler32, bytes), stored.Checksum);
        var got = new MemoryStream();
        await _eos.Client.GetAsync("/eos/dev/a b?", got);
        Assert.Equal(bytes, got.ToArray());
        using var answer = await _http.GetAsync("/eos/dev/a%20b%3F");
        Assert.Equal(bytes, await answer.Content.ReadAsByteArrayAsync());
        using var head = await _http.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/eos/dev/a%20b%3F"));
        Assert.Equal(answer.Headers.ETag, head.Headers.ETag);
        Assert.Equal(bytes.Length, head.Content.Headers.ContentLength);
    }

    [Fact]
    public async Task A_small_file_is_sent_with_its_open_request_and_survives_a_retry_of_that_request()
    {
        var bytes = Bytes(Capability.SmallBytes);
        var op = new OpId(Guid.NewGuid(), 1);
        var stored = await _eos.Client.AskAsync<GatewayProtocol.Status>(Upload, default);
        Assert.Equal(ChecksumStream.Compute(ChecksumType.Adler32, bytes), stored.Entry.Checksum);

        await Record.ExceptionAsync(() => _eos.Client.AskAsync<GatewayProtocol.IFinal>(Upload, default));

        var read = await DownloadAsync();
        Assert.Equal(bytes, read.Bytes.ToArray());
        Assert.Equal(stored.Entry.Id, read.Entry!.Id);

        await _eos.Client.PutAsync("/eos/dev/x", new MemoryStream(Bytes(bytes.Length + 1)));
        Assert.True((await DownloadAsync()).Bytes.IsEmpty);

        GatewayProtocol.IRequest Upload(GatewayProtocol.Head head) =>
            new GatewayProtocol.OpenWrite(new(op, 1, head.Claim), "/eos/dev/x", (ulong)bytes.Length, true, null)
            {
                Source = new() { Bytes = bytes },
            };

        Task<GatewayProtocol.Redirect> DownloadAsync() =>
            _eos.Client.AskAsync<GatewayProtocol.Redirect>(
                head => new GatewayProtocol.OpenRead(head, "/eos/dev/x") { TakesBytes = true },
                default
            );
    }

    [Fact]
    public async Task The_data_of_a_replaced_or_removed_file_is_deleted()
    {
        await _eos.Client.PutAsync("/eos/dev/x", new MemoryStream(Bytes(1000)));
        await _eos.Client.PutAsync("/eos/dev/x", new MemoryStream(Bytes(2000)));
        await Eventually.True(() => Files() == 2, "the bytes of the replaced file go");
        var got = new MemoryStream();
        await _eos.Client.GetAsync("/eos/dev/x", got);
        Assert.Equal(Bytes(2000), got.ToArray());
        using var gone = await _http.DeleteAsync("/eos/dev/x");
        Assert.Equal(HttpStatusCode.NoContent, gone.StatusCode);
        await Eventually.True(() => Files() == 0, "all bytes go");
    }

    [Fact]
    public async Task HTTP_range_updates_change_a_file_in_place_and_keep_its_id()
    {
        var stored = await _eos.Client.PutAsync("/eos/dev/x", new MemoryStream("0123456789"u8.ToArray()));
        await ChangeAsync(HttpMethod.Patch, "X-Update-Range", "bytes=2-3", "ab", "01ab456789");
        await ChangeAsync(HttpMethod.Patch, "X-Update-Range", "bytes=-1", "c", "01ab45678c");
        await ChangeAsync(HttpMethod.Patch, "X-Update-Range", "append", "de", "01ab45678cde");
        await ChangeAsync(HttpMethod.Put, "Content-Range", "bytes 12-13/14", "fg", "01ab45678cdefg");
        await ChangeAsync(HttpMethod.Put, "Content-Range", "bytes 0-0/*", "z", "z1ab45678cdefg");
        var info = (GatewayProtocol.FileInformation)await _eos.Client.InfoAsync("/eos/dev/x");
        Assert.Equal((stored.File, 14ul), (info.File.Id, info.File.Content.Size));
        Assert.Equal(2, Files());

        // An invalid range changes nothing.
        foreach (var (range, text) in new[] { ("bytes=3-2", "x"), ("bytes=0-5", "x"), ("lines=1-2", "xx"), ("", "x") })
            Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync(HttpMethod.Patch, "X-Update-Range", range, text));
        Assert.Equal("z1ab45678cdefg", await _http.GetStringAsync("/eos/dev/x"));

        // Upload a new file in parts.
        Assert.Equal(
            HttpStatusCode.NotFound,
            await StatusAsync(HttpMethod.Put, "Content-Range", "bytes 3-5/6", "def", "/eos/dev/y")
        );
        Assert.Equal(
            HttpStatusCode.Created,
            await StatusAsync(HttpMethod.Put, "Content-Range", "bytes 0-2/6", "abc", "/eos/dev/y")
        );
        Assert.Equal(
            HttpStatusCode.NoContent,
            await StatusAsync(HttpMethod.Put, "Content-Range", "bytes 3-5/6", "def", "/eos/dev/y")
        );
        Assert.Equal("abcdef", await _http.GetStringAsync("/eos/dev/y"));

        async Task ChangeAsync(HttpMethod method, string header, string range, string text, string becomes)
        {
            Assert.Equal(HttpStatusCode.NoContent, await StatusAsync(method, header, range, text));
            Assert.Equal(becomes, await _http.GetStringAsync("/eos/dev/x"));
        }

        async Task<HttpStatusCode> StatusAsync(
            HttpMethod method,
            string header,
            string range,
            string text,
            string path = "/eos/dev/x"
        )
        {
            using var request = new HttpRequestMessage(method, path) { Content = new StringContent(text) };
            if (header.StartsWith("Content", StringComparison.Ordinal))
                request.Content.Headers.TryAddWithoutValidation(header, range);
            else
                request.Headers.TryAddWithoutValidation(header, range);
            using var answer = await _http.SendAsync(request);
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task A_write_or_delete_with_a_stale_If_Match_is_rejected_and_changes_nothing()
    {
        Assert.Null(await TagAfterAsync("version 1", "*", HttpStatusCode.PreconditionFailed));
        var old = await TagAfterAsync("version 1", null, HttpStatusCode.Created);
        var tag = await TagAfterAsync("version 2", old, HttpStatusCode.Created);
        Assert.Equal(tag, await TagAfterAsync("version 3", old, HttpStatusCode.PreconditionFailed));
        using (var refused = await SendAsync(HttpMethod.Delete, old, null))
            Assert.Equal(HttpStatusCode.PreconditionFailed, refused.StatusCode);
        Assert.Equal("version 2", await _http.GetStringAsync("/eos/dev/x"));
        using (var gone = await SendAsync(HttpMethod.Delete, tag, null))
            Assert.Equal(HttpStatusCode.NoContent, gone.StatusCode);

        async Task<string?> TagAfterAsync(string text, string? condition, HttpStatusCode status)
        {
            using var answer = await SendAsync(HttpMethod.Put, condition, text);
            Assert.Equal(status, answer.StatusCode);
            using var head = await SendAsync(HttpMethod.Head, null, null);
            return head.Headers.ETag?.Tag;
        }

        async Task<HttpResponseMessage> SendAsync(HttpMethod method, string? condition, string? text)
        {
            using var request = new HttpRequestMessage(method, "/eos/dev/x");
            if (text is not null)
                request.Content = new StringContent(text);
            if (condition is not null)
                request.Headers.TryAddWithoutValidation("If-Match", condition);
            return await _http.SendAsync(request);
        }
    }

    [Fact]
    public async Task The_later_of_two_uploads_to_a_new_name_wins_and_the_earlier_gets_a_conflict()
    {
        var first = await _eos.Client.OpenWriteAsync("/eos/dev/x", new PutOptions(9));
        var second = await _eos.Client.OpenWriteAsync("/eos/dev/x", new PutOptions(9));
        using var winner = await _http.PutAsync(second.Url, new ByteArrayContent("123456789"u8.ToArray()));
        Assert.Equal(HttpStatusCode.Created, winner.StatusCode);
        using var late = await _http.PutAsync(first.Url, new ByteArrayContent("too late!"u8.ToArray()));
        Assert.Equal(HttpStatusCode.Conflict, late.StatusCode);
        Assert.Contains("another upload of the same name", await late.Content.ReadAsStringAsync());
        Assert.Equal("123456789", await _http.GetStringAsync("/eos/dev/x"));
        await Eventually.True(() => Files() == 2, "the bytes of the other go");
    }

    [Fact]
    public async Task An_interrupted_upload_leaves_no_entry_and_no_data()
    {
        var open = await _eos.Client.OpenWriteAsync("/eos/dev/x", new PutOptions(1_000_000));
        using (var raw = await RawHttp.ConnectAsync(_data.FstPort))
        {
            await raw.SendAsync(
                $"PUT {open.Url.PathAndQuery} HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: "
                    + "1000000\r\n\r\n"
            );
            await raw.ReadAsync("\r\n\r\n");
            await raw.SendAsync(new byte[300_000]);
            Assert.Equal(1, Files());
            raw.Die();
        }

        await Eventually.True(() => Files() == 0, "all bytes go");
        using var answer = await _http.GetAsync("/eos/dev/x");
        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    private int Files() => Directory.EnumerateFiles(_disk.Root, "0*", SearchOption.AllDirectories).Count();

    private static byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }
}
