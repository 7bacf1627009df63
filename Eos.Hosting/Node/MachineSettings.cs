using System.Collections.Immutable;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>The settings that apply only to a node in its own process.</summary>
/// <param name="Disks">The paths of the disks.</param>
/// <param name="Voters">The max number of voters that the Raft group promotes automatically.</param>
/// <param name="TokenLifetime">The lifetime of a join token.</param>
internal sealed record MachineSettings(
    ImmutableArray<string> Disks,
    int Voters,
    TimeSpan TokenLifetime,
    BackupSettings Backup
)
{
    /// <param name="eos">The <c>eos</c> section.</param>
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static MachineSettings From(Settings eos)
    {
        var settings = new MachineSettings(
            [.. eos.Texts("node.disks")],
            eos.Int("qdb.voters"),
            eos.Duration("node.token-ttl", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            BackupSettings.From(eos.Section("backup"))
        );
        if (settings.Disks.FirstOrDefault(path => !Path.IsPathFullyQualified(path)) is { } relative)
            throw new ConfigurationException($"eos.node.disks must have absolute paths, but has '{relative}'");
        if (settings.Voters is < 1 or > 9 || settings.Voters % 2 == 0)
            throw new ConfigurationException($"eos.qdb.voters must be 1, 3, 5, 7 or 9, but is {settings.Voters}");
        return settings;
    }
}
