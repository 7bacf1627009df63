using System.Buffers.Binary;
using Eos.Kernel;
using Eos.Raft;
using Eos.Wire;

namespace Eos.Kv;

/// <summary>
/// The snapshot format: eight magic bytes, the header's length, the header with the mark, the rows in key order (key
/// length, value length, key, value), a key length of all ones, and a CRC-32C of everything before it. Numbers are four
/// bytes, little-endian.
/// </summary>
internal static class StateImage
{
    private const uint End = uint.MaxValue;
    private const int MaxLength = 1 << 30;

    /// <summary>The size of a row's header, and of the trailer.</summary>
    private const int RowHeaderSize = 2 * sizeof(uint);

    private static ReadOnlySpan<byte> Magic => "EosSnap1"u8;

    private sealed record Head(string Cluster, StateMark Mark);

    private static readonly Shape<Head> HeadCodec = new(
        "kv-image-head",
        (v, w) =>
        {
            w.Text(1, v.Cluster);
            w.UInt(2, v.Mark.Position.Term.Value);
            w.UInt(3, v.Mark.Position.Index.Value);
            w.Int(4, v.Mark.LogTime.Ticks);
            w.Part(5, RaftWire.Members, v.Mark.Membership);
            w.UInt(6, v.Mark.Machine.Applied.Value);
            w.Int(7, v.Mark.Machine.LogTime.Ticks);
            w.UInt(8, v.Mark.Machine.Digest.High);
            w.UInt(9, v.Mark.Machine.Digest.Low);
            w.Int(10, v.Mark.Machine.Digest.Rows);
        },
        r => new Head(
            r.Text(1),
            new StateMark(
                new LogPosition(new Term(r.UInt(2)), new LogIndex(r.UInt(3))),
                TimeSpan.FromTicks(r.Int(4)),
                r.Part(5, RaftWire.Members),
                new KvMark(
                    new LogIndex(r.UInt(6)),
                    TimeSpan.FromTicks(r.Int(7)),
                    new KvDigest(r.UInt(8), r.UInt(9), r.Int(10))
                )
            )
        )
    );

    /// <summary>Streams the rows into a snapshot.</summary>
    /// <param name="written">Receives the size of each row.</param>
    public static void Write(
        Stream target,
        string cluster,
        StateMark mark,
        IEnumerable<KvRow> rows,
        Action<long> written
    )
    {
        var output = new ChecksummedImageStream(target);
        var head = HeadCodec.Encode(new Head(cluster, mark));
        output.Write(Magic);
        output.Number((uint)head.Length);
        output.Write(head);
        foreach (var row in rows)
        {
            output.Number((uint)row.Key.Length);
            output.Number((uint)row.Value.Length);
            output.Write(row.Key.Span);
            output.Write(row.Value.Span);
            written(RowHeaderSize + row.Key.Length + row.Value.Length);
        }
        output.Number(End);
        output.Number(output.Value);
    }

    /// <summary>
    /// Reads the mark, then passes each row to <paramref name="store"/>. Before each step it yields the source length
    /// that the step needs, so it can read a growing file.
    /// </summary>
    /// <exception cref="InvalidDataException">
    /// The snapshot is incomplete or from another cluster, or its rows do not match its digest.
    /// </exception>
    public static IEnumerable<long> Read(
        Stream source,
        string cluster,
        Action<StateMark> begin,
        Action<byte[], byte[]> store
    )
    {
        var input = new ChecksummedImageStream(source);
        yield return Magic.Length + sizeof(uint);
        if (!input.Read(Magic.Length).AsSpan().SequenceEqual(Magic))
            throw new InvalidDataException("the data is not a snapshot, or has an unsupported version");
        var headLength = input.Number();
        yield return source.Position + headLength + RowHeaderSize;
        var head = HeadCodec.Decode(input.Read(headLength));
        if (head.Cluster != cluster)
            throw new InvalidDataException($"the snapshot belongs to cluster {head.Cluster}");
        begin(head.Mark);
        var digest = default(KvDigest);
        var last = Array.Empty<byte>();
        for (var length = input.Number(); length != End; length = input.Number())
        {
            var size = input.Number();
            yield return source.Position + length + size + RowHeaderSize;
            var key = input.Read(length);
            var value = input.Read(size);
            if (digest.Rows > 0 && last.AsSpan().SequenceCompareTo(key) >= 0)
                throw new InvalidDataException("the snapshot's rows are out of order");
            digest = digest.With(key, value);
            store(key, value);
            last = key;
        }
        var expected = input.Value;
        if (input.Number() != expected)
            throw new InvalidDataException("the snapshot's checksum is wrong");
        if (digest != head.Mark.Machine.Digest)
            throw new InvalidDataException(
                $"the snapshot's rows have the digest {digest} instead of {head.Mark.Machine.Digest}"
            );
    }

    /// <summary>Checks whether the file exists and matches its trailing checksum.</summary>
    public static bool IsIntact(string path)
    {
        const int Piece = 64 << 10;
        if (new FileInfo(path) is not { Exists: true, Length: > sizeof(uint) })
            return false;

        using var source = File.OpenRead(path);
        var input = new ChecksummedImageStream(source);
        for (var left = source.Length - sizeof(uint); left > 0; left -= Piece)
            input.Read((int)Math.Min(left, Piece));
        var expected = input.Value;
        return input.Number() == expected;
    }

    /// <summary>Wraps a stream and computes the checksum of the bytes read or written.</summary>
    private sealed class ChecksummedImageStream(Stream stream)
    {
        private uint _crc = Castagnoli.Start;

        public uint Value => ~_crc;

        public void Write(ReadOnlySpan<byte> bytes)
        {
            _crc = Castagnoli.Update(_crc, bytes);
            stream.Write(bytes);
        }

        public void Number(uint value)
        {
            Span<byte> bytes = stackalloc byte[4];
            BinaryPrimitives.WriteUInt32LittleEndian(bytes, value);
            Write(bytes);
        }

        public byte[] Read(uint count) =>
            count <= MaxLength
                ? Read((int)count)
                : throw new InvalidDataException($"the snapshot has an invalid length of {count}");

        public byte[] Read(int count)
        {
            var bytes = new byte[count];
            try
            {
                stream.ReadExactly(bytes);
            }
            catch (EndOfStreamException e)
            {
                throw new InvalidDataException("the snapshot is truncated", e);
            }
            _crc = Castagnoli.Update(_crc, bytes);
            return bytes;
        }

        public uint Number() => BinaryPrimitives.ReadUInt32LittleEndian(Read(4));
    }
}
