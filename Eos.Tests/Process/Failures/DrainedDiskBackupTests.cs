using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class DrainedDiskBackupTests
{
    [Fact]
    public async Task A_backup_without_a_writable_disk_does_not_blame_free_space()
    {
        await using var node = new EosProcess();
        await node.StartAsync();
        (await node.CliAsync("backup")).MustBe(Errno.None, Host.DiskBackups.FolderName);

        (await node.CliAsync("fs", "config", "1", "configstatus=drain")).MustBe(Errno.None, "");

        var refused = await Eventually.Is(() => node.CliAsync("backup"), run => run.Code != 0, "the backup fails");
        Assert.Contains("each is drained, read-only or offline", refused.Output + refused.Error);
    }
}
