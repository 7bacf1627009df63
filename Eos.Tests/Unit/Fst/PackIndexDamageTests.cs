using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests that a corrupt pack index never reports a file as missing, and is rebuilt.</summary>
public sealed class PackIndexDamageTests : IDisposable
{
    private readonly PackBench _bench = new() { Limits = new PackLimits(8 << 20) };

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void A_flipped_bit_in_the_index_of_a_stopped_disk_loses_no_file()
    {
        Fill(300);
        var intact = File.ReadAllBytes(_bench.Index);
        var used = Enumerable.Range(100, intact.Length - 100).Where(at => intact[at] != 0).ToList();
        Seeds.ForAll(100, random =>
        {
            var damaged = intact.ToArray();
            damaged[used[random.Next(used.Count)]] ^= (byte)(1 << random.Next(8));
            File.WriteAllBytes(_bench.Index, damaged);

            _bench.Attach();
            _bench.CheckFiles();
            _bench.Stop();
        });
    }

    [Theory]
    [InlineData("UPDATE rows SET value = (SELECT value FROM rows WHERE key = 8) WHERE key = 7")]
    [InlineData("UPDATE rows SET key = 8 WHERE key = 7", "DELETE FROM rows WHERE key = 8")]
    [InlineData("UPDATE rows SET key = 6 WHERE key = 7", "DELETE FROM rows WHERE key = 6")]
    public void An_index_row_that_is_corrupted_at_runtime_is_not_served(
        string damage,
        string before = "DELETE FROM rows WHERE key = 99"
    )
    {
        Fill(20);
        _bench.Start();
        _bench.Tend(10);
        Run(before);
        Run(damage);

        Assert.Equal(Errno.TryAgain, Assert.Throws<DiskFault>(() => _bench.CheckFile(new FileId(7))).Why);
        _bench.Reboot();
        _bench.CheckFiles();
    }

    [Fact]
    public void The_hourly_scrub_finds_a_lost_row_that_is_never_read()
    {
        Fill(20);
        _bench.Start();
        _bench.Tend(10);
        Run("DELETE FROM rows WHERE key = 7");

        Assert.Equal(1, _bench.Tend(3600));
        _bench.CheckFiles();
    }

    [Fact]
    public void An_index_of_format_4_gets_checksums_in_place()
    {
        Fill(1200);
        _bench.RemoveIndexChecksums();
        Assert.Equal([ItemPlace.Bytes], RowLengths());
        _bench.Start();
        Assert.Equal(0, _bench.Tend(1));
        _bench.Delete([new FileId(5), new FileId(1100)]);
        _bench.Store(10);
        Assert.Equal(0, _bench.Tend(5));
        _bench.Start();
        Assert.Equal(0, _bench.Tend(5));
        _bench.Stop();
        Assert.Equal([ItemPlace.Bytes + sizeof(uint)], RowLengths());

        Run("DELETE FROM rows WHERE key = 7");
        _bench.Attach();
        _bench.CheckFiles();
    }

    [Fact]
    public void A_row_that_was_damaged_before_the_upgrade_gets_no_checksum()
    {
        Fill(20);
        _bench.RemoveIndexChecksums();
        Run("UPDATE rows SET value = (SELECT value FROM rows WHERE key = 8) WHERE key = 7");
        _bench.Attach();

        Assert.Equal(1, _bench.Tend(3));
        _bench.CheckFiles();
    }

    private void Fill(int files)
    {
        _bench.Start();
        for (var i = 0; i < files; i++)
            _bench.Store(3000);
        _bench.Stop();
    }

    private void Run(string statement)
    {
        using var index = SqliteFile.Open(_bench.Index, create: false, TimeSpan.Zero);
        index.Run(statement);
    }

    private List<int> RowLengths()
    {
        using var rows = SqliteRowFile.Open(_bench.Index, creates: false);
        return [.. rows.Read(0, long.MaxValue, int.MaxValue).Select(row => row.Value.Length).Distinct()];
    }
}
