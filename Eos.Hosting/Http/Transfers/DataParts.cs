using Eos.Client;
using Eos.Fst;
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
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(8);

    /// <summary>
    /// Gives the client by which open files reach a gateway. Without one, files are not created by
    /// <see cref="EosClient.OpenAsync"/>, and a transfer that runs neither follows a ban nor outlasts `open-expiry`.
    /// </summary>
    public Func<EosClient> Gateway { get; init; } =
        () => throw new EosException(Errno.NotSupported, "this data server reaches no gateway");

    /// <summary>
    /// Gives all filesystems of this node, none while it starts. Without it, drafts that a crash leaves stay there.
    /// </summary>
    public Func<IEnumerable<IFilesystemGate>>? Filesystems { get; init; }

    /// <summary>The cluster keys, by which data ports with TLS know each other; null: the node has none.</summary>
    internal KeyRing? Ring { get; init; }

    /// <summary>By which the node's gateway reaches this data server; null: it does not.</summary>
    internal CarriedFiles? Carried { get; init; }

    internal DataServerParts With(IPeers peers, ILogger log) =>
        new(Find, Keys, peers, Clock, text => log.LogInformation("{Text}", text));

    internal HandleParts ForHandles(DataServerParts server, Transfers.TransferSettings settings) =>
        new(server, settings, (ask, cancel) => Gateway().ReopenAsync(ask, cancel), Task.Delay, CommitTimeout)
        {
            Renew = (capability, file, cancel) => Gateway().RenewAsync(capability, file, cancel),
            Closed = (capability, file) => Gateway().ClosedAsync(capability, file),
        };
}
