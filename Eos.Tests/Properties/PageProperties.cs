using System.IO.Pipelines;
using Eos.Host.XRootD;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

/// <summary>Property tests for the <c>root://</c> encoding of checksummed pages and of requests.</summary>
public class PageProperties
{
    [Fact]
    public void Pages_round_trip_at_any_offset()
    {
        Seeds.ForAll(500, first: 0, random =>
        {
            var (offset, bytes, packed) = Packed(random);
            Assert.Equal(Pages.LengthOf(offset, bytes.Length), packed.Length);
            var bad = new List<BadPiece>();
            var length = Pages.Unpack(offset, packed, bad);
            Assert.Empty(bad);
            Assert.Equal(bytes, packed[..length]);
        });
    }

    [Fact]
    public void A_flipped_bit_is_detected_only_in_its_own_page()
    {
        Seeds.ForAll(500, first: 0, random =>
        {
            var (offset, bytes, packed) = Packed(random);
            var at = random.Next(packed.Length);
            packed[at] ^= (byte)(1 << random.Next(8));
            var bad = new List<BadPiece>();
            Pages.Unpack(offset, packed, bad);
            var piece = Assert.Single(bad);
            Assert.InRange(piece.Offset, offset, offset + bytes.Length - 1);
            Assert.Equal(Pages.PieceAt(piece.Offset, offset + bytes.Length - piece.Offset), piece.Length);
        });
    }

    [Fact]
    public async Task Requests_are_parsed_correctly_however_their_bytes_are_split()
    {
        await Seeds.ForAllAsync(200, async seed =>
        {
            var random = new Random(seed);
            var requests = Enumerable.Range(0, random.Next(1, 10)).Select(_ => Request(random)).ToList();
            var pipe = new Pipe();
            var writing = WriteAsync(pipe.Writer, [.. requests.SelectMany(bytes => bytes)], random);
            using var reader = new FrameReader(pipe.Reader.AsStream(), TimeSpan.FromMinutes(1), default);
            foreach (var bytes in requests)
            {
                var request = (await reader.ReadAsync())!;
                Assert.Equal(bytes, request.Header.ToArray().Concat(request.Payload.ToArray()));
            }
            Assert.Null(await reader.ReadAsync());
            await writing;
        });
    }

    [Fact]
    public async Task Garbage_is_either_parsed_as_a_request_or_rejected()
    {
        await Seeds.ForAllAsync(2000, async seed =>
        {
            var bytes = new byte[new Random(seed).Next(200)];
            new Random(seed).NextBytes(bytes);
            if (bytes.Length > 23 && seed % 2 == 0)
                bytes.AsSpan(20, 3).Clear(); // Make the length plausible.
            using var reader = new FrameReader(new MemoryStream(bytes), TimeSpan.FromMinutes(1), default);
            try
            {
                while (await reader.ReadAsync() is { } request)
                    Assert.Equal(Eos.Host.XRootD.Request.HeaderLength, request.Header.Length);
            }
            catch (InvalidDataException)
            {
                // Expected for invalid input; the server would close the connection.
            }
        });
    }

    private static (long Offset, byte[] Bytes, byte[] Packed) Packed(Random random)
    {
        var offset = random.NextInt64(3) * (1L << 40) + random.Next(3 * Pages.Size);
        var bytes = new byte[random.Next(1, 4 * Pages.Size)];
        random.NextBytes(bytes);
        var output = new byte[Pages.LengthOf(offset, bytes.Length)];
        Pages.Write(output, offset, bytes);
        return (offset, bytes, output);
    }

    private static byte[] Request(Random random)
    {
        var bytes = new byte[Eos.Host.XRootD.Request.HeaderLength + random.Next(300)];
        random.NextBytes(bytes);
        var code = (ushort)RequestCode.Open;
        (bytes[2], bytes[3]) = ((byte)(code >> 8), (byte)code);
        var length = bytes.Length - Eos.Host.XRootD.Request.HeaderLength;
        (bytes[20], bytes[21], bytes[22], bytes[23]) = (0, 0, (byte)(length >> 8), (byte)length);
        return bytes;
    }

    private static async Task WriteAsync(PipeWriter to, byte[] bytes, Random random)
    {
        for (var at = 0; at < bytes.Length; )
        {
            var length = Math.Min(random.Next(1, 60), bytes.Length - at);
            await to.WriteAsync(bytes.AsMemory(at, length));
            at += length;
        }
        await to.CompleteAsync();
    }
}
