using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>Where a node keeps what it records of transfers and changes: `eos.io` in eos.reference.conf.</summary>
/// <param name="Folder">Empty: nowhere.</param>
/// <param name="Keep">How long report and audit files are kept.</param>
internal sealed record TrafficSettings(string Folder, TimeSpan Keep)
{
    public static TrafficSettings From(Settings s)
    {
        var keep = s.Duration("keep");
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, TimeSpan.FromDays(1));
        return new TrafficSettings(s.Text("folder"), keep);
    }

    /// <summary>Removes the files below a folder that were last written too long ago.</summary>
    public void Prune(string below, Instant now)
    {
        var folder = new DirectoryInfo(Path.Combine(Folder, below));
        var oldest = (now - Keep).ToDateTimeOffset().UtcDateTime;
        foreach (var file in folder.Exists ? folder.EnumerateFiles("*", SearchOption.AllDirectories) : [])
            if (file.LastWriteTimeUtc < oldest)
                file.Delete();
    }
}
