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
        var settings = new BackupSettings(s.Text("folder"), s.Duration("interval"), s.Int("keep"));
        if (settings.Folder.Length > 0 && !Path.IsPathFullyQualified(settings.Folder))
            throw new ConfigurationException($"eos.backup.folder is '{settings.Folder}': it must be an absolute path");
        if (settings.Interval != TimeSpan.Zero && settings.Interval < TimeSpan.FromSeconds(1))
            throw new ConfigurationException("eos.backup.interval: 0s, or from 1s");
        if (settings.Keep < 1)
            throw new ConfigurationException($"eos.backup.keep is {settings.Keep}: from 1");
        return settings;
    }
}
