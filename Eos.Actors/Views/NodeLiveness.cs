using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>
/// The last heartbeat of a disk-only node, shared by all its filesystems. It is the only mutable part of a view, so a
/// heartbeat without changes does not create a new view.
/// </summary>
/// <param name="node">The name of the node's incarnation.</param>
internal sealed class NodeLiveness(string node, NodeLiveness.Reading first)
{
    private volatile Reading _last = first;

    public string Node => node;

    public Reading Last => _last;

    /// <param name="ahead">See <see cref="ViewState.Heard.Ahead"/>.</param>
    public void Renew(Instant now, TimeSpan ahead, FstProtocol.FsSystem system) =>
        _last = new Reading(now, ahead, _last.Ahead > ahead ? _last.Ahead : ahead, system);

    /// <summary>Returns a copy that is never renewed.</summary>
    public NodeLiveness Stopped() => new(node, _last);

    internal sealed record Reading(Instant At, TimeSpan Ahead, TimeSpan ClockOffset, FstProtocol.FsSystem System);
}
