using System.Collections.Immutable;
using Eos.Fst;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Stands in for a gateway's worker for one job. Requests and orders are delayed, lost and retried.</summary>
internal sealed class SimJobContext(SimServers world, ServiceAudit audit, SimJob job) : IOperationContext
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(2);

    /// <summary>Whether the job receives no more responses. Orders that it has sent keep running.</summary>
    public bool IsAbandoned { get; set; }

    public int OpenQuestions { get; private set; }

    public async Task<DirectoryProtocol.IReply?> AskDirectoryAsync(IForDirectory message, TimeSpan? timeout = null)
    {
        if (message is DirectoryProtocol.ICommand command)
            audit.NoteCommand(job, command.Call.Op);
        OpenQuestions++;
        var reply = await RepeatAsync(
            answered => world.TellDirectory(message, answered),
            answer => answer is not DirectoryProtocol.Unknown
        );
        OpenQuestions--;
        return (DirectoryProtocol.IReply)reply;
    }

    async Task<ImmutableArray<OrderResult>> IOperationContext.OrderAsync(
        ImmutableArray<ReplicaOrder> orders,
        TimeSpan? timeout
    ) => [.. await Task.WhenAll(orders.Select(order => OrderAsync((ReplicaOrder)world.Tamper(order))).ToList())];

    async Task<ulong?> IOperationContext.QueryAcknowledgedLengthAsync(ReplicaPlace place, string capability)
    {
        world.NoteBusyJob();
        var process = world[place.Fs].Process;
        var length = process.Handles.AcknowledgedLength(SignedCapability.Peek(capability)!.File);
        await world.Loop.LagAsync();
        return process.IsDead || world.Chances.Chance(world.LossProbability) ? null : (ulong)length;
    }

    public void Order(ImmutableArray<FstProtocol.IOrder> orders) => orders.ToList().ForEach(world.Order);

    public void TellDirectory(IForDirectory message) => world.TellDirectory(message, _ => { });

    public Task<SystemProtocol.IndexRows?> ReadRowsAsync(
        string index,
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> after,
        int limit
    ) => Task.FromResult(world.Eos.Do(context => context.ReadRowsAsync(index, prefix, after, limit)));

    Task IOperationContext.DelayAsync(TimeSpan time) => world.Loop.PauseAsync(time);

    public Task NextAnswerAsync() => world.Loop.PauseAsync(TimeSpan.FromMilliseconds(20));

    public Task<MasterProtocol.IReply> AskMasterAsync(MasterProtocol.IRequest request) => throw NotOfJobs();

    public Task<InstanceProtocol.IReply> AskInstanceAsync(InstanceProtocol.IRequest request) => throw NotOfJobs();

    public Task<MoverProtocol.IReply> MoveDirectoryAsync(MoverProtocol.MoveDirectory order) => throw NotOfJobs();

    public Task<ImmutableArray<INodeReply>> AskNodesAsync(
        string actor,
        object message,
        TimeSpan timeout,
        Func<INodeReply, bool>? isEnough = null,
        bool onlyHere = false
    ) => throw NotOfJobs();

    public Task<GatewaySignals.Counts> ReadCountsAsync(GatewaySignals.ReadCounts request) => throw NotOfJobs();

    public Task<ulong> NextNumberAsync(IdProtocol.Counter counter) => throw NotOfJobs();

    public Task<IdProtocol.Reserved> ReserveNumbersAsync(IdProtocol.Reserve request) => throw NotOfJobs();

    public Task<ImmutableArray<FsId>> FindRefusingAsync(ImmutableArray<ReplicaPlace> places) => throw NotOfJobs();

    public Task SendPartAsync(TreePart part) => throw NotOfJobs();

    private static NotSupportedException NotOfJobs() => new("no job of the simulation asks for this");

    private async Task<OrderResult> OrderAsync(ReplicaOrder order)
    {
        audit.NoteOrder(job, order);
        if (order.Kind is not (OrderKind.Look or OrderKind.List))
            world.NoteBusyJob();
        var result = (OrderResult)await RepeatAsync(Send, answer => answer is OrderResult { IsPending: false });
        if (result.Fault != CopyFault.None)
            job.FoundBad.Add(result.Fs);
        return result;

        void Send(Action<object> answered)
        {
            if (world[order.Fs].Process.IsDead)
                answered(OrderResult.Of(order, Errno.NetworkUnreachable, "it is offline"));
            else
                world.Send(() =>
                    world[order.Fs].Process.Gate.Take(order, result => world.Send(() => answered(result)))
                );
        }
    }

    private async Task<object> RepeatAsync(Action<Action<object>> send, Func<object, bool> isFinal)
    {
        var final = new TaskCompletionSource<object>();
        while (!IsAbandoned && !final.Task.IsCompleted)
        {
            send(answer => _ = isFinal(answer) && final.TrySetResult(answer));
            await Task.WhenAny(final.Task, world.Loop.PauseAsync(Retry));
        }

        return await (IsAbandoned ? new TaskCompletionSource<object>() : final).Task;
    }
}
