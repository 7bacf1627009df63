using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>The client that opened a file, as the gateway identified it.</summary>
/// <param name="Protocol">EOS's name for the authentication method.</param>
[Wire("transfer-client")]
internal sealed partial record TransferClient(
    [Field(1)] string Name,
    [Field(2)] string Host,
    [Field(3)] string Protocol,
    [Field(4)] string App
)
{
    /// <summary>The workflow that handles the file's events.</summary>
    [Field(5)]
    public string Workflow { get; init; } = "";

    /// <summary>Whether the close must be reported to a gateway, for a workflow or the audit log.</summary>
    [Field(6)]
    public bool ReportsClose { get; init; }

    /// <summary>The host name without its first label, or for an IP address its /24 or /64 network.</summary>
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

/// <summary>Describes one open file on a data server.</summary>
/// <param name="Size">The file size at open time.</param>
internal sealed record TransferContext(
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
    /// <summary>The keys under which the transfer's bytes are counted.</summary>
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

/// <summary>Identifies whose traffic is counted: a user, group, application, domain, filesystem, or all.</summary>
internal readonly record struct TrafficKey(string Kind, string Name)
{
    public const string User = "uid",
        Group = "gid",
        App = "app",
        Domain = "domain",
        Filesystem = "fs";

    public static readonly TrafficKey All = new("all", "all");
}
