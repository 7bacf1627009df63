using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>
/// When a node with an uplink has last said that its filesystems are as they were. They share it, and it is the one
/// part of a view that changes in place: so a node on which nothing happens makes no new view.
/// </summary>
/// <param name="node">The run of the node.</param>
internal sealed class NodePulse(string node, NodePulse.Reading first)
{
    private volatile Reading _last = first;

    public string Node => node;

    public Reading Last => _last;

    /// <param name="ahead">As <see cref="ViewState.Heard.Ahead"/>.</param>
    public void Renew(Instant now, TimeSpan ahead, FstProtocol.FsSystem system) =>
        _last = new Reading(now, ahead, _last.Ahead > ahead ? _last.Ahead : ahead, system);

    /// <summary>A copy that is never renewed.</summary>
    public NodePulse Stopped() => new(node, _last);

    internal sealed record Reading(Instant At, TimeSpan Ahead, TimeSpan ClockOffset, FstProtocol.FsSystem System);
}
