using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;
using Eos.Tests.Support;
using Eos.Tests.Unit.Layouts;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests writing erasure-coded files on data servers and reading them with stripes missing.</summary>
public sealed class StripeTests
{
    [Theory]
    [InlineData("raid5")]
    [InlineData("raid6")]
    [InlineData("rs:3+2")]
    public async Task A_file_of_any_size_is_readable_after_any_tolerated_loss_of_stripes(string layout)
    {
        using var files = new StripedFiles(layout);
        foreach (var size in StripeGeometryTests.SizesAround(files.Layout.Needed))
        {
            var bytes = HttpFiles.Bytes((int)size, (int)size);
            var capability = await files.StoreAsync(bytes);
            foreach (var lost in Losses(files.Layout))
            {
                files.Stop(lost);
                var read = await files.ReadAsync(capability, ServerOutside(lost), 0, bytes.Length + 1);
                Assert.Equal(bytes, read.Value);
            }
            files.Stop();
        }
    }

    /// <summary>The tests of the erasure code try all other patterns.</summary>
    [Theory]
    [InlineData("raiddp")]
    [InlineData("archive")]
    [InlineData("qrain")]
    public async Task A_file_with_a_wide_layout_is_readable_after_any_tolerated_loss_of_adjacent_stripes(string layout)
    {
        using var files = new StripedFiles(layout);
        var bytes = HttpFiles.Bytes(1, 1001);
        var capability = await files.StoreAsync(bytes);
        for (var first = 0; first < files.Layout.Stripes; first++)
        {
            int[] lost = [.. Enumerable.Range(first, files.Layout.Parities).Select(i => i % files.Layout.Stripes)];
            files.Stop(lost);
            Assert.Equal(bytes, (await files.ReadAsync(capability, ServerOutside(lost), 0, bytes.Length)).Value);
        }
    }

    [Fact]
    public async Task A_reader_reports_the_generation_of_an_updated_file()
    {
        using var files = new StripedFiles("raid6");
        var changed = await files.ChangeAsync(await files.StoreAsync([1, 2, 3]), file =>
            file.SetLengthAsync(2, default)
        );
        var server = files.ServerOf(files.Gates[0]);
        var admitted = server.Admit(DataPort.Signed(changed), CapabilityOperation.Read, null).Value!;
        await using var reader = (await server.OpenReadAsync(admitted, false, default)).Value!;
        Assert.Equal(1u, reader.Record.Generation);
    }

    [Fact]
    public async Task Losing_more_stripes_than_parities_returns_an_error_instead_of_partial_data()
    {
        using var files = new StripedFiles("raid6");
        var capability = await files.StoreAsync(HttpFiles.Bytes(1, 1_000_000));
        files.Stop(1, 2, 3);
        Assert.Equal(Errno.InputOutput, (await files.ReadAsync(capability, 0, 0, 100_000)).Refusal!.Why);
    }

    [Fact]
    public async Task Random_ranges_are_readable_while_random_stripes_are_offline()
    {
        using var files = new StripedFiles("raid6");
        var bytes = HttpFiles.Bytes(3, 3_000_001);
        var capability = await files.StoreAsync(bytes);
        var random = new Random(5);
        for (var i = 0; i < 40; i++)
        {
            files.Stop(random.Next(1, 6), random.Next(1, 6));
            var at = random.Next(bytes.Length);
            var length = random.Next(1, 700_000);
            var read = await files.ReadAsync(capability, 0, at, length);
            Assert.Equal(bytes[at..Math.Min(bytes.Length, at + length)], read.Value);
        }
    }

    [Fact]
    public async Task Stripes_that_time_out_are_reconstructed_from_parity()
    {
        using var files = new StripedFiles("raid6");
        var bytes = HttpFiles.Bytes(6, 2_000_000);
        var capability = await files.StoreAsync(bytes);
        files.Timeout = TimeSpan.FromMilliseconds(1);
        files.Peers.Silent.UnionWith([new FsId(5), new FsId(6)]);
        Assert.Equal(bytes, (await files.ReadAsync(capability, 0, 0, bytes.Length)).Value);
    }

    [Fact]
    public async Task A_damaged_stripe_is_reconstructed_and_reported_while_another_is_offline()
    {
        using var files = new StripedFiles("raid6");
        var bytes = HttpFiles.Bytes(4, 900_000);
        var capability = await files.StoreAsync(bytes);
        files.Flip(2, capability.File, 1000);
        files.Stop(4);
        Assert.Equal(bytes, (await files.ReadAsync(capability, 0, 0, bytes.Length)).Value);
        Assert.Equal([(capability.File, ReplicaFault.Broken)], files.Gates[2].Bad.Distinct());
    }

    [Fact]
    public async Task A_stripe_from_an_earlier_upload_is_treated_as_missing()
    {
        using var files = new StripedFiles("raid5");
        var old = await files.StoreAsync(HttpFiles.Bytes(1, 500));
        var bytes = HttpFiles.Bytes(2, 500);
        var capability = await files.StoreAsync(bytes);
        var disk = (FolderDisk)files.Gates[1].Disk;
        foreach (var suffix in (string[])["", ".rec"])
            File.Copy(disk.PathOf(old.File) + suffix, disk.PathOf(capability.File) + suffix, overwrite: true);
        Assert.Equal(bytes, (await files.ReadAsync(capability, 0, 0, 500)).Value);
        Assert.Equal(bytes, (await files.ReadAsync(capability, 1, 0, 500)).Value);
    }

    [Fact]
    public async Task A_write_requires_one_more_stripe_than_a_read()
    {
        using var files = new StripedFiles("raid6");
        files.Stop(3);
        var bytes = HttpFiles.Bytes(5, 700_000);
        var capability = await files.StoreAsync(bytes);
        Assert.Equal(new FsId(4), Assert.Single(files.Gates[0].Lost.Single()));
        files.Stop(3, 5);
        Assert.Equal(bytes, (await files.ReadAsync(capability, 0, 0, bytes.Length)).Value);

        files.Stop(3, 4);
        var written = files.ToWrite();
        var refusal = (await files.WriteAsync(written, bytes)).Refusal!;
        Assert.Contains("4 of 6 stripes could be stored, at least 5 are needed", refusal.Text);
        foreach (var gate in files.Gates)
            Assert.Throws<DiskFault>(() => gate.Disk.Open(written.File, written.Open));
    }

    [Fact]
    public async Task The_stripes_of_a_small_file_are_not_padded()
    {
        using var files = new StripedFiles("raid6");
        var capability = await files.StoreAsync([7]);
        Assert.All(files.Gates, gate =>
        {
            using var stored = gate.Disk.Open(capability.File, capability.Open);
            Assert.Equal(1, stored.Length);
            Assert.Equal(new StripeMark((int)gate.Id.Value - 1, StripeGeometry.Format), stored.Record.Stripe);
        });
    }

    /// <summary>Returns every combination of stripes whose size equals the number of parities.</summary>
    private static IEnumerable<int[]> Losses(LayoutId layout) =>
        Enumerable
            .Range(0, 1 << layout.Stripes)
            .Where(set => int.PopCount(set) == layout.Parities)
            .Select(set => Enumerable.Range(0, layout.Stripes).Where(i => (set >> i & 1) == 1).ToArray());

    private static int ServerOutside(int[] lost) => Enumerable.Range(0, int.MaxValue).First(i => !lost.Contains(i));
}
