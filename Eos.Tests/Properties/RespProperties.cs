using System.Buffers;
using Eos.Host.Resp;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

public class RespProperties
{
    private static readonly RespLimits Limits = new(20_000, 50, 200_000, 2000, 200_000);

    [Fact]
    public void Commands_are_parsed_correctly_however_their_bytes_are_split()
    {
        Seeds.ForAll(300, first: 0, random =>
        {
            var commands = Enumerable.Range(0, random.Next(1, 20)).Select(_ => Arguments(random)).ToList();
            var output = new ArrayBufferWriter<byte>();
            var writer = new RespWriter(output);
            foreach (var args in commands)
            {
                writer.Array(args.Length);
                foreach (var arg in args)
                    writer.Bulk(arg);
            }
            var found = Read(output.WrittenSpan.ToArray(), random);
            Assert.Equal(commands.Count, found.Count);
            foreach (var (args, command) in commands.Zip(found))
                Assert.Equal(args.Select(Convert.ToHexString), command.Words.Select(w => Convert.ToHexString(w.Span)));
        });
    }

    [Fact]
    public void Garbage_yields_either_a_protocol_error_or_a_command()
    {
        string[] pieces =
        [
            "*",
            "$",
            "\r\n",
            "\n",
            "-1",
            "1",
            "2",
            "0",
            "3",
            "99999999999",
            "PING",
            "\"",
            "'",
            "\\x4",
            " ",
            "\0",
            "\xff",
            "*1\r\n$1\r\na\r\n",
        ];
        Seeds.ForAll(5000, first: 0, random =>
        {
            var bytes =
                random.Next(2) == 0
                    ? System.Text.Encoding.Latin1.GetBytes(
                        string.Concat(
                            Enumerable.Range(0, random.Next(1, 40)).Select(_ => pieces[random.Next(pieces.Length)])
                        )
                    )
                    : Noise(random, random.Next(1, 300));
            try
            {
                Assert.All(Read(bytes, random), c => Assert.NotEmpty(c.Words));
            }
            catch (RespProtocolException) { }
        });
    }

    /// <summary>
    /// Parses the bytes in random increments, each split into random and possibly empty segments. Unconsumed bytes are
    /// passed again.
    /// </summary>
    private static List<RespCommand> Read(byte[] bytes, Random random)
    {
        var reader = new RespReader(Limits);
        var found = new List<RespCommand>();
        var consumed = 0;
        for (var there = 0; there < bytes.Length; )
        {
            there = Math.Min(bytes.Length, there + random.Next(1, random.Next(2) == 0 ? 4 : 5000));
            var buffer = Segments(bytes.AsMemory(consumed, there - consumed), random);
            reader.Read(ref buffer, found, int.MaxValue);
            consumed = there - (int)buffer.Length;
        }
        return found;
    }

    private static ReadOnlySequence<byte> Segments(ReadOnlyMemory<byte> bytes, Random random)
    {
        var first = new Segment(default, 0);
        var last = first;
        for (var at = 0; at < bytes.Length; )
        {
            var size = Math.Min(bytes.Length - at, random.Next(0, random.Next(2) == 0 ? 3 : 4000));
            last = last.Then(bytes.Slice(at, size));
            at += size;
        }
        return new ReadOnlySequence<byte>(first, 0, last, last.Memory.Length);
    }

    private static byte[][] Arguments(Random random) =>
        [
            .. Enumerable
                .Range(0, random.Next(1, 10))
                .Select(_ => Noise(random, random.Next(10) == 0 ? random.Next(20_000) : random.Next(30))),
        ];

    private static byte[] Noise(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> memory, long at)
        {
            Memory = memory;
            RunningIndex = at;
        }

        public Segment Then(ReadOnlyMemory<byte> memory)
        {
            var next = new Segment(memory, RunningIndex + Memory.Length);
            Next = next;
            return next;
        }
    }
}
