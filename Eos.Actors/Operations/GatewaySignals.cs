using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>What a gateway and its workers say to each other; never leaves the process.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GatewaySignals
{
    /// <summary>A worker's next request.</summary>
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

    /// <summary>The client asked again, perhaps from another place: answer there.</summary>
    internal sealed record AskedAgain(IActorRef Client);

    internal sealed record AskNumber(IdProtocol.Counter Counter);

    internal sealed record NumberGiven(IdProtocol.Counter Counter, ulong Number);

    /// <summary>What a worker has read of an index; null: nobody answered in time.</summary>
    internal sealed record RowsRead(
        TaskCompletionSource<Kv.SystemProtocol.IndexRows?> Question,
        Kv.SystemProtocol.IndexRows? Rows
    );

    /// <summary>A page of the stored directories; null: nobody answered in time.</summary>
    internal sealed record DirectoriesListed(OpId Question, Kv.SystemProtocol.LongJournalsFound? Found);

    /// <summary>The filesystems whose data ports refuse connections.</summary>
    internal sealed record PortsAsked(ImmutableArray<FsId> Refusing);

    internal sealed record WorkflowEnded(string Job, Workflows.WorkflowOutcome Outcome);

    /// <summary>What a data port has said to that question.</summary>
    internal sealed record LengthAsked(OpId Question, ulong? Length);

    /// <summary>What this node's data server has made of a small file; null: nothing.</summary>
    internal sealed record Carried(OpId Question, object? Outcome);

    /// <summary>What the group has said to that question.</summary>
    internal sealed record RosterRead(OpId Question, Roster.RosterState? Roster);

    /// <summary>
    /// A worker has answered: its operation, its command's name, how long it took, and why it was refused.
    /// </summary>
    internal sealed record Finished(OpId Op, string Command, TimeSpan Took, bool IsDone, Errno Why = Errno.None)
    {
        /// <summary>The worker, if it is free for another request.</summary>
        public IActorRef? Worker { get; init; }
    }

    /// <summary>Read the files of users and groups.</summary>
    internal sealed record ReadUsers;

    /// <summary>What the system says of a caller.</summary>
    /// <param name="User">Null: it knows nobody with that number.</param>
    /// <param name="IsAnswer">False: it has not answered in time.</param>
    internal sealed record UserLookedUp(uint Uid, SystemUser? User, bool IsAnswer);

    /// <summary>Ask again for what was not answered.</summary>
    internal sealed record Repeat;

    /// <summary>
    /// A node leaves the cluster: what its directories were asked is asked again, where they are now.
    /// </summary>
    internal sealed record NodeGone;

    /// <summary>The timeout with a directory's answer is over.</summary>
    internal sealed record StopWaiting(DirectoryId Directory, OpId Op);

    /// <summary>The timeout with nodes is over: what has come is all.</summary>
    internal sealed record NodesTimeout;

    /// <summary>The same with filesystems.</summary>
    internal sealed record OrdersTimeout;

    /// <summary>
    /// Runs an operation as root for a service of this node, which is told the answer. Limits and rules of access are
    /// for clients; services have limits of their own.
    /// </summary>
    /// <param name="Command">Its name in the statistics; empty: it is not counted.</param>
    internal sealed record RunForService(
        OpId Op,
        string Command,
        Func<GatewayProtocol.Head, OperationFacts, Operation> Create
    ) : INoSerializationVerificationNeeded;

    /// <summary>
    /// Counters of commands, answered <see cref="Counts"/>; those that were asked for are then forgotten, if that is
    /// wanted.
    /// </summary>
    public sealed record ReadCounts(bool ByOwner, bool ByApp, bool Forget);

    public sealed record Counts(ImmutableArray<GatewayProtocol.AdminRecord> Records);

    /// <summary>
    /// Asks the gateway whether it serves; answered <see cref="Serves"/>. For health checks in the same process.
    /// </summary>
    public sealed record AreYouServing;

    public sealed record Serves(bool Yes);
}
