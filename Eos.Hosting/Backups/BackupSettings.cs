using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>The <c>eos.backup</c> settings.</summary>
/// <param name="Folder">If empty, no backups to a directory are scheduled.</param>
/// <param name="Interval">Zero disables scheduled backups.</param>
internal sealed record BackupSettings(string Folder, TimeSpan Interval, int Keep)
{
    public bool IsScheduled => Folder.Length > 0 && Interval > TimeSpan.Zero;

    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static BackupSettings From(Settings s)
    {
        var settings = new BackupSettings(
            s.Text("folder"),
            s.Duration("interval") == TimeSpan.Zero
                ? TimeSpan.Zero
                : s.Duration("interval", TimeSpan.FromSeconds(1), note: "or 0s for no schedule"),
            s.Int("keep", 1)
        );
        if (settings.Folder.Length > 0 && !Path.IsPathFullyQualified(settings.Folder))
            throw s.Invalid("folder", "an absolute path", settings.Folder);
        return settings;
    }
}
