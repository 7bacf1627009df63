using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;

namespace Eos.Master;

/// <summary>
/// Defines the in-process messages between a node's gateway and its master actor, <c>/user/master</c>. Every mgm node
/// has such an actor. Preferences and the log are stored in the configuration, so any node can serve a request.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MasterProtocol
{
    /// <summary>The name of the master actor under <c>/user</c>.</summary>
    public const string Name = "master";

    /// <summary>The name of the master lease. Its token is sent with every command to a filesystem.</summary>
    public const string LeaseName = "master";

    // Commands. The reply is Done or NotDone unless stated otherwise.

    public interface IRequest;

    /// <summary>
    /// Moves the role to a node, given by name or "host:port". The reply is <see cref="Moved"/> once that node is
    /// master, or <see cref="NotDone"/>.
    /// </summary>
    public sealed record Move(string Node) : IRequest;

    /// <summary>Sets whether standby nodes take over the role automatically when it is free.</summary>
    public sealed record SetFailover(bool On) : IRequest;

    public sealed record ClearLog : IRequest;

    /// <summary>
    /// Makes a stopping node release the role and stop competing for it. The reply is sent once other nodes can acquire
    /// the role.
    /// </summary>
    public sealed record Leave : IRequest;

    // Queries.

    /// <summary>Requests the master log. The reply is <see cref="Log"/>.</summary>
    public sealed record ReadLog : IRequest;

    /// <summary>Subscribes the sender to <see cref="Standing"/> messages, starting now, until it stops.</summary>
    public sealed record Follow;

    // Replies.

    public interface IReply;

    public sealed record Done : IReply;

    /// <param name="WasThere">Whether the node was already master when the move was requested.</param>
    public sealed record Moved(bool WasThere) : IReply;

    /// <summary>Indicates that nothing was changed, or that a move timed out but remains requested.</summary>
    public sealed record NotDone(Errno Why, string Text) : IReply;

    /// <summary>The history of the master role, oldest line first.</summary>
    public sealed record Log(ImmutableArray<string> Lines) : IReply;

    /// <summary>Identifies the master and the Raft leader as "host:port", or empty if absent or unknown.</summary>
    /// <param name="Local">The reporting node.</param>
    /// <param name="Followers">The other live nodes that can become master.</param>
    /// <param name="Token">The token of the master lease, or 0 if there is no master.</param>
    public sealed record Standing(
        string Local,
        string Master,
        ulong Token,
        ImmutableArray<string> Followers,
        string QdbLeader,
        ImmutableArray<string> QdbFollowers
    )
    {
        public static readonly Standing Unknown = new("", "", 0, [], "", []);

        public bool IsMaster => Local.Length > 0 && Local == Master;
    }

    /// <summary>A service that runs only on the master: its actor name, and its props for a lease token.</summary>
    public sealed record Service(string Name, Func<ulong, Props> Props);
}
