using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Writes an uncompressed ZIP file to a stream that cannot seek. A file's checksum follows its data, so the data is
/// framed as deflate blocks, whose end a streaming reader can find. <c>ZipArchive</c> does not do that, and leaves out
/// the ZIP64 field from which such a reader learns that a file is large.
/// </summary>
internal sealed class ZipWriter(Stream output)
{
    /// <summary>A size or offset from this value on is in a ZIP64 field.</summary>
    private const long Zip64 = uint.MaxValue;

    private const int BlockSize = ushort.MaxValue,
        BlockHeaderSize = 5;

    private const ushort Version = 20,
        Zip64Version = 45,
        MadeOnUnix = 3 << 8,
        HasDescriptor = 1 << 3,
        HasUtf8Name = 1 << 11,
        Deflated = 8;

    private static readonly uint FileAttributes = (0x8000 | Modes.Parse("644")) << 16,
        DirectoryAttributes = ((0x4000 | Modes.Parse("755")) << 16) | 0x10;

    private readonly List<Member> _members = [];
    private readonly byte[] _block = new byte[BlockHeaderSize + BlockSize];
    private long _offset;

    private sealed record Member(byte[] Name, bool IsFile, uint Time, long Offset, long Size, uint Crc)
    {
        public long PackedSize => IsFile ? Size + (BlockHeaderSize * ((Size / BlockSize) + 1)) : 0;

        public bool IsLarge => PackedSize >= Zip64;
    }

    public Task AddDirectoryAsync(string name, DateTimeOffset modified, CancellationToken cancel)
    {
        _members.Add(new(Encoding.UTF8.GetBytes($"{name}/"), IsFile: false, DosTimeOf(modified), _offset, 0, 0));
        return SendAsync(writer => WriteLocalHeader(writer, _members[^1]), cancel);
    }

    /// <param name="size">The expected size, which decides whether the entry uses ZIP64.</param>
    /// <param name="copy">Writes the contents to the given stream.</param>
    public async Task AddFileAsync(
        string name,
        DateTimeOffset modified,
        long size,
        Func<Stream, Task> copy,
        CancellationToken cancel
    )
    {
        var expected = new Member(Encoding.UTF8.GetBytes(name), IsFile: true, DosTimeOf(modified), _offset, size, 0);
        await SendAsync(writer => WriteLocalHeader(writer, expected), cancel);
        await using var blocks = new BlockStream(output, _block);
        await copy(blocks);
        await blocks.SendBlockAsync(isLast: true, cancel);

        var member = expected with { Size = blocks.Length, Crc = blocks.Crc.GetCurrentHashAsUInt32() };
        if (member.IsLarge && !expected.IsLarge)
            throw new EosException(Errno.Stale, $"{name} has grown beyond 4 GB during the download");
        _offset += member.PackedSize;
        _members.Add(member);
        await SendAsync(writer => WriteDescriptor(writer, member, expected.IsLarge), cancel);
    }

    /// <summary>Writes the central directory, without which the archive is invalid.</summary>
    public async Task FinishAsync(CancellationToken cancel)
    {
        var start = _offset;
        foreach (var part in _members.Chunk(256))
            await SendAsync(writer => Array.ForEach(part, member => WriteCentralHeader(writer, member)), cancel);
        await SendAsync(writer => WriteEnd(writer, start), cancel);
    }

    private static uint DosTimeOf(DateTimeOffset time)
    {
        var at = time.Year is >= 1980 and <= 2107 ? time : new DateTimeOffset(1980, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var date = ((at.Year - 1980) << 9) | (at.Month << 5) | at.Day;
        return ((uint)date << 16) | (uint)((at.Hour << 11) | (at.Minute << 5) | (at.Second / 2));
    }

    private static void WriteLocalHeader(BinaryWriter writer, Member member)
    {
        long[] zip64 = member.IsLarge ? [0, 0] : [];
        writer.Write("PK\u0003\u0004"u8);
        WriteCommonFields(writer, member, 0, 0, zip64);
        WriteNameAndExtra(writer, member, zip64);
    }

    private static void WriteDescriptor(BinaryWriter writer, Member member, bool isLarge)
    {
        writer.Write("PK\u0007\u0008"u8);
        writer.Write(member.Crc);
        foreach (var size in new[] { member.PackedSize, member.Size })
        {
            if (isLarge)
                writer.Write(size);
            else
                writer.Write((uint)size);
        }
    }

    private static void WriteCentralHeader(BinaryWriter writer, Member member)
    {
        var isZip64 = member.IsLarge || member.Offset >= Zip64;
        long[] zip64 = isZip64 ? [member.Size, member.PackedSize, member.Offset] : [];
        writer.Write("PK\u0001\u0002"u8);
        writer.Write((ushort)(MadeOnUnix | Zip64Version));
        WriteCommonFields(writer, member, member.PackedSize, member.Size, zip64);
        writer.Write(new byte[6]); // The comment's length, the disk and the internal attributes.
        writer.Write(member.IsFile ? FileAttributes : DirectoryAttributes);
        writer.Write((uint)(isZip64 ? Zip64 : member.Offset));
        WriteNameAndExtra(writer, member, zip64);
    }

    private static void WriteCommonFields(BinaryWriter writer, Member member, long packedSize, long size, long[] zip64)
    {
        var isZip64 = zip64.Length > 0;
        writer.Write(isZip64 ? Zip64Version : Version);
        writer.Write((ushort)(member.IsFile ? HasUtf8Name | HasDescriptor : HasUtf8Name));
        writer.Write((ushort)(member.IsFile ? Deflated : 0));
        writer.Write(member.Time);
        writer.Write(member.Crc);
        writer.Write((uint)(isZip64 ? Zip64 : packedSize));
        writer.Write((uint)(isZip64 ? Zip64 : size));
        writer.Write((ushort)member.Name.Length);
        writer.Write((ushort)(isZip64 ? 4 + (8 * zip64.Length) : 0));
    }

    private static void WriteNameAndExtra(BinaryWriter writer, Member member, long[] zip64)
    {
        writer.Write(member.Name);
        if (zip64.Length == 0)
            return;
        writer.Write((ushort)1);
        writer.Write((ushort)(8 * zip64.Length));
        foreach (var value in zip64)
            writer.Write(value);
    }

    /// <param name="start">The offset of the central directory.</param>
    private void WriteEnd(BinaryWriter writer, long start)
    {
        var (count, size) = ((long)_members.Count, _offset - start);
        if (count >= ushort.MaxValue || _offset >= Zip64)
        {
            writer.Write("PK\u0006\u0006"u8);
            writer.Write(44L); // The size of the rest of this record.
            writer.Write((ushort)(MadeOnUnix | Zip64Version));
            writer.Write(Zip64Version);
            foreach (var value in new[] { 0, count, count, size, start }) // The 0 stands for two disk numbers.
                writer.Write(value);
            writer.Write("PK\u0006\u0007"u8);
            writer.Write(0);
            writer.Write(_offset);
            writer.Write(1);
        }

        writer.Write("PK\u0005\u0006"u8);
        writer.Write(0);
        writer.Write((ushort)Math.Min(count, ushort.MaxValue));
        writer.Write((ushort)Math.Min(count, ushort.MaxValue));
        writer.Write((uint)Math.Min(size, Zip64));
        writer.Write((uint)Math.Min(start, Zip64));
        writer.Write((ushort)0);
    }

    private async Task SendAsync(Action<BinaryWriter> write, CancellationToken cancel)
    {
        using var record = new MemoryStream();
        await using var writer = new BinaryWriter(record);
        write(writer);
        _offset += record.Length;
        await output.WriteAsync(record.GetBuffer().AsMemory(0, (int)record.Length), cancel);
    }

    /// <summary>Sends data as stored deflate blocks. All but the last are full.</summary>
    private sealed class BlockStream(Stream output, byte[] block) : Stream
    {
        private long _length;
        private int _filled;

        public Crc32 Crc { get; } = new();

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => _length;

        public override long Position
        {
            get => _length;
            set => throw new NotSupportedException();
        }

        public override async ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            Crc.Append(buffer.Span);
            _length += buffer.Length;
            while (!buffer.IsEmpty)
            {
                var count = Math.Min(buffer.Length, BlockSize - _filled);
                buffer[..count].CopyTo(block.AsMemory(BlockHeaderSize + _filled));
                buffer = buffer[count..];
                _filled += count;
                if (_filled == BlockSize)
                    await SendBlockAsync(isLast: false, cancellationToken);
            }
        }

        public ValueTask SendBlockAsync(bool isLast, CancellationToken cancel)
        {
            var length = _filled;
            _filled = 0;
            block[0] = (byte)(isLast ? 1 : 0);
            BinaryPrimitives.WriteUInt16LittleEndian(block.AsSpan(1), (ushort)length);
            BinaryPrimitives.WriteUInt16LittleEndian(block.AsSpan(3), (ushort)(ushort.MaxValue - length));
            return output.WriteAsync(block.AsMemory(0, BlockHeaderSize + length), cancel);
        }

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override void Flush() { }

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
