using Eos.Client;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Host.XRootD.Commands;

namespace Eos.Host.Http;

/// <summary>The console's dependencies.</summary>
/// <param name="Node">Returns the node's own client; throws while the node starts.</param>
internal sealed record ConsoleDependencies(
    HttpSettings Settings,
    NamespacePorts Ports,
    Func<EosClient> Node,
    CallerResolver Callers,
    HttpLogins Logins,
    ContentsRequests Contents,
    CommandRunner Commands,
    AccountLogins Accounts
)
{
    /// <summary>The memory budget for the output of all running commands.</summary>
    public ByteBudget Budget { get; } = new(64 << 20);

    /// <summary>Limits the directories that are being read for sorting.</summary>
    public SemaphoreSlim Scans { get; } = new(DirectoryPage.MaxScans);

    public LinkUploads LinkUploads { get; } = new();

    public SyncLogins SyncLogins { get; init; } = new(sharedKey: null);

    public OwnerNames Names => Settings.Names;
}
