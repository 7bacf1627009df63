using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Master;

/// <summary>A node's phase in the master election.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum MasterPhase
{
    Standby = 0,

    /// <summary>The node has requested the lease.</summary>
    Contending = 1,

    /// <summary>The node holds the lease and runs the master's services.</summary>
    Master = 2,

    /// <summary>The node is stopping its services, and will then release the lease.</summary>
    Yielding = 3,
}

/// <summary>Holds a node's state in the master election.</summary>
/// <param name="Token">The token of the granted lease, or 0.</param>
/// <param name="Until">The time by the node's own clock at which it must stop acting as master.</param>
/// <param name="Sent">When the node last requested or renewed the lease.</param>
/// <param name="Leaves">Whether the node is stopping, and so no longer competes for the role.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MasterState(MasterPhase Phase, ulong Token, TimeSpan Until, TimeSpan Sent, bool Leaves = false)
{
    public static readonly MasterState Start = new(MasterPhase.Standby, 0, TimeSpan.Zero, TimeSpan.Zero);

    /// <summary>The token with which this node last started the master's services, or 0.</summary>
    internal ulong LastToken { get; init; }
}

/// <summary>Holds the configured preferences for the master role.</summary>
/// <param name="Wanted">The address of the node that an administrator requested as master, or empty.</param>
/// <param name="Failover">Whether standby nodes take over the role automatically.</param>
/// <param name="Last">The address of the node that last became master.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MasterWishes(string Wanted, bool Failover, string Last)
{
    public static readonly MasterWishes None = new("", true, "");
}

/// <summary>An input to the master election state machine.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record MasterInput
{
    /// <param name="Holder">The address of the lease holder, or empty if the lease is free.</param>
    /// <param name="Candidates">The addresses of the live members that can become master.</param>
    public sealed record Looked(string Holder, MasterWishes Wishes, ImmutableSortedSet<string> Candidates)
        : MasterInput;

    /// <summary>The lease was granted or renewed for a request that was sent at <c>SentAt</c>.</summary>
    public sealed record Granted(ulong Token, TimeSpan SentAt) : MasterInput;

    /// <summary>The lease has another holder or has expired.</summary>
    public sealed record NotGranted : MasterInput;

    /// <summary>This node's session has expired, so it has lost the role.</summary>
    public sealed record SessionLost : MasterInput;

    /// <summary>A timer tick.</summary>
    public sealed record Tick : MasterInput;

    /// <summary>The node is about to stop.</summary>
    public sealed record Leave : MasterInput;

    /// <summary>All services have stopped.</summary>
    public sealed record ServicesStopped : MasterInput;
}

/// <summary>An action of the master election state machine. Actions run in order.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record MasterEffect
{
    public sealed record Acquire : MasterEffect;

    public sealed record Renew(ulong Token) : MasterEffect;

    public sealed record GiveBack(ulong Token) : MasterEffect;

    public sealed record StartServices(ulong Token) : MasterEffect;

    /// <summary>Stops the services immediately. <see cref="MasterInput.ServicesStopped"/> follows.</summary>
    public sealed record StopServices : MasterEffect;

    /// <summary>Appends a line to the master log.</summary>
    public sealed record Record(string Text) : MasterEffect;

    /// <summary>
    /// Records this node as the last master and clears any requested move, unless the configuration has changed since
    /// the last poll.
    /// </summary>
    public sealed record Settle : MasterEffect;
}
