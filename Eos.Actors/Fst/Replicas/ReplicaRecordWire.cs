using System.Buffers.Binary;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>
/// Encodes replica records. A final field holds the crc32c of all preceding bytes, to detect torn writes.
/// </summary>
/// <remarks>
/// In format 1, the block table is field 9. Format 2, for large or sparse files, has the header length (field 14), the
/// header, the packed block checksums (field 22) and the final field. The header is a format 1 record that only
/// describes its table (field 21), so a reader needs just the header and the checksums of the blocks it reads. Earlier
/// releases treat a format 2 record as having no table, and rebuild the table.
/// </remarks>
internal static class ReplicaRecordWire
{
    /// <summary>The size of the header length field that starts a format 2 record, in bytes.</summary>
    public const int LeadBytes = 5;

    /// <summary>The size of the checksum field that ends a record, in bytes.</summary>
    public const int SumBytes = 5;

    private const int Format = 2;
    private const int MaxInFormat1 = 1024;
    private const byte LeadTag = 14 << 3 | (int)WireKind.Fixed32;
    private const byte SumTag = 15 << 3 | (int)WireKind.Fixed32;

    private static readonly Shape<BlockTable> TableDescriptionCodec = new(
        "described-block-table",
        (v, w) =>
        {
            w.UInt(1, Format);
            w.UInt(2, (ulong)v.BlockSize);
            w.UInt(3, (ulong)v.Crcs.Length);
            w.UInt(4, (ulong)v.SumBytes);
            w.UInts(5, v.Holes.Runs);
        },
        r =>
            r.UInt(1) <= Format
                ? new BlockTable((int)r.UInt(2), [], [])
                {
                    Unread = new UnreadSums((int)r.UInt(3), (int)r.UInt(4)),
                    Holes = new BlockHoles(r.UInts(5)),
                }
                : throw new DiskFault(
                    Errno.NotSupported,
                    $"the replica record has format {r.UInt(1)}, but this version of Eos supports formats up to {Format}"
                )
    );

    private static readonly Shape<ReadOnlyMemory<byte>> PackedSumsCodec = new(
        "packed-block-sums",
        (v, w) => w.Bytes(22, v.Span),
        r => r.Bytes(22)
    );

    public static readonly Shape<ReplicaRecord> Codec = new(
        "replica-record",
        (v, w) =>
        {
            w.UInt(1, v.File.Value);
            w.UInt(2, v.Directory.Value);
            w.Value(3, KernelShapes.Open, v.Open);
            w.UInt(4, v.Size);
            w.Part(5, KernelShapes.Sum, v.Checksum);
            w.UInt(6, v.Layout.Value);
            w.At(7, v.Modified);
            w.UInt(8, v.Uid);
            w.Part(9, BlockTable.Codec, IsFormat2(v) ? null : v.Blocks);
            w.UInt(10, v.Generation);
            if (v.Lineage is { } lineage)
                w.Value(70, PreservedName.Codec, lineage);
            w.Optional(11, (ulong?)v.Stripe?.Index);
            w.Optional(12, (ulong?)v.Stripe?.Format);
            w.Flag(13, v.IsConversion);
            w.Part(20, ReplicaUpdate.Codec, v.Update);
            w.Part(21, TableDescriptionCodec, IsFormat2(v) ? v.Blocks : null);
            w.Optional(23, v.OfFile?.Size);
            w.Part(24, KernelShapes.Sum, v.OfFile?.Checksum);
            w.UInt(120, v.Appends);
        },
        r => new ReplicaRecord(
            new FileId(r.UInt(1)),
            new DirectoryId(r.UInt(2)),
            r.Part(3, KernelShapes.Open),
            r.UInt(4),
            r.Part(5, KernelShapes.Sum),
            new LayoutId(r.UInt32(6)),
            r.At(7),
            r.UInt32(8)
        )
        {
            Blocks = r.OptionalPart(9, BlockTable.Codec) ?? r.OptionalPart(21, TableDescriptionCodec),
            Generation = r.UInt32(10),
            Appends = r.UInt32(120),
            Lineage = r.OptionalValue(70, PreservedName.Codec),
            Stripe = r.Optional(11) is { } index ? new StripeMark((int)index, (int)r.UInt(12)) : null,
            IsConversion = r.Flag(13),
            Update = r.OptionalPart(20, ReplicaUpdate.Codec),
            OfFile = r.OptionalPart(24, KernelShapes.Sum) is { } sum ? (r.Optional(23) ?? 0, sum) : null,
        }
    );

    public static byte[] Write(ReplicaRecord record)
    {
        if (record.Blocks?.Unread is not null)
            throw new InvalidOperationException("cannot write a replica record whose block checksums are not loaded");
        var head = AppendChecksum(Codec.Encode(record));
        if (!IsFormat2(record))
            return head;
        Span<byte> lead = [LeadTag, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(lead[1..], head.Length);
        return AppendChecksum([.. lead, .. head, .. PackedSumsCodec.Encode(record.Blocks!.Pack())]);
    }

    /// <summary>Encodes a record in the format whose length is known, so that a journal can follow it.</summary>
    public static byte[] WriteFormat2(ReplicaRecord record) =>
        Write(record with { Blocks = record.Blocks! with { IsSeparate = true } });

    /// <summary>Returns the length of a format 2 record, in bytes.</summary>
    public static long LengthOf(int headerLength, UnreadSums sums)
    {
        // The packed checksums have a tag of two bytes and a varint for their length, unless there are none.
        var framing = sums.Bytes == 0 ? 0 : 2 + (long.Log2(sums.Bytes) / 7) + 1;
        return LeadBytes + headerLength + framing + sums.Bytes + SumBytes;
    }

    /// <summary>Decodes a record, or a header without its block checksums. Returns null if it is torn.</summary>
    public static ReplicaRecord? Read(byte[] bytes)
    {
        if (bytes.Length <= SumBytes || bytes[^SumBytes] != SumTag)
            return null;
        var body = bytes.AsMemory(0, bytes.Length - SumBytes);
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(bytes.Length - 4)) != Castagnoli.Compute(body.Span))
            return null;
        var record = Codec.Decode(body);
        return HeaderLength(bytes) is null
            ? record
            : record with
            {
                Blocks = record.Blocks!.Unpack(PackedSumsCodec.Decode(body)),
            };
    }

    /// <summary>Reads the header length from the first bytes of a record. Returns null for format 1.</summary>
    public static int? HeaderLength(ReadOnlySpan<byte> lead) =>
        lead[0] == LeadTag ? BinaryPrimitives.ReadInt32LittleEndian(lead[1..]) : null;

    private static bool IsFormat2(ReplicaRecord record) =>
        record.Blocks is { Crcs.Length: > MaxInFormat1 } or { Holes.Runs.IsEmpty: false } or { IsSeparate: true };

    private static byte[] AppendChecksum(ReadOnlySpan<byte> body)
    {
        var bytes = new byte[body.Length + SumBytes];
        body.CopyTo(bytes);
        bytes[body.Length] = SumTag;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(body.Length + 1), Castagnoli.Compute(body));
        return bytes;
    }
}
