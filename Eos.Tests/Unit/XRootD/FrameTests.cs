using System.Text;
using Eos.Api;
using Eos.Gateway;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests that requests and responses match the XRootD 5.5.3 wire format byte for byte.</summary>
public class FrameTests
{
    private const ushort Stream = 0x0100;

    /// <summary>A 16384-byte file that repeats the bytes 00 to ff.</summary>
    private static readonly byte[] File = [.. Enumerable.Range(0, 16384).Select(i => (byte)i)];

    [Fact]
    public async Task Ok_text_error_and_redirect_responses_match_the_wire_format()
    {
        Assert.Equal("0100000000000000", await SentAsync(Reply.Done));
        Assert.Equal("0100000000000011" + Hex("adler32 23dd04df\0"), await SentAsync(Reply.Text("adler32 23dd04df")));
        Assert.Equal(
            "01000fa30000003600000bc3" + Hex("Unable to open /f/none; no such file or directory\0"),
            await SentAsync(Reply.Error(Errno.NoEntry, "Unable to open /f/none; no such file or directory"))
        );
        Assert.Equal(
            "01000fa40000003300007977" + Hex("localhost?cap.sym=AbC+/=&cap.msg=x%2Fy&eos.id=5"),
            await SentAsync(Reply.Redirect("localhost", 31095, "cap.sym=AbC+/=&cap.msg=x%2Fy&eos.id=5"))
        );
    }

    [Fact]
    public async Task An_asynchronous_response_is_announced_and_then_sent_on_stream_0()
    {
        Assert.Equal("01000fa60000001000000258" + Hex("in progress\0"), await SentAsync(Reply.WaitForResponse(600)));
        Assert.Equal(
            "00000fa1000000210000139000000000" + "0100000000000011" + Hex("adler32 23dd04df\0"),
            await SentAsync(Reply.Text("adler32 23dd04df").AsAttention(Stream), stream: 0)
        );
    }

    [Theory]
    [InlineData(
        4090,
        20,
        "01000fa700000018496a705a01001e00000000000000001c0000000000000ffa"
            + "720e29b0fafbfcfdfeff55a24c54000102030405060708090a0b0c0d"
    )]
    [InlineData(16380, 4, "01000fa7000000188441d4dd01001e0000000000000000080000000000003ffcc110bcbcfcfdfeff")]
    [InlineData(16384, 0, "01000fa700000018da3f589501001e0000000000000000000000000000004000")]
    public async Task Page_read_responses_match_the_wire_format(int offset, int length, string expected)
    {
        var sent = new MemoryStream();
        var writer = new ResponseWriter(sent, default);
        await writer.SendPagesAsync(Stream, offset, File.AsMemory(offset, length), isLast: true);
        Assert.Equal(expected, Convert.ToHexStringLower(sent.ToArray()));
    }

    [Fact]
    public async Task Page_write_responses_list_the_pages_with_bad_checksums()
    {
        Assert.Equal(
            "01000fa700000018188c963d01001a0000000000000000000000000000000000",
            await SentAsync(Pages.CreateWriteResponse(Stream, 0, []))
        );
        // Both checksums are wrong.
        var sent = Convert.FromHexString(
            "00000002" + "414141414141" + "00000001" + string.Concat(Enumerable.Repeat("42", 14))
        );
        var bad = new List<BadPiece>();
        Assert.Equal(20, Pages.Unpack(4090, sent, bad));
        Assert.Equal("AAAAAABBBBBBBBBBBBBB", Encoding.ASCII.GetString(sent, 0, 20));
        Assert.Equal(
            "01000fa700000018aa01bac501001a0000000000000000180000000000000ffa"
                + "aa12e2b10006000e0000000000000ffa0000000000001000",
            await SentAsync(Pages.CreateWriteResponse(Stream, 4090, bad))
        );
        Assert.Equal(
            "01000fa7000000181272485201001a0000000000000000100000000000000ffa4ea66040000e000e0000000000001000",
            await SentAsync(Pages.CreateWriteResponse(Stream, 4090, [new BadPiece(4096, 14)]))
        );
    }

    [Fact]
    public async Task Requests_are_parsed_from_the_wire_format()
    {
        var open = await ReceivedAsync("01000bc201a4052200000000000000000000000000000007" + Hex("/f/p16k"));
        Assert.Equal((Stream, RequestCode.Open, "/f/p16k"), (open.StreamId, open.Code, open.Text));
        Assert.Equal(
            OpenOptions.Update | OpenOptions.Delete | OpenOptions.ReturnStat | OpenOptions.MakeParents,
            (OpenOptions)open.UInt16(6)
        );

        var read = await ReceivedAsync("01000bc5000000070000000000000ffa0000000a00000000");
        Assert.Equal((RequestCode.Read, 7u, 4090L, 10), (read.Code, read.Handle, read.Int64(8), read.Int32(16)));

        // The data of a write is left unread in the connection.
        var write = await ReceivedAsync("01000bd20000000000000000000000000000000000000011102dc90f");
        Assert.Equal((RequestCode.PageWrite, 17, 0), (write.Code, write.PayloadLength, write.Payload.Length));

        // Text may or may not end with a NUL.
        var checksum = await ReceivedAsync(
            "01000bb90003" + new string('0', 28) + "00000016" + Hex("/f/h?cks.type=adler32\0")
        );
        Assert.Equal("/f/h?cks.type=adler32", checksum.Text);
    }

    [Theory]
    [InlineData("01000bc201a4052200000000000000000000000000000007" + "2f66")] // Truncated payload.
    [InlineData("01000bc201a4")]
    [InlineData("01000bc201a40522000000000000000000000000ffffffff")] // Negative length.
    [InlineData("01000bc201a4052200000000000000000000000040000000")] // 1 GiB of text
    public async Task Truncated_or_malformed_requests_are_rejected(string hex) =>
        await Assert.ThrowsAsync<InvalidDataException>(() => ReceivedAsync(hex));

    [Fact]
    public void Directory_listings_match_the_wire_format()
    {
        Assert.Equal("m\nh\0", Listed(withStat: false, "m", "h"));
        Assert.Equal("", Listed(withStat: false));
        Assert.Equal("", Listed(withStat: true));
        Assert.Equal(
            ".\n0 0 0 0\nh\n1342177280 13 48 1797630183 1797630185 1797630183 0644 7 8\0",
            Listed(withStat: true, "h", "two\nlines")
        );
    }

    [Fact]
    public async Task Extended_attribute_requests_and_responses_match_the_wire_format()
    {
        var set = AttributeRequest.Parse(
            await ReceivedAsync(
                "01000bcc000000000301000000000000000000000000" + "0014" + Hex("/f/h\0\0\0color\0\0\0\0\u0003red")
            )
        );
        Assert.Equal((AttributeAction.Set, "/f/h"), (set.Action, set.Path));
        Assert.Equal([KeyValuePair.Create("user.color", "red")], set.Pairs);

        var values = new Dictionary<string, string> { ["user.size"] = "big", ["user.color"] = "red" };
        Assert.Equal(
            "00010000" + Hex("color\0") + "00000003" + Hex("red"),
            Bytes(AttributeReply.OfValues(["user.color"], values))
        );
        Assert.Equal("01010bd3" + Hex("none\0") + "00000000", Bytes(AttributeReply.OfValues(["user.none"], values)));
        Assert.Equal(
            Hex("size\0") + "00000003" + Hex("big") + Hex("color\0") + "00000003" + Hex("red"),
            Bytes(AttributeReply.OfList(values, withValues: true))
        );
        Assert.Equal("00010000" + Hex("color\0"), Bytes(AttributeReply.OfNames(["user.color"], _ => 0)));
    }

    [Fact]
    public void A_configuration_query_echoes_keys_that_have_no_value() =>
        Assert.Equal(
            Hex("0:adler32,1:crc32c,2:md5\ntpcdlg\n"),
            Bytes(ServerResponses.Configuration("chksum tpcdlg", "server", hasCopies: true))
        );

    private static string Listed(bool withStat, params string[] names)
    {
        var list = new ListText(withStat, withChecksums: false, UserBook.Empty);
        foreach (var name in names)
        {
            var times = new Times(
                new Instant(1797630185L * 1_000_000_000),
                new Instant(1797630183L * 1_000_000_000),
                default
            );
            var attributes = new GatewayProtocol.EntryAttributes(0x1a4, new Owner(7, 8), times, false);
            list.Add(new(name, GatewayProtocol.EntryKind.File, 5, attributes, 13, 1, Checksum.None));
        }
        return Encoding.UTF8.GetString(list.Take(isLast: true));
    }

    private static string Bytes(Reply reply) => Convert.ToHexStringLower(reply.Body.Span);

    private static string Hex(string text) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(text));

    private static async Task<string> SentAsync(Reply reply, ushort stream = Stream)
    {
        var sent = new MemoryStream();
        var writer = new ResponseWriter(sent, default);
        await writer.SendAsync(stream, reply);
        return Convert.ToHexStringLower(sent.ToArray());
    }

    private static async Task<Request> ReceivedAsync(string hex)
    {
        var source = new MemoryStream(Convert.FromHexString(hex));
        using var reader = new FrameReader(source, TimeSpan.FromSeconds(60), default);
        return await reader.ReadAsync() ?? throw new InvalidOperationException("there is no request");
    }
}
