using System.Buffers.Binary;
using System.Text;
using Eos.Fst;
using Eos.Host.XRootD;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests <c>root://</c> reads and writes on a real data port and disk.</summary>
public sealed partial class DataTests : IAsyncLifetime
{
    private const int Query = 3001,
        Close = 3003,
        Open = 3010,
        Ping = 3011,
        Read = 3013,
        Sync = 3016,
        Stat = 3017,
        Write = 3019,
        EndSession = 3023,
        Bind = 3024,
        ReadVector = 3025,
        PageWrite = 3026,
        PageRead = 3030,
        WriteVector = 3031;
    private const string ForNew = "01a4 0468",
        ForReading = "0000 0450",
        ForChange = "0000 0460",
        Again = "0000 0020";

    private readonly TemporaryFolder _folder = new();
    private DataPort _port = null!;
    private RootClient _client = null!;

    public async Task InitializeAsync()
    {
        _port = await DataPort.StartAsync(_folder.Path);
        _client = await RootClient.OpenedAsync(_port.RootPort);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _port.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_file_written_over_XRootD_is_readable_over_XRootD_and_HTTP()
    {
        var bytes = HttpFiles.Bytes(1, (3 << 20) + 77);
        var written = _port.ToWrite(1);
        Assert.Equal(RootAnswer.Ok, (await OpenAsync(ForNew, written)).Status);
        await WritePagesAsync(0, bytes[..(2 << 20)]);
        await WritePagesAsync(2 << 20, bytes[(2 << 20)..]);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Close, "00000000")).Status);
        Assert.Equal(bytes, await _port.Client.GetByteArrayAsync(DataPort.Url(_port.ToRead(written))));

        var opened = await OpenAsync(ForReading, _port.ToRead(written));
        Assert.Contains($" {bytes.Length} 48 ", Encoding.ASCII.GetString(opened.Body), StringComparison.Ordinal);
        Assert.Equal(bytes, await ReadAllAsync(Read, 1, 0, bytes.Length));
        Assert.Equal(bytes, await ReadAllAsync(PageRead, 1, 0, 8 << 20));
        Assert.Equal(bytes[4090..4110], await ReadAllAsync(PageRead, 1, 4090, 20));
        Assert.Empty(await ReadAllAsync(Read, 1, bytes.Length, 10));
    }

    [Fact]
    public async Task A_corrupt_page_is_reported_and_can_be_resent_while_later_pages_are_kept()
    {
        var bytes = HttpFiles.Bytes(2, 20_000);
        var written = _port.ToWrite(2);
        await OpenAsync(ForNew, written);
        var packed = Packed(0, bytes);
        packed[5000] ^= 1;
        var answer = await _client.AskAsync(PageWrite, "00000000", packed);
        Assert.Equal((RootAnswer.StatusOf, 16), (answer.Status, answer.Data.Length));
        Assert.Equal(4096, BinaryPrimitives.ReadInt64BigEndian(answer.Data.AsSpan(8)));

        await WritePagesAsync(4096, bytes[4096..8192]);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Close, "00000000")).Status);
        Assert.Equal(bytes, await _port.Client.GetByteArrayAsync(DataPort.Url(_port.ToRead(written))));
    }

    [Fact]
    public async Task A_file_with_a_corrupt_page_or_a_gap_is_not_stored()
    {
        await OpenAsync(ForNew, _port.ToWrite(3));
        var packed = Packed(0, HttpFiles.Bytes(3, 100));
        packed[^1] ^= 1;
        await _client.AskAsync(PageWrite, "00000000", packed);
        var closed = await _client.AskAsync(Close, "00000000");
        Assert.Equal((3019, "1 uncorrected checksum errors"), (closed.Number, closed.Message));

        await OpenAsync(ForNew, _port.ToWrite(3));
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, "00000001 0000000000000005", "late")).Status);
        Assert.Equal("bytes 0 to 4 were not received", (await _client.AskAsync(Close, "00000001")).Message);
        Assert.Equal("close does not refer to an open file", (await _client.AskAsync(Close, "00000001")).Message);
        Assert.Empty(_port.Gate.Committed);
        Assert.Empty(_port.Gate.Running);
    }

    [Fact]
    public async Task Large_amounts_of_out_of_order_data_are_buffered_on_disk()
    {
        await OpenAsync(ForNew, _port.ToWrite(13));
        var piece = new byte[16 << 20];
        for (var i = 5; i >= 0; i--)
            Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 1 + i * piece.Length), piece)).Status);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Write, At(0, 0), [7])).Status);

        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Close, "00000000")).Status);
        Assert.Equal(1ul + (6 * 16 << 20), Assert.Single(_port.Gate.Committed).Size);
    }

    [Fact]
    public async Task Vector_writes_and_reads_work_and_a_read_beyond_the_end_fails()
    {
        var written = _port.ToWrite(4);
        await OpenAsync(ForNew, written);
        // The request length covers only the list, not the data that follows it.
        var list = Convert.FromHexString("00000000000000030000000000000000" + "00000000000000020000000000000003");
        await _client.SendAsync([.. RootClient.Request(WriteVector, "01", list), .. "XYZab"u8]);
        Assert.Equal(RootAnswer.Ok, (await _client.ReadAsync()).Status);
        await _client.AskAsync(Close, "00000000");

        await OpenAsync(ForReading, _port.ToRead(written));
        var asked = Convert.FromHexString("00000001000000020000000000000003" + "00000001000000010000000000000000");
        var read = await _client.AskAsync(ReadVector, "", asked);
        Assert.Equal([.. asked[..16], .. "ab"u8, .. asked[16..], .. "X"u8], read.Body);
        var beyond = await _client.AskAsync(ReadVector, "", Convert.FromHexString("00000001000000020000000000000004"));
        Assert.Equal((RootAnswer.Error, 3005), (beyond.Status, beyond.Number));
    }

    [Fact]
    public async Task A_slow_close_gets_a_wait_response_and_is_answered_asynchronously()
    {
        await using var port = await DataPort.StartAsync(
            _folder.Of("slow"),
            root: DataPort.Root with
            {
                AnnounceAfter = TimeSpan.FromMilliseconds(1),
            }
        );
        using var decided = new ManualResetEventSlim();
        port.Gate.Verdict = _ =>
        {
            decided.Wait();
            return null;
        };
        using var client = await RootClient.OpenedAsync(port.RootPort);
        await client.SendAsync(RootClient.Request(Open, ForNew, Encoding.UTF8.GetBytes(PathOf(port.ToWrite(5)))));
        while ((await client.ReadAsync()).Status == RootAnswer.WaitResponse)
            continue; // The open may also be answered asynchronously.
        Assert.Equal(RootAnswer.WaitResponse, (await client.AskAsync(Close, "00000000")).Status);
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Ping)).Status); // Other requests are still served.
        decided.Set();
        var late = await client.ReadAsync();
        Assert.Equal((RootAnswer.Attention, 0, 5008), (late.Status, late.Stream, late.Number));
        Assert.Equal((RootAnswer.Ok, 0x0100), (late.Inner.Status, late.Inner.Stream));
        Assert.Single(port.Gate.Committed);
    }

    [Fact]
    public async Task Downloads_are_throttled_to_the_rate_in_their_capability()
    {
        var stored = await _port.StoreAsync(17, new byte[300_000]);
        await OpenAsync(ForReading, stored with { Pace = new CapabilityPace(1_000_000, false) });
        var clock = System.Diagnostics.Stopwatch.StartNew();
        await ReadAllAsync(PageRead, 0, 0, 300_000);
        Assert.True(clock.Elapsed > TimeSpan.FromMilliseconds(150), $"{clock.Elapsed}");
    }

    [Fact]
    public async Task Read_data_can_be_sent_on_a_bound_connection()
    {
        var read = await _port.StoreAsync(8, "some bytes"u8.ToArray());
        using var second = await RootClient.ConnectAsync(_port.RootPort);
        await second.SendAsync(Convert.FromHexString("00000000000000000000000000000004000007dc"));
        await second.ReadAsync();
        var path = (await second.AskAsync(Bind, Convert.ToHexString(_client.Id))).Body;
        Assert.Equal([1], path);
        await OpenAsync(ForReading, read);
        await _client.SendAsync(RootClient.Request(Read, At(0, 5) + "00000004", [1, 0, 0, 0, 0, 0, 0, 0]));
        Assert.Equal("byte", (await second.ReadAsync()).Text);
    }

    [Fact]
    public async Task Reads_and_writes_are_rejected_without_a_valid_capability()
    {
        var read = await _port.StoreAsync(9, "secret"u8.ToArray());
        Assert.Equal(3010, (await _client.AskAsync(Open, ForReading, "/eos/dev/x")).Number);
        Assert.Equal(3010, (await _client.AskAsync(Open, ForReading, PathOf(read)[..^3])).Number);
        Assert.Equal(3010, (await OpenAsync(ForNew, read)).Number);
        Assert.Equal(3004, (await _client.AskAsync(Read, "00000009")).Number);
        Assert.Equal(3004, (await _client.AskAsync(Sync, "00000009")).Number);
        Assert.Equal(3004, (await _client.AskAsync(Write, "00000009", "x")).Number);
    }

    [Fact]
    public async Task Namespace_queries_are_redirected_to_the_gateway_that_sent_the_client()
    {
        var read = await _port.StoreAsync(10, "x"u8.ToArray());
        Assert.Equal(3013, (await _client.AskAsync(Query, "0003", "/eos/dev/x")).Number);
        await _client.AskAsync(Open, ForReading, PathOf(read) + "&mgm.at=10.0.0.1:1094");
        var sent = await _client.AskAsync(Query, "0003", "/eos/dev/x");
        Assert.Equal((RootAnswer.Redirect, 1094, "10.0.0.1"), (sent.Status, sent.Number, sent.Message));
    }

    [Theory]
    [InlineData("00000000000000000000000000000004000007dd")] // A wrong handshake.
    [InlineData("00000000000000000000000000000004000007dc" + "01000bc20000000000000000000000000000000000000000")]
    [InlineData("00000000000000000000000000000004000007dc" + "01000bbf0000000000000000000000000000000070000000")]
    public async Task Malformed_input_closes_only_its_own_connection(string hex)
    {
        using var rude = await RootClient.ConnectAsync(_port.RootPort);
        await rude.SendAsync(Convert.FromHexString(hex));
        while (!await rude.IsClosedAsync())
            continue;
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Ping)).Status);
    }

    [Fact]
    public async Task The_number_of_open_files_per_client_is_limited()
    {
        await using var port = await DataPort.StartAsync(
            _folder.Of("small"),
            root: DataPort.Root with
            {
                MaxFiles = 1,
            }
        );
        var read = await port.StoreAsync(11, "x"u8.ToArray());
        using var client = await RootClient.OpenedAsync(port.RootPort);
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Open, ForReading, PathOf(read))).Status);
        var refused = await client.AskAsync(Open, ForReading, PathOf(read));
        Assert.Equal((3021, "a client may have at most 1 files open"), (refused.Number, refused.Message));
        await client.AskAsync(Close, "00000000");
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Open, ForReading, PathOf(read))).Status);
    }

    [Fact]
    public async Task A_commit_error_is_returned_by_close()
    {
        await OpenAsync(ForNew, _port.ToWrite(12));
        _port.Gate.Verdict = _ => new EosException(Errno.QuotaExceeded, "no quota left");
        var closed = await _client.AskAsync(Close, "00000000");
        Assert.Equal((3021, "no quota left"), (closed.Number, closed.Message));
        Assert.Equal(3004, (await _client.AskAsync(Stat, "000000000000000000000000 00000000")).Number);
    }

    private static string PathOf(Capability capability) => $"/eos/dev/x?cap={DataPort.Signed(capability)}";

    private Task<RootAnswer> OpenAsync(string options, Capability capability) =>
        _client.AskAsync(Open, options, PathOf(capability));

    private static string At(uint handle, long offset) => $"{handle:x8}{offset:x16}";

    private static byte[] Packed(long offset, byte[] bytes)
    {
        var output = new byte[Pages.LengthOf(offset, bytes.Length)];
        Pages.Write(output, offset, bytes);
        return output;
    }

    private async Task WritePagesAsync(long offset, byte[] bytes)
    {
        var answer = await _client.AskAsync(PageWrite, At(0, offset), Packed(offset, bytes));
        Assert.Equal((RootAnswer.StatusOf, 0), (answer.Status, answer.Data.Length));
    }

    /// <summary>Sends a read or page-read request and concatenates the parts of its response.</summary>
    private async Task<byte[]> ReadAllAsync(int code, uint handle, long offset, int length)
    {
        var all = new List<byte>();
        await _client.SendAsync(RootClient.Request(code, At(handle, offset) + $"{length:x8}"));
        while (true)
        {
            var part = await _client.ReadAsync();
            if (code == Read)
            {
                all.AddRange(part.Body);
                if (part.Status == RootAnswer.Ok)
                    return [.. all];
                continue;
            }
            var bad = new List<BadPiece>();
            all.AddRange(
                part.Data[..Pages.Unpack(BinaryPrimitives.ReadInt64BigEndian(part.Body.AsSpan(16)), part.Data, bad)]
            );
            Assert.Empty(bad);
            if (part.Body[7] == 0)
                return [.. all];
        }
    }
}
