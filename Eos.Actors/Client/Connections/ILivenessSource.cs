using System.Net;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The two opinions about a node: its own, and that of the cluster. Neither method throws.</summary>
internal interface ILivenessSource
{
    /// <summary>Asks a data port for a sign of life, on another connection than those of the transfers.</summary>
    Task<NodeResponse> ProbeAsync(DnsEndPoint dataPort, CancellationToken cancel);

    /// <summary>Asks a gateway whether a filesystem's node is offline. Returns false if it cannot tell.</summary>
    Task<bool> IsOfflineAsync(FsId fs, CancellationToken cancel);
}

/// <summary>The result of a probe of a data port.</summary>
internal enum NodeResponse
{
    /// <summary>There is no response: the machine is off or unreachable, or the process is frozen.</summary>
    Silent,

    /// <summary>The node responds, and does not report that it has lost the cluster.</summary>
    Member,

    /// <summary>The node responds, but it has no valid session or no gateway, so it cannot commit anything.</summary>
    OutsideCluster,
}
