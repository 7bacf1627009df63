using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The messages between a gateway and its workers. They never leave the process.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewaySignals
{
    /// <summary>Assigns a request to a worker.</summary>
    internal sealed record Run(
        Operations.Operation Operation,
        OpId Op,
        string Command,
        IActorRef Client,
        Operations.OperationFacts Facts
    )
    {
        public bool IsForService { get; init; }
    }

    /// <summary>Reports that the client has retried, so the response must go to this address.</summary>
    internal sealed record ClientRetried(IActorRef Client);

    internal sealed record NextIdRequest(IdProtocol.Counter Counter);

    internal sealed record NextIdResponse(IdProtocol.Counter Counter, ulong Number);

    /// <summary>The rows that a worker has read from an index, or null after a timeout.</summary>
    internal sealed record RowsRead(
        TaskCompletionSource<Kv.SystemProtocol.IndexRows?> Question,
        Kv.SystemProtocol.IndexRows? Rows
    );

    /// <summary>A page of the list of stored directories, or null after a timeout.</summary>
    internal sealed record DirectoriesListed(OpId Question, Kv.SystemProtocol.LongJournalsFound? Found);

    /// <summary>The filesystems whose data ports refuse connections.</summary>
    internal sealed record PortsProbed(ImmutableArray<FsId> Refusing);

    internal sealed record WorkflowEnded(string Job, Workflows.WorkflowOutcome Outcome);

    /// <summary>A data port's response to a file length query.</summary>
    internal sealed record LengthReceived(OpId Question, ulong? Length);

    /// <summary>The result of a small-file transfer by this node's data server, or null if there is none.</summary>
    internal sealed record SmallTransferEnded(OpId Question, object? Outcome);

    /// <summary>The metadata store's response to a roster query.</summary>
    internal sealed record RosterRead(OpId Question, Roster.RosterState? Roster);

    /// <summary>Reports that a worker has finished a request, with its command, duration and errno.</summary>
    internal sealed record Finished(OpId Op, string Command, TimeSpan Took, bool IsDone, Errno Why = Errno.None)
    {
        /// <summary>The worker, if it is free for another request.</summary>
        public IActorRef? Worker { get; init; }
    }

    /// <summary>Triggers a reload of the user and group files.</summary>
    internal sealed record ReadUsers;

    /// <summary>The result of looking up a caller in the system's user database.</summary>
    /// <param name="User">The user, or null if the uid is unknown.</param>
    /// <param name="IsAnswer">False if the lookup timed out.</param>
    internal sealed record UserLookedUp(uint Uid, SystemUser? User, bool IsAnswer);

    /// <summary>Triggers a retry of unanswered queries.</summary>
    internal sealed record Repeat;

    /// <summary>
    /// Reports that a node is leaving the cluster, so pending queries to its directories are sent again.
    /// </summary>
    internal sealed record NodeGone;

    /// <summary>Signals that a query to a directory has timed out.</summary>
    internal sealed record StopWaiting(DirectoryId Directory, OpId Op);

    /// <summary>Signals that a query to nodes has timed out; the replies so far are the result.</summary>
    internal sealed record NodesTimeout;

    /// <summary>Signals that orders to filesystems have timed out.</summary>
    internal sealed record OrdersTimeout;

    /// <summary>
    /// Runs an operation as root for a local service, which receives the response. Client limits and access rules do
    /// not apply; services have their own limits.
    /// </summary>
    /// <param name="Service">The class whose declaration applies while automatic deletion is paused.</param>
    /// <param name="Command">The name in the statistics, or empty to not count the operation.</param>
    internal sealed record RunForService(
        Type Service,
        OpId Op,
        string Command,
        Func<GatewayProtocol.Head, OperationFacts, Operation> Create
    ) : INoSerializationVerificationNeeded;

    /// <summary>Requests the command counters, optionally resetting them. The reply is <see cref="Counts"/>.</summary>
    public sealed record ReadCounts(bool ByOwner, bool ByApp, bool Forget);

    public sealed record Counts(ImmutableArray<GatewayProtocol.AdminRecord> Records);

    /// <summary>
    /// Asks whether the gateway is serving, for in-process health checks. The reply is <see cref="Serves"/>.
    /// </summary>
    public sealed record AreYouServing;

    public sealed record Serves(bool Yes);
}
