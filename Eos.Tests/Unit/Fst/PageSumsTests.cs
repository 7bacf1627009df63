using System.Numerics;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests that small reads of large files are verified per page, at least as reliably as per block.</summary>
public sealed class PageSumsTests : IDisposable
{
    private const int Place = (5 * BlockTable.UsualBlockSize) + 10_000;
    private static readonly FileId Id = new(5);
    private readonly TemporaryFolder _folder = new();
    private readonly byte[] _bytes = HttpFiles.Bytes(1, 2_000_000);
    private readonly FolderDisk _disk;
    private ReplicaRecord _record;

    public PageSumsTests()
    {
        _disk = new FolderDisk(_folder.Path);
        using var upload = _disk.Begin(Id, OpenOf(1), 0, ChecksumType.Adler32);
        foreach (var piece in _bytes.Chunk(10_007))
            upload.Write(piece, upload.Progress.Length);
        _record = new(Id, new DirectoryId(9), OpenOf(1), (ulong)_bytes.Length, upload.Sum(), default, default, 0);
        upload.Complete(_record);
        _disk.Keep(Id, _record.Open);
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_corrupt_byte_fails_reads_of_its_page_but_not_of_the_next(bool isUpdated)
    {
        if (isUpdated)
            Update();
        var damaged = _bytes.ToArray();
        damaged[Place] ^= 1;
        File.WriteAllBytes(_disk.PathOf(Id), damaged);
        Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => Check(Place + 1, 1)).Why);
        Check(Place + PageSums.PageSize, 5000);
    }

    [Fact]
    public void Reads_succeed_even_if_the_page_checksums_are_corrupt_or_missing()
    {
        var path = _disk.Paths.PagesPath(Id);
        var random = new Random(2);
        Action[] mishaps =
        [
            () => { },
            () => File.WriteAllBytes(path, [.. File.ReadAllBytes(path).Select((x, i) => i % 256 < 128 ? (byte)0 : x)]),
            () => File.WriteAllBytes(path, new byte[1500]),
            () => File.Delete(path),
        ];
        foreach (var mishap in mishaps)
        {
            mishap();
            for (var i = 0; i < 200; i++)
                Check(random.Next(_bytes.Length), 1 + random.Next(1 << random.Next(19)));
        }
    }

    [Fact]
    public void Stale_data_is_detected_even_if_its_stale_page_checksums_match()
    {
        var before = new[] { _disk.PathOf(Id), _disk.Paths.PagesPath(Id) }.ToDictionary(
            path => path,
            File.ReadAllBytes
        );
        Update();
        foreach (var (path, bytes) in before)
            File.WriteAllBytes(path, bytes);
        Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => Check(Place, 1)).Why);
    }

    [Fact]
    public void Page_checksums_are_deleted_with_their_data()
    {
        using (var givenUp = _disk.Begin(new FileId(6), OpenOf(3), 0, ChecksumType.None))
            givenUp.Write(_bytes, 0);
        Assert.Empty(_disk.Survey().Single().Strange);
        _disk.Delete([Id]);
        Assert.Empty(Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public void The_CRC_of_any_length_matches_the_bytewise_CRC()
    {
        var crc = Castagnoli.Start;
        for (var length = 0; length < 13_000; length++)
        {
            Assert.Equal(~crc, Castagnoli.Compute(_bytes.AsSpan(3, length)));
            crc = BitOperations.Crc32C(crc, _bytes[3 + length]);
        }
    }

    private static OpenId OpenOf(ulong number) => new(new OpId(Guid.Empty, number));

    private void Update()
    {
        _bytes[Place]++;
        _record = _record with { Open = OpenOf(2), Generation = 1 };
        using var update = _disk.BeginUpdate(_record, OpenOf(1));
        update.Write(_bytes.AsSpan(Place, 1), Place);
        update.Complete(_record with { Checksum = update.Sum() });
        _disk.Keep(Id, _record.Open);
    }

    private void Check(int offset, int length)
    {
        using var stored = _disk.Open(Id, _record.Open);
        var buffer = new byte[length];
        var read = stored.Read(buffer, offset);
        Assert.True(read > 0 && _bytes.AsSpan(offset, read).SequenceEqual(buffer.AsSpan(0, read)), $"at {offset}");
    }
}
