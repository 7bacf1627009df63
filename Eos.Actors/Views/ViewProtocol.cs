using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>
/// The messages of a node's view actor. Filesystems send it <see cref="FstProtocol.FsReport"/>. Subscribers get the
/// whole state at once and after changes. Orders for a filesystem pass through it, because it has the sender of the
/// last report. No message is acknowledged: the next report, view or order replaces a lost one.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ViewProtocol
{
    /// <summary>The actor path to which filesystems send their reports, on every node that has a view.</summary>
    public const string Path = "/user/views";

    // The following messages never leave the process.

    /// <summary>Subscribes the sender to <see cref="Published"/> messages.</summary>
    public sealed record Subscribe;

    /// <summary>An immutable snapshot of the whole view.</summary>
    public sealed record Published(ViewState View);

    /// <summary>Forwards an order to the filesystem's actor, or drops it if the filesystem is unknown.</summary>
    public sealed record Deliver(FstProtocol.IOrder Order, IActorRef Sender)
    {
        /// <summary>Whether the order came from another gateway and must not be forwarded to a third.</summary>
        internal bool IsForwarded { get; init; }
    }

    /// <summary>Marks the filesystems of a departed or unreachable node as offline until they report.</summary>
    public sealed record NodeLost(Address Node);

    /// <summary>Signals that a node is reachable again.</summary>
    public sealed record NodeReached(Address Node);

    /// <summary>Marks filesystems whose data ports refuse connections as offline until they report again.</summary>
    public sealed record PortsRefuse(ImmutableArray<FsId> Filesystems);

    /// <summary>A report from a disk-only node. Unlisted filesystems are unchanged.</summary>
    /// <param name="Node">The name of the node's incarnation.</param>
    /// <param name="Uplink">The actor that receives orders for the node's filesystems.</param>
    /// <param name="Silent">The filesystems that stopped reporting.</param>
    internal sealed record LinkReported(
        string Node,
        IActorRef Uplink,
        ImmutableArray<FstProtocol.FsReport> Changed,
        ImmutableArray<FsId> Silent
    )
    {
        public FstProtocol.FsSystem System { get; init; } = FstProtocol.FsSystem.None;

        /// <summary>How far the reporting node's clock is ahead of the local clock.</summary>
        public TimeSpan Ahead { get; init; }
    }

    /// <param name="Via">The other gateway's hub that forwards orders to the node, or null if direct.</param>
    internal sealed record LinkRouted(string Node, IActorRef? Via);

    /// <summary>Signals that no gateway receives heartbeats from this node incarnation any more.</summary>
    internal sealed record LinkLost(string Node);

    /// <summary>Triggers publishing the view if it has changed.</summary>
    public sealed record Publish;
}
