using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>
/// The view of one node. Filesystems send it <see cref="FstProtocol.FsReport"/>; readers subscribe once and get the
/// whole state, now and when it has changed; orders for filesystems go through it, because the last report came from
/// the filesystem's actor. None of this is acknowledged: the next report, view or order makes up for a lost one.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ViewProtocol
{
    /// <summary>Where filesystems send their reports, on every node that keeps a view.</summary>
    public const string Path = "/user/views";

    // signals: never leave the process

    /// <summary>The sender wants every <see cref="Published"/> from now on.</summary>
    public sealed record Subscribe;

    /// <summary>The whole state. Immutable.</summary>
    public sealed record Published(ViewState View);

    /// <summary>Pass the order on to the filesystem's actor; dropped if the filesystem is not known.</summary>
    public sealed record Deliver(FstProtocol.IOrder Order, IActorRef Sender)
    {
        /// <summary>It comes from another gateway, and goes to no further one.</summary>
        internal bool IsPassedOn { get; init; }
    }

    /// <summary>The node there has left, or can't be reached: its filesystems are offline until they report.</summary>
    public sealed record NodeLost(Address Node);

    /// <summary>The node there is reached again.</summary>
    public sealed record NodeReached(Address Node);

    /// <summary>The data ports of these filesystems refuse connections: offline until they report again.</summary>
    public sealed record PortsRefuse(ImmutableArray<FsId> Filesystems);

    /// <summary>A node with an uplink has reported. Its filesystems that are not named are as they were.</summary>
    /// <param name="Node">Its run.</param>
    /// <param name="Uplink">Takes the orders for its filesystems.</param>
    /// <param name="Silent">It no longer speaks for these.</param>
    internal sealed record LinkReported(
        string Node,
        IActorRef Uplink,
        ImmutableArray<FstProtocol.FsReport> Changed,
        ImmutableArray<FsId> Silent
    )
    {
        public FstProtocol.FsSystem System { get; init; } = FstProtocol.FsSystem.None;

        /// <summary>How far its clock is ahead of this node's.</summary>
        public TimeSpan Ahead { get; init; }
    }

    /// <param name="Via">The hub of another gateway that passes orders on to the node; null: they go directly.</param>
    internal sealed record LinkRouted(string Node, IActorRef? Via);

    /// <summary>No gateway hears that run of a node any more.</summary>
    internal sealed record LinkLost(string Node);

    /// <summary>Time to publish.</summary>
    public sealed record Publish;
}
