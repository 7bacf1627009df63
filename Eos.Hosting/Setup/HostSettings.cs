using System.Collections.Immutable;
using System.ComponentModel;
using System.Net;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Settings of a node as a whole: `eos.node`.</summary>
/// <param name="Host">The name or address by which others reach this node.</param>
/// <param name="Filesystem">Number of the node's first filesystem; 0: the digits at the end of the node's name,
///     else 1.</param>
/// <param name="FilesystemStep">From the number of one filesystem to that of the node's next.</param>
/// <param name="Space">The space of the filesystems.</param>
/// <param name="Group">The group of the filesystems within their space.</param>
/// <param name="Geotag">Where the node stands.</param>
/// <param name="RestartPause">Wait before an actor system that ended by itself is started again.</param>
/// <param name="PortPatience">How long to wait at start for the port by which others know this node.</param>
/// <param name="KeysInterval">Between two looks at the keys and the format of the instance.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HostSettings(
    string Host,
    int Filesystem,
    int FilesystemStep,
    string Space,
    int Group,
    string Geotag,
    TimeSpan RestartPause,
    TimeSpan PortPatience,
    TimeSpan KeysInterval
)
{
    private const int MaxFilesystems = 65534;

    /// <summary>After so long without work, unused memory goes back to the system; 0: never.</summary>
    public TimeSpan TrimAfter { get; init; }

    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static HostSettings From(Settings s)
    {
        var settings = new HostSettings(
            s.Text("host"),
            s.Int("filesystem"),
            s.Int("filesystem-step"),
            s.Text("space"),
            s.Int("group"),
            s.Text("geotag"),
            s.Duration("restart-pause"),
            s.Duration("port-timeout"),
            s.Duration("keys-interval")
        )
        {
            TrimAfter = s.Duration("trim-after"),
        };
        if (settings.Host.Length == 0)
            throw new ConfigurationException("eos.node.host is empty");
        if (settings.Filesystem is < 0 or > MaxFilesystems)
            throw new ConfigurationException($"eos.node.filesystem is {settings.Filesystem}: 0 .. {MaxFilesystems}");
        if (settings.FilesystemStep is < 1 or > MaxFilesystems)
            throw new ConfigurationException(
                $"eos.node.filesystem-step is {settings.FilesystemStep}: 1 .. {MaxFilesystems}"
            );
        if (settings.Group < 0)
            throw new ConfigurationException($"eos.node.group is {settings.Group}: 0 ..");
        if (settings.RestartPause < TimeSpan.FromMilliseconds(100))
            throw new ConfigurationException("eos.node.restart-pause: 100ms ..");
        if (settings.KeysInterval < TimeSpan.FromMilliseconds(100))
            throw new ConfigurationException("eos.node.keys-interval: 100ms ..");
        if (settings.TrimAfter.TotalSeconds is not (0 or (>= 1 and <= 3600)))
            throw new ConfigurationException("eos.node.trim-after: 0s, 1s .. 1h");
        return settings;
    }

    /// <summary>
    /// The numbers of so many filesystems of a node of that name: a step apart, so that the node may get more later.
    /// </summary>
    /// <exception cref="ConfigurationException">There are no such numbers, or they could be those of another
    ///     node.</exception>
    public ImmutableArray<uint> FilesystemsOf(string node, int count)
    {
        var first = FirstOf(node);
        if (count > 1 && first > FilesystemStep)
            throw new ConfigurationException(
                $"eos.node.filesystem-step is {FilesystemStep}: smaller than the number {first} of the node's "
                    + "first filesystem"
            );
        if (first + (long)FilesystemStep * (count - 1) > MaxFilesystems)
            throw new ConfigurationException(
                $"eos.fst.filesystems is {count}: their numbers go beyond {MaxFilesystems}"
            );
        return [.. Enumerable.Range(0, count).Select(n => first + (uint)(n * FilesystemStep))];
    }

    /// <summary>Whether only this machine reaches what listens under that name.</summary>
    internal static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private uint FirstOf(string node)
    {
        if (Filesystem > 0)
            return (uint)Filesystem;
        var digits = node.AsSpan(node.AsSpan().TrimEnd("0123456789").Length);
        return uint.TryParse(digits, out var number) && number is > 0 and <= MaxFilesystems ? number : 1;
    }
}
