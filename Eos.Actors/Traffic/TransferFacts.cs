using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>Who has opened a file, as the gateway has seen it.</summary>
/// <param name="Protocol">EOS's name for how it has proved that.</param>
internal sealed record TransferClient(string Name, string Host, string Protocol, string App)
{
    /// <summary>The workflow of the file's events.</summary>
    public string Workflow { get; init; } = "";

    /// <summary>A gateway wants to hear of the close: for a workflow, or for the audit log.</summary>
    public bool TellsClose { get; init; }

    /// <summary>A name without its first part; of an address its network, which has 256 or a /64.</summary>
    public string Domain
    {
        get
        {
            if (!IPAddress.TryParse(Host, out var address))
                return Host[(Host.IndexOf('.') + 1)..];
            if (IPAddress.IsLoopback(address))
                return "localhost";
            var bits = address.AddressFamily == AddressFamily.InterNetwork ? 24 : 64;
            var bytes = address.GetAddressBytes();
            Array.Clear(bytes, bits / 8, bytes.Length - (bits / 8));
            return $"{new IPAddress(bytes)}/{bits}";
        }
    }
}

/// <summary>One open file at a data server.</summary>
/// <param name="Size">At the open.</param>
internal sealed record TransferFacts(
    TransferClient Client,
    uint Uid,
    uint Gid,
    string Path,
    FileId File,
    FsId Fs,
    LayoutId Layout,
    ulong Size,
    bool Writes
)
{
    /// <summary>All under which its bytes are counted.</summary>
    public TrafficKey[] Keys { get; } =
    [
        TrafficKey.All,
        new(TrafficKey.User, Uid.ToString(CultureInfo.InvariantCulture)),
        new(TrafficKey.Group, Gid.ToString(CultureInfo.InvariantCulture)),
        new(TrafficKey.App, Client.App.Length > 0 ? Client.App : "other"),
        new(TrafficKey.Domain, Client.Domain),
        new(TrafficKey.Filesystem, Fs.ToString()),
    ];
}

/// <summary>A user, group, application, domain or filesystem, or all.</summary>
internal readonly record struct TrafficKey(string Kind, string Name)
{
    public const string User = "uid",
        Group = "gid",
        App = "app",
        Domain = "domain",
        Filesystem = "fs";

    public static readonly TrafficKey All = new("all", "all");
}
