using Eos.Host;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests that no disk is created below what may be an unmounted mount point.</summary>
public sealed class MissingDiskTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public MissingDiskTests() => Directory.CreateDirectory(_folder.Of("mount-point"));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("mount-point/eos", null)]
    [InlineData("mount-point/eos", "data")]
    [InlineData("beside", null)]
    public void A_missing_directory_is_refused(string disk, string? data)
    {
        var error = Assert.Throws<EosException>(() =>
            DiskPaths.Check(_folder.Of(disk), [], data is null ? null : _folder.Of(data))
        );

        Assert.Equal(Errno.NoEntry, error.Why);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Of("mount-point")));
    }

    [Fact]
    public void A_starting_node_may_create_a_disk_beside_its_data_folder() =>
        Assert.Null(Record.Exception(() => DiskPaths.Check(_folder.Of("beside"), [], _folder.Of("data"))));
}
