using Eos.Client;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Transfers;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>Holds the dependencies that the data endpoint needs from its node.</summary>
/// <param name="Find">A function that returns the gate of a local filesystem, or null for any other.</param>
/// <param name="Keys">A function that returns the current capability signing keys.</param>
public sealed record DataParts(Func<FsId, IFilesystemGate?> Find, Func<CapabilityKeys> Keys, IClock Clock)
{
    /// <summary>
    /// Returns the client that open files use to reach a gateway. Without one, <see cref="EosClient.OpenAsync"/> cannot
    /// create files, and running transfers ignore bans and cannot outlast <c>open-expiry</c>.
    /// </summary>
    public Func<EosClient> Gateway { get; init; } =
        () => throw new EosException(Errno.NotSupported, "this data server has no gateway client");

    /// <summary>
    /// Returns the node's filesystems (none during startup). If unset, drafts left by a crash remain.
    /// </summary>
    public Func<IEnumerable<IFilesystemGate>>? Filesystems { get; init; }

    /// <summary>The cluster keys that data ports use to authenticate each other over TLS, or null.</summary>
    internal KeyRing? Ring { get; init; }

    /// <summary>The gateway's in-process access to this data server, or null if it has none.</summary>
    internal InlineReads? Carried { get; init; }

    internal DeletionGate Deletion { get; init; } = new();

    /// <summary>Whether the cluster has confirmed this node so recently that it counts on it.</summary>
    internal Func<bool> IsInService { get; init; } = () => true;

    internal DataServerParts With(IPeers peers, ILogger log) =>
        new(Find, Keys, peers, Clock, text => log.LogInformation("{Text}", text))
        {
            Reopen = (ask, cancel) => Gateway().ReopenAsync(ask, cancel),
        };

    internal HandleDependencies ForHandles(DataServerParts server, Transfers.TransferSettings settings, ILogger log) =>
        new(server, settings, server.Reopen, Task.Delay, TransferRetryPolicy.DefaultTimeout)
        {
            Deletion = Deletion,
            Warn = text => log.LogWarning("{Text}", text),
            Outages = new(IsInService, Clock),
            Renew = (capability, file, cancel) => Gateway().RenewAsync(capability, file, cancel),
            Closed = (capability, file) => Gateway().ClosedAsync(capability, file),
        };
}
