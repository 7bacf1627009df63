using Eos.Mount;
using Eos.Tests.Support;
using Microsoft.Win32.SafeHandles;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests that a mount does not send bytes which its local disk has changed.</summary>
public sealed class SpoolChecksumTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly SafeFileHandle _sink = File.OpenHandle(
        "/dev/null",
        access: FileAccess.Write,
        share: FileShare.ReadWrite
    );
    private readonly Spools _spools;

    public SpoolChecksumTests() =>
        _spools = new Spools(Directory.CreateDirectory(_folder.Of("spool")).FullName, new SupervisorLink(_sink), []);

    public void Dispose()
    {
        _sink.Dispose();
        _folder.Dispose();
    }

    [LinuxFact]
    public void A_flipped_bit_fails_a_read_and_is_not_hidden_by_a_write_beside_it()
    {
        using var spool = _spools.Rent();
        spool.Write(0, new byte[9000]);

        RandomAccess.Write(spool.Handle, [1], 10);

        Assert.Throws<IOException>(() => spool.Read(0, new byte[9000]));
        Assert.Throws<IOException>(() => spool.Write(5000, new byte[10]));
    }

    [LinuxFact]
    public void Overlapping_writes_are_read_back_also_from_a_reused_spool()
    {
        var random = new Random(1);
        for (var round = 0; round < 2; round++)
        {
            using var spool = _spools.Rent();
            var model = new byte[700_000];
            spool.Write(model.Length - 1, [0]);
            for (var i = 0; i < 3000; i++)
            {
                var length = random.Next(1, i % 1000 == 0 ? 300_000 : 100);
                var offset = random.Next(model.Length - length);
                random.NextBytes(model.AsSpan(offset, length));
                spool.Write(offset, model.AsSpan(offset, length));
            }

            var read = new byte[model.Length];
            spool.Read(0, read);
            Assert.Equal(model, read);
        }
    }
}
