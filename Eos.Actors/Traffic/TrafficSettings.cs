using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>The settings for a node's report and audit files: <c>eos.io</c> in eos.reference.conf.</summary>
/// <param name="Folder">The folder for the files, or empty to write none.</param>
/// <param name="Keep">How long the files are kept.</param>
internal sealed record TrafficSettings(string Folder, TimeSpan Keep)
{
    public static TrafficSettings From(Settings s) =>
        new(s.Text("folder"), SettingRange.Check("eos.io.keep", s.Duration("keep"), TimeSpan.FromDays(1)));

    /// <summary>Deletes the files in a subfolder that were last written more than <c>Keep</c> ago.</summary>
    public void Prune(string below, Instant now)
    {
        var folder = new DirectoryInfo(Path.Combine(Folder, below));
        var oldest = (now - Keep).ToDateTimeOffset().UtcDateTime;
        foreach (var file in folder.Exists ? folder.EnumerateFiles("*", SearchOption.AllDirectories) : [])
            if (file.LastWriteTimeUtc < oldest)
                file.Delete();
    }
}
