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
    /// <summary>Questions to directories that are not answered yet.</summary>
    int OpenQuestions { get; }

    /// <summary>
    /// Asks a directory, with the same operation id until it has answered for good: never
    /// <see cref="DirectoryProtocol.Unknown"/>.
    /// </summary>
    /// <param name="patience">After this time the answer is null. Null: it is waited for without end.</param>
    Task<DirectoryProtocol.IReply?> AskDirectoryAsync(IForDirectory message, TimeSpan? patience = null);

    /// <summary>Says something to a directory once. Whether it arrives does not matter.</summary>
    void TellDirectory(IForDirectory message);

    /// <summary>Completes after the next answer of a directory, when whoever asked for it has gone on.</summary>
    Task NextAnswerAsync();

    /// <summary>
    /// Restarts the request's deadline. A walk calls this as it advances, because a retry would begin at the top.
    /// </summary>
    internal void NoteProgress() { }

    /// <summary>Asks this node's master actor.</summary>
    Task<MasterProtocol.IReply> AskMasterAsync(MasterProtocol.IRequest request);

    /// <summary>Asks this node's actor of the configuration.</summary>
    Task<InstanceProtocol.IReply> AskInstanceAsync(InstanceProtocol.IRequest request);

    /// <summary>The nodes of the instance, as the group has them now.</summary>
    /// <returns>Null: it does not answer.</returns>
    internal Task<RosterState?> ReadRosterAsync() => Task.FromResult<RosterState?>(null);

    /// <summary>Has a directory moved into another. Repeated until it is answered.</summary>
    Task<MoverProtocol.IReply> MoveDirectoryAsync(MoverProtocol.MoveDirectory order);

    /// <summary>Reads rows of an index whose keys begin with a prefix, after a key.</summary>
    /// <returns>Null: the instance keeps no rows.</returns>
    Task<SystemProtocol.IndexRows?> ReadRowsAsync(
        string index,
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> after,
        int limit
    );

    /// <summary>The persistence ids of directories behind that one, slot by slot, also of removed ones.</summary>
    /// <returns>Null: they are not stored in a group.</returns>
    internal Task<SystemProtocol.LongJournalsFound?> ListDirectoriesAsync(string after) =>
        Task.FromResult<SystemProtocol.LongJournalsFound?>(null);

    /// <summary>Asks the actor of that name below `/user` on every node.</summary>
    /// <param name="isEnough">With such an answer no other is waited for. Null: all are.</param>
    /// <param name="onlyHere">Of all nodes only this one.</param>
    /// <returns>What was answered in time.</returns>
    Task<ImmutableArray<INodeReply>> AskNodesAsync(
        string actor,
        object message,
        TimeSpan patience,
        Func<INodeReply, bool>? isEnough = null,
        bool onlyHere = false
    );

    /// <summary>Reads the gateway's counters of commands.</summary>
    Task<GatewaySignals.Counts> ReadCountsAsync(GatewaySignals.ReadCounts request);

    /// <summary>A number that no file or directory has had yet.</summary>
    Task<ulong> NextNumberAsync(IdProtocol.Counter counter);

    /// <summary>Has the allocator never give the numbers up to one.</summary>
    Task<IdProtocol.Reserved> ReserveNumbersAsync(IdProtocol.Reserve request);

    /// <summary>Asks data ports whether they answer.</summary>
    /// <returns>The filesystems whose ports refuse connections.</returns>
    Task<ImmutableArray<FsId>> FindRefusingAsync(ImmutableArray<ReplicaPlace> places);

    /// <summary>Asks a data port for the length that it has answered to the open writers of a file.</summary>
    /// <returns>Null: it does not say.</returns>
    internal Task<ulong?> AskAnsweredLengthAsync(ReplicaPlace place, string capability) =>
        Task.FromResult<ulong?>(null);

    /// <summary>Has this node's data server read or write a small file.</summary>
    /// <returns>Null: there is none, or it has failed.</returns>
    internal Task<T?> CarryAsync<T>(Func<Transfers.CarriedFiles, Task<T?>> use) => Task.FromResult(default(T));

    /// <summary>Runs a synchronous action on this node, once for its id.</summary>
    internal Task<WorkflowOutcome> RunWorkflowAsync(WorkflowJob job) =>
        Task.FromResult(WorkflowOutcome.Failed(Errno.NotSupported, "this gateway runs no actions"));

    /// <summary>Gives orders to filesystems. They are not answered.</summary>
    void Order(ImmutableArray<FstProtocol.IOrder> orders);

    /// <summary>Gives orders, and repeats each until its filesystem has answered.</summary>
    /// <param name="timeout">What has no result by then is pending, and goes on. Null: all are waited for.</param>
    /// <returns>The results in the order of the orders.</returns>
    internal Task<ImmutableArray<OrderResult>> OrderAsync(ImmutableArray<ReplicaOrder> orders, TimeSpan? timeout = null)
    {
        Order([.. orders]);
        return Task.FromResult<ImmutableArray<OrderResult>>([
            .. orders.Select(order => OrderResult.Of(order) with { IsPending = true }),
        ]);
    }

    /// <summary>Sends the client a part of the answer. Waits if the client has not taken the parts before it.</summary>
    Task SendPartAsync(TreePart part);
}
