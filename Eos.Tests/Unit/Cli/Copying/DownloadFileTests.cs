using System.Runtime.Versioning;
using Eos.Cli.Copying;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Cli;

[SupportedOSPlatform("linux")]
public sealed class DownloadFileTests
{
    [LinuxFact]
    public void A_download_keeps_the_mode_of_a_private_file_that_it_replaces()
    {
        Assert.Equal("600", ModeOfDownload(source: "644", target: "600"));
        Assert.Equal("750", ModeOfDownload(source: "644", target: "750"));
    }

    [LinuxFact]
    public void The_download_of_a_private_file_is_private()
    {
        Assert.Equal("600", ModeOfDownload(source: "640", target: null));
        Assert.Equal("600", ModeOfDownload(source: "600", target: "640"));
    }

    private static string ModeOfDownload(string source, string? target)
    {
        using var folder = new TemporaryFolder();
        if (target is not null)
        {
            File.WriteAllText(folder.Of("target"), "old");
            File.SetUnixFileMode(folder.Of("target"), (UnixFileMode)Modes.Parse(target));
        }

        using var file = DownloadFile.Create(
            folder.Of("part"),
            folder.Of("target"),
            Modes.Parse(source),
            FileShare.None
        );
        return Convert.ToString((int)File.GetUnixFileMode(file.SafeFileHandle), 8);
    }
}
