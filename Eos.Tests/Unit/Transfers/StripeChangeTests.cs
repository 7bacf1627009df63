using System.Buffers;
using Eos.Kernel;
using Eos.Layouts;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests in-place updates of erasure-coded files, using a byte array as the reference model.</summary>
public sealed class StripeChangeTests
{
    [Fact]
    public async Task An_update_continues_after_missing_stripes_are_repaired()
    {
        using var files = new StripedFiles("rs:3+2");
        var stored = await files.StoreAsync([1, 2, 3]);
        foreach (var gate in new[] { files.Gates[1], files.Gates[^1] }) // The last gate is the head.
        {
            var path = ((Eos.Fst.FolderDisk)gate.Disk).PathOf(stored.File);
            File.Move(path, path + ".good");
            gate.Repair = _ => File.Move(path + ".good", path);
        }

        var changed = await files.ChangeAsync(stored, file => file.SetLengthAsync(2, default));

        Assert.Equal([1, 2], (await files.ReadAsync(changed, 0, 0, 3)).Value!);
    }

    [Fact]
    public async Task A_hole_that_would_take_hours_to_checksum_is_rejected_immediately()
    {
        using var files = new StripedFiles("raid5", ChecksumType.Md5);
        await using var file = await files.OpenUpdateAsync(await files.StoreAsync([1, 2, 3]));

        Assert.Equal(Errno.FileTooLarge, (await file.SetLengthAsync(1L << 40, default))!.Why);
    }

    [Fact]
    public async Task A_terabyte_hole_is_created_and_truncated_without_being_encoded()
    {
        const long Size = 1L << 40;
        using var files = new StripedFiles("raid6");
        var file = await files.StoreAsync([1, 2, 3]);
        file = await files.ChangeAsync(file, async f => Assert.Null(await f.WriteAsync(Size, new([7]), default)));
        var grown = file.Content.Checksum;
        file = await files.ChangeAsync(file, async f => Assert.Null(await f.SetLengthAsync(2 * Size, default)));
        file = await files.ChangeAsync(file, async f => Assert.Null(await f.SetLengthAsync(Size + 1, default)));

        Assert.Equal(grown, file.Content.Checksum);
        Assert.InRange(files.Gates.Sum(gate => gate.Meter.BytesWritten + gate.Meter.BytesRead), 1, 50 << 20);
        files.Stop(0, 1);
        Assert.Equal([0, 0, 7], (await files.ReadAsync(file, 2, Size - 2, 5)).Value);
    }

    [Theory]
    [InlineData("rs:3+2", ChecksumType.Adler32)]
    [InlineData("raid5", ChecksumType.Adler32)]
    public async Task Random_updates_match_the_model_even_when_read_with_a_stripe_missing(
        string layout,
        ChecksumType type
    )
    {
        using var files = new StripedFiles(layout);
        var random = new Random(3);
        var group = files.Layout.Needed * StripeGeometry.CellSize;
        var bytes = HttpFiles.Bytes(1, (2 * group) + 1000);
        var capability = await files.StoreAsync(bytes);
        for (var round = 0; round < 10; round++)
        {
            capability = await files.ChangeAsync(capability, async file =>
            {
                for (var i = 0; i < 3; i++)
                    bytes = await ChangeAsync(file, bytes, random, group);
                var read = new byte[100];
                var at = random.Next(bytes.Length);
                var count = (await file.ReadAsync(read, at, default)).Value;
                Assert.Equal(bytes[at..(at + count)], read[..count]);
            });
            Assert.Equal(ChecksumStream.Compute(type, bytes), capability.Content.Checksum);
            files.Stop(round % files.Layout.Stripes);
            var whole = await files.ReadAsync(capability, (round + 1) % files.Layout.Stripes, 0, bytes.Length + 1);
            Assert.Equal(bytes, whole.Value);
            files.Stop();
        }
    }

    [Fact]
    public async Task An_update_that_fails_on_one_filesystem_leaves_the_file_unchanged()
    {
        using var files = new StripedFiles("rs:2+1");
        var bytes = HttpFiles.Bytes(1, 300_000);
        var capability = await files.StoreAsync(bytes);
        await Assert.ThrowsAnyAsync<Exception>(() => files.ChangeAsync(capability, async file =>
            {
                Assert.Null(await file.WriteAsync(5, new ReadOnlySequence<byte>(new byte[10]), default));
                files.Stop(1);
            }));
        files.Stop();
        Assert.Equal(bytes, (await files.ReadAsync(capability, 0, 0, bytes.Length)).Value);
    }

    [Fact]
    public async Task A_bit_that_flips_in_a_running_update_fails_it_and_leaves_the_file_unchanged()
    {
        using var files = new StripedFiles("rs:2+1");
        var bytes = HttpFiles.Bytes(1, 300_000);
        var stored = await files.StoreAsync(bytes);
        await using (var file = await files.OpenUpdateAsync(stored))
        {
            Assert.Null(await file.WriteAsync(0, new ReadOnlySequence<byte>(HttpFiles.Bytes(2, 3 << 20)), default));
            var scratch = files
                .Gates.Select(gate => Path.GetDirectoryName(((Eos.Fst.FolderDisk)gate.Disk).PathOf(stored.File))!)
                .SelectMany(folder => Directory.GetFiles(folder, "*.part"));
            using (
                var handle = File.OpenHandle(
                    Assert.Single(scratch),
                    FileMode.Open,
                    FileAccess.ReadWrite,
                    FileShare.ReadWrite
                )
            )
            {
                var one = new byte[1];
                Assert.Equal(1, RandomAccess.Read(handle, one, 100_000));
                RandomAccess.Write(handle, [(byte)(one[0] ^ 1)], 100_000);
            }

            Assert.Equal(Errno.InputOutput, (await file.CloseAsync(default)).Refusal?.Why);
        }

        Assert.Equal(bytes, (await files.ReadAsync(stored, 0, 0, bytes.Length + 1)).Value);
    }

    [Fact]
    public async Task Stripes_of_different_generations_are_never_combined()
    {
        using var files = new StripedFiles("rs:2+1");
        var bytes = HttpFiles.Bytes(1, 300_000);
        var old = await files.StoreAsync(bytes);
        var folder = Path.GetDirectoryName(((Eos.Fst.FolderDisk)files.Gates[0].Disk).PathOf(old.File))!;
        var before = Directory.GetFiles(folder).ToDictionary(path => path, File.ReadAllBytes);
        var changed = HttpFiles.Bytes(2, bytes.Length);
        await files.ChangeAsync(old, async file =>
            Assert.Null(await file.WriteAsync(0, new ReadOnlySequence<byte>(changed), default))
        );
        foreach (var (path, stored) in before) // Simulates a filesystem that has not applied the update yet.
            File.WriteAllBytes(path, stored);

        var read = await files.ReadAsync(old, 0, 0, bytes.Length);
        Assert.Null(read.Value);
        Assert.NotNull(read.Refusal);
    }

    private static async Task<byte[]> ChangeAsync(
        Eos.Transfers.FileUpdater file,
        byte[] bytes,
        Random random,
        int group
    )
    {
        var at = random.Next(bytes.Length + group);
        if (random.Next(4) == 0)
        {
            at = Math.Max(1, at);
            Assert.Null(await file.SetLengthAsync(at, default));
            Array.Resize(ref bytes, at);
            return bytes;
        }
        var piece = HttpFiles.Bytes(at, random.Next(1, 2 * group));
        Assert.Null(await file.WriteAsync(at, new ReadOnlySequence<byte>(piece), default));
        var changed = new byte[Math.Max(bytes.Length, at + piece.Length)];
        bytes.CopyTo(changed, 0);
        piece.CopyTo(changed, at);
        return changed;
    }
}
