using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Namespace;
using Eos.Roster;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Provides the services that an operation can query. Each task completes when its response arrives, and the operation
/// continues in the same actor turn, so it is single-threaded. If the request is abandoned, the tasks never complete
/// and the operation does nothing more.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IOperationContext
{
    /// <summary>The number of outstanding queries to directories.</summary>
    int OpenQuestions { get; }

    /// <summary>
    /// Sends a message to a directory, retrying with the same operation id while the reply is
    /// <see cref="DirectoryProtocol.Unknown"/>.
    /// </summary>
    /// <param name="patience">The timeout after which null is returned, or null to wait indefinitely.</param>
    Task<DirectoryProtocol.IReply?> AskDirectoryAsync(IForDirectory message, TimeSpan? patience = null);

    /// <summary>Sends a command that the directory applies only while its path is leased.</summary>
    /// <returns>The reply, or null if the leases have ended and the command has had no effect.</returns>
    internal Task<DirectoryProtocol.IReply?> AskWhileLeasedAsync(
        DirectoryProtocol.ICommand command,
        ImmutableStack<HeldName> path
    ) => AskDirectoryAsync(command);

    /// <summary>Abandons the request with an unknown outcome, so that its client repeats it. Never completes.</summary>
    internal Task GiveUpAsync(string reason) => throw new EosException(Errno.TryAgain, reason);

    /// <summary>Lets the response go out before the work has ended, if the operation itself ends earlier.</summary>
    /// <param name="work">Queries that have been sent, and whose result the client does not need.</param>
    internal Task FinishAfterResponseAsync(Task work) => work;

    /// <summary>Sends a message to a directory once, without a delivery guarantee.</summary>
    void TellDirectory(IForDirectory message);

    /// <summary>Completes after the next reply from a directory has been processed by its requester.</summary>
    Task NextAnswerAsync();

    /// <summary>
    /// Restarts the request's deadline. A walk calls this as it advances, because a retry would begin at the top.
    /// </summary>
    internal void NoteProgress() { }

    /// <summary>Sends a request to this node's master actor.</summary>
    Task<MasterProtocol.IReply> AskMasterAsync(MasterProtocol.IRequest request);

    /// <summary>Sends a request to this node's configuration actor.</summary>
    Task<InstanceProtocol.IReply> AskInstanceAsync(InstanceProtocol.IRequest request);

    /// <summary>Reads the current roster from the metadata store. Returns null if the store does not respond.</summary>
    internal Task<RosterState?> ReadRosterAsync() => Task.FromResult<RosterState?>(null);

    /// <summary>Waits for work that runs outside the operation, and resumes in the operation's context.</summary>
    internal Task WaitAsync(Task work) => work;

    /// <summary>Pauses the operation.</summary>
    internal Task DelayAsync(TimeSpan time) => Task.CompletedTask;

    /// <summary>Moves a directory to another parent, retrying until there is a reply.</summary>
    Task<MoverProtocol.IReply> MoveDirectoryAsync(MoverProtocol.MoveDirectory order);

    /// <summary>Reads index rows with a key prefix, starting after a key.</summary>
    /// <returns>Null if the instance has no indexes.</returns>
    Task<SystemProtocol.IndexRows?> ReadRowsAsync(
        string index,
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> after,
        int limit
    );

    /// <summary>Lists the persistence ids of directories, also removed ones, in slot order after an id.</summary>
    /// <returns>Null if directories are not in a metadata store.</returns>
    internal Task<SystemProtocol.LongJournalsFound?> ListDirectoriesAsync(string after) =>
        Task.FromResult<SystemProtocol.LongJournalsFound?>(null);

    /// <summary>Sends a request to the named actor under <c>/user</c> on every node.</summary>
    /// <param name="isEnough">Ends the wait at a matching reply; if null, all replies are awaited.</param>
    /// <param name="onlyHere">Whether to query only this node.</param>
    /// <returns>The replies that arrived in time.</returns>
    Task<ImmutableArray<INodeReply>> AskNodesAsync(
        string actor,
        object message,
        TimeSpan patience,
        Func<INodeReply, bool>? isEnough = null,
        bool onlyHere = false
    );

    /// <summary>Reads the gateway's command counters.</summary>
    Task<GatewaySignals.Counts> ReadCountsAsync(GatewaySignals.ReadCounts request);

    /// <summary>Allocates a new file or directory id.</summary>
    Task<ulong> NextNumberAsync(IdProtocol.Counter counter);

    /// <summary>Reserves the ids up to a value, so that they are never allocated.</summary>
    Task<IdProtocol.Reserved> ReserveNumbersAsync(IdProtocol.Reserve request);

    /// <summary>Probes data ports. Returns the filesystems whose ports refuse connections.</summary>
    Task<ImmutableArray<FsId>> FindRefusingAsync(ImmutableArray<ReplicaPlace> places);

    /// <summary>Queries a data port for the file length that it has acknowledged to open writers.</summary>
    /// <returns>Null if it does not report one.</returns>
    internal Task<ulong?> QueryAcknowledgedLengthAsync(ReplicaPlace place, string capability) =>
        Task.FromResult<ulong?>(null);

    /// <summary>Sends inline requests with one operation id. Other queries may run meanwhile.</summary>
    /// <returns>The responses that arrived within <see cref="InlineFilesystems.TimeoutOf"/>.</returns>
    internal Task<List<InlineProtocol.Response>> AskFilesystemsAsync(IReadOnlyList<InlineProtocol.IRequest> requests) =>
        Task.FromResult<List<InlineProtocol.Response>>([]);

    /// <summary>A counter that grows when a query to a directory is resent, so that both copies may arrive.</summary>
    internal int Resends => 0;

    /// <summary>Reads small files through this node's data server.</summary>
    /// <returns>Null if the node has no data server or the transfer failed.</returns>
    internal Task<T?> CarryAsync<T>(Func<Transfers.InlineReads, Task<T?>> use) => Task.FromResult(default(T));

    /// <summary>Runs a synchronous workflow action on this node, at most once per job id.</summary>
    internal Task<WorkflowOutcome> RunWorkflowAsync(WorkflowJob job) =>
        Task.FromResult(WorkflowOutcome.Failed(Errno.NotSupported, "this gateway does not run workflow actions"));

    /// <summary>Sends orders to filesystems without waiting for replies.</summary>
    void Order(ImmutableArray<FstProtocol.IOrder> orders);

    /// <summary>Sends orders to filesystems, retrying each until it is answered.</summary>
    /// <param name="timeout">When unfinished orders are returned as pending (they continue); null for never.</param>
    /// <returns>One result per order, in the same sequence.</returns>
    internal Task<ImmutableArray<OrderResult>> OrderAsync(ImmutableArray<ReplicaOrder> orders, TimeSpan? timeout = null)
    {
        Order([.. orders]);
        return Task.FromResult<ImmutableArray<OrderResult>>([
            .. orders.Select(order => OrderResult.Of(order) with { IsPending = true }),
        ]);
    }

    /// <summary>Sends part of the response to the client. Waits if the client has not consumed earlier parts.</summary>
    Task SendPartAsync(TreePart part);
}
