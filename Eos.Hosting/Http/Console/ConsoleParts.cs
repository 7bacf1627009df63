using Eos.Client;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Host.XRootD.Commands;

namespace Eos.Host.Http;

/// <summary>What the console needs of its node.</summary>
/// <param name="Node">The node's own client; it refuses while the node starts.</param>
internal sealed record ConsoleParts(
    HttpSettings Settings,
    Func<EosClient> Node,
    CallerResolver Callers,
    HttpLogins Logins,
    ContentsRequests Contents,
    CommandRunner Commands,
    AccountLogins Accounts
)
{
    /// <summary>For what all running commands have printed.</summary>
    public ByteBudget Budget { get; } = new(64 << 20);

    public OwnerNames Names => Settings.Names;
}
