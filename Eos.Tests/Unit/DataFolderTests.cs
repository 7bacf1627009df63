using System.Runtime.Versioning;
using Eos.Fst;
using Eos.Host;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

/// <summary>Tests the permissions and the format version check of a node's folders.</summary>
[SupportedOSPlatform("linux")]
public sealed class DataFolderTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("755", "700", true)]
    [InlineData("1777", "1777", false)]
    public void A_data_folder_is_made_private_unless_it_is_a_shared_sticky_directory(
        string before,
        string after,
        bool isPrivate
    )
    {
        SetMode(before);

        using var taken = DataFolder.Take(_folder.Path);

        Assert.Equal((after, isPrivate), (Mode, taken.IsPrivate));
    }

    [Fact]
    public void A_filesystem_folder_is_made_private_unless_attaching_it_fails()
    {
        var disk = new FolderDisk(_folder.Path);
        foreach (var isLabelled in new[] { false, true })
        {
            SetMode("755");
            disk.Attach(new FsId(1), "uuid", isLabelled);
            Assert.Equal("700", Mode);
        }

        SetMode("755");
        Assert.Throws<DiskFault>(() => disk.Attach(new FsId(2), "other", labelled: false));
        Assert.Equal("755", Mode);
    }

    [Theory]
    [InlineData("99\n", Errno.NotSupported)]
    [InlineData("soon", Errno.BadMessage)]
    public void A_folder_with_an_unknown_format_is_rejected_and_left_unchanged(string format, Errno why)
    {
        File.WriteAllText(_folder.Of("format"), format);

        Assert.Equal(why, Assert.Throws<EosException>(() => DataFolder.Take(_folder.Path)).Why);
        Assert.Single(Directory.GetFileSystemEntries(_folder.Path));
    }

    private string Mode => Convert.ToString((int)File.GetUnixFileMode(_folder.Path), 8);

    private void SetMode(string octal) => File.SetUnixFileMode(_folder.Path, (UnixFileMode)Convert.ToInt32(octal, 8));
}
