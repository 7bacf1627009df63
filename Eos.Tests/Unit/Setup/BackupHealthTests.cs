using Eos.Admin;
using Eos.Kernel;

namespace Eos.Tests.Unit.Setup;

public sealed class BackupHealthTests
{
    private const long Day = 86_400;
    private static readonly BackupNote Daily = new("host1", "/backup/host1-x", Day, "", Day);

    [Theory]
    [InlineData(3, "Ok: the last good metadata backup is 3 h old")]
    [InlineData(47, "Ok: the last good metadata backup is 47 h old")]
    [InlineData(73, "Warning: the last good metadata backup is 3 days old, and one is due every 24 h")]
    public void The_backup_age_is_reported_and_becomes_a_warning_after_two_intervals(int hours, string said) =>
        Assert.Equal([said], HealthLines(hours, Daily));

    [Fact]
    public void The_newest_backup_of_any_node_is_used_and_every_failure_is_reported() =>
        Assert.Equal(
            [
                "Ok: the last good metadata backup is 4 h old",
                "Warning: the last metadata backup on host1 failed: no space",
            ],
            HealthLines(100, Daily with { Trouble = "no space" }, Daily with { Node = "host2", Made = 5 * Day })
        );

    [Fact]
    public void A_manual_backup_is_never_overdue() =>
        Assert.StartsWith("Ok: ", Assert.Single(HealthLines(10_000, Daily with { Interval = 0 })));

    [Fact]
    public void Backups_on_data_disks_are_reported_only_if_there_is_no_recent_backup()
    {
        var automatic = Daily with { Gap = Day, Trouble = "no space" };
        const string Due = "but an automatic backup to the data disks is due every 24 h: no space";

        Assert.Empty(HealthLines(47, automatic));
        Assert.Empty(HealthLines(73, automatic, automatic with { Made = 4 * Day }));
        Assert.Equal([$"Warning: the newest metadata backup is 3 days old, {Due}"], HealthLines(73, automatic));
        Assert.Equal([$"Warning: the metadata has no backup, {Due}"], HealthLines(2, automatic with { Folder = "" }));
    }

    private static IEnumerable<string> HealthLines(int hours, params BackupNote[] notes) =>
        BackupNote.Problems(notes, Instant.Epoch + TimeSpan.FromHours(24 + hours)).Select(p => $"{p.Level}: {p.Text}");
}
