using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

public sealed class LocalVolumeTests
{
    /// <summary>A negative offset causes the same exception as EFBIG, whose limit depends on the file system.</summary>
    [Fact]
    public void A_write_of_several_buffers_at_an_offset_out_of_range_fails_with_EFBIG()
    {
        using var folder = new TemporaryFolder();
        IVolume volume = LocalVolume.Instance;
        using var file = volume.Open(folder.Of("file"), FileMode.CreateNew, FileAccess.ReadWrite);
        IReadOnlyList<ReadOnlyMemory<byte>> pieces = [new byte[1], new byte[1]];

        Assert.Equal(Errno.FileTooLarge, Assert.Throws<DiskFault>(() => file.Write(pieces, -1)).Why);
    }
}
