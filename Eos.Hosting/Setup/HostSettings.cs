using System.Collections.Immutable;
using System.ComponentModel;
using System.Net;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>The node-wide settings, from <c>eos.node</c>.</summary>
/// <param name="Host">The name or address at which other nodes reach this node.</param>
/// <param name="Filesystem">
/// The id of the node's first filesystem. If 0, the digits at the end of the node's name are used, or 1 if there are
/// none.
/// </param>
/// <param name="FilesystemStep">The difference between the ids of the node's consecutive filesystems.</param>
/// <param name="Space">The space that the node's filesystems belong to.</param>
/// <param name="Group">The group of the filesystems within their space.</param>
/// <param name="Geotag">The physical location of the node.</param>
/// <param name="RestartPause">The delay before an actor system that terminated by itself is restarted.</param>
/// <param name="PortPatience">The max time to wait at startup for the remoting port to become free.</param>
/// <param name="KeysInterval">The interval at which the instance's keys and format version are polled.</param>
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

    /// <summary>The idle time after which unused memory is returned to the system, or 0 for never.</summary>
    public TimeSpan TrimAfter { get; init; }

    /// <summary>Whether an empty member or disk replaces the one that had its address.</summary>
    internal bool ReplacesLost { get; private init; }

    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static HostSettings From(Settings s)
    {
        var settings = new HostSettings(
            s.Text("host"),
            s.Int("filesystem", 0, MaxFilesystems),
            s.Int("filesystem-step", 1, MaxFilesystems),
            s.Text("space"),
            s.Int("group", 0),
            s.Text("geotag"),
            s.Duration("restart-pause", TimeSpan.FromMilliseconds(100)),
            s.Duration("port-timeout"),
            s.Duration("keys-interval", TimeSpan.FromMilliseconds(100))
        )
        {
            TrimAfter =
                s.Duration("trim-after") == TimeSpan.Zero
                    ? TimeSpan.Zero
                    : s.Duration("trim-after", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), "or 0s for never"),
            ReplacesLost = s.Flag("replace-lost"),
        };
        if (settings.Host.Length == 0)
            throw new ConfigurationException("eos.node.host is empty");
        return settings;
    }

    /// <summary>Returns filesystem ids for a node, spaced by the step so that it can add more later.</summary>
    /// <exception cref="ConfigurationException">
    /// The ids are out of range, or could collide with another node's.
    /// </exception>
    public ImmutableArray<uint> FilesystemsOf(string node, int count)
    {
        var first = FirstOf(node);
        if (count > 1 && first > FilesystemStep)
            throw new ConfigurationException(
                $"eos.node.filesystem-step must be at least {first} (the id of the node's first filesystem), "
                    + $"but is {FilesystemStep}"
            );
        if (first + (long)FilesystemStep * (count - 1) > MaxFilesystems)
            throw new ConfigurationException(
                $"eos.fst.filesystems is {count}, but the ids of so many filesystems would exceed {MaxFilesystems}"
            );
        return [.. Enumerable.Range(0, count).Select(n => first + (uint)(n * FilesystemStep))];
    }

    /// <summary>Checks whether the host is <c>localhost</c> or a loopback address.</summary>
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
