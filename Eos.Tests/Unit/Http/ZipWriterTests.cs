using System.Buffers.Binary;
using System.IO.Compression;
using Eos.Host.Http;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Http;

public sealed class ZipWriterTests
{
    private static readonly DateTimeOffset Time = new(2026, 12, 24, 18, 30, 10, TimeSpan.Zero);

    [Theory]
    [InlineData(0)]
    [InlineData(65_535)]
    [InlineData(200_000)]
    public async Task A_file_is_read_by_the_directory_and_also_as_a_stream(int size)
    {
        var bytes = HttpFiles.Bytes(1, size);
        var written = await WriteAsync(bytes, size);

        await using var archive = new ZipArchive(new MemoryStream(written));
        Assert.Equal(["ä", "d/"], archive.Entries.Select(entry => entry.FullName));
        Assert.Equal(Time.DateTime, archive.Entries[0].LastWriteTime.DateTime);
        Assert.Equal(System.IO.Hashing.Crc32.HashToUInt32(bytes), archive.Entries[0].Crc32);
        Assert.Equal(bytes, await ReadAllAsync(await archive.Entries[0].OpenAsync()));
        var afterHeader = new MemoryStream(written[32..]);
        Assert.Equal(bytes, await ReadAllAsync(new DeflateStream(afterHeader, CompressionMode.Decompress)));
    }

    [Fact]
    public async Task The_local_header_of_a_large_file_has_a_ZIP64_field()
    {
        var written = await WriteAsync([], 5L << 30);

        // The version, the length of the extra fields, and the first one's id and size.
        int[] offsets = [4, 28, 32, 34];
        Assert.Equal(
            [45, 20, 1, 16],
            offsets.Select(at => (int)BinaryPrimitives.ReadUInt16LittleEndian(written.AsSpan(at)))
        );
    }

    [Fact]
    public async Task An_archive_can_have_more_than_65535_entries()
    {
        using var output = new MemoryStream();
        var writer = new ZipWriter(output);
        for (var index = 0; index < 70_000; index++)
            await writer.AddDirectoryAsync($"{index}", Time, default);
        await writer.FinishAsync(default);

        await using var archive = new ZipArchive(output);
        Assert.Equal(70_000, archive.Entries.Count);
    }

    [Fact]
    public void Names_that_differ_only_in_a_backslash_stay_distinct()
    {
        string[] paths = [@"a\b", @"a\b/c\d", "a_b", @"x\_", @"x_\"];

        var names = ConsoleArchives.ArchiveNamesOf(paths);

        Assert.Equal(["a__b", "a__b/c_d", "a_b", "x__", "x___"], paths.Select(path => names[path]));
    }

    private static async Task<byte[]> WriteAsync(byte[] bytes, long expectedSize)
    {
        using var output = new MemoryStream();
        var writer = new ZipWriter(output);
        await writer.AddFileAsync("ä", Time, expectedSize, to => to.WriteAsync(bytes).AsTask(), default);
        await writer.AddDirectoryAsync("d", Time, default);
        await writer.FinishAsync(default);
        return output.ToArray();
    }

    private static async Task<byte[]> ReadAllAsync(Stream source)
    {
        using var all = new MemoryStream();
        await using (source)
            await source.CopyToAsync(all);
        return all.ToArray();
    }
}
