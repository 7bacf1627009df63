using System.Collections.Immutable;
using Eos.Fst;
using Eos.Gateway;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using Eos.Transfers;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// Stands in for a gateway on a node without disks. It runs the real operations of clients, and reports each message
/// as a step, when it is sent and when it arrives.
/// </summary>
internal sealed class SimGateway(SimServers world) : IOperationContext
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(1),
        Retry = TimeSpan.FromMilliseconds(500),
        Deadline = TimeSpan.FromSeconds(20);

    private readonly PendingKeeps _keeps = new();
    private int _outstanding;

    /// <summary>Called before each step.</summary>
    public Action Stepping { get; set; } = () => { };

    /// <summary>Returns the time that a message takes, or null if it is lost.</summary>
    public Func<object, TimeSpan?> DelayOf { get; set; } = _ => Latency;

    /// <summary>Whether the gateway has crashed. Its messages in flight still arrive.</summary>
    public bool IsDead { get; set; }

    public int Messages { get; private set; }

    public int RoundTrips { get; private set; }

    public int Resends { get; private set; }

    public int OpenQuestions => _outstanding;

    private RenewingPeers Peers =>
        new(new SimPeers(world, () => IsDead), () => new(NamespaceInMemory.Key, null), world.Eos);

    /// <returns>The response, or null if there was none in time.</returns>
    public async Task<IFinal?> RunAsync(IRequest request)
    {
        world.Requests++;
        var running = world.Eos.OperationOf(request).RunAsync(this);
        await Task.WhenAny(running, world.Loop.PauseAsync(Deadline));
        return running.IsCompleted && !IsDead ? await running : null;
    }

    public async Task<DirectoryProtocol.IReply?> AskDirectoryAsync(IForDirectory message, TimeSpan? timeout = null)
    {
        var final = new TaskCompletionSource<DirectoryProtocol.IReply?>();
        BeginRoundTrip();
        for (; !final.Task.IsCompleted; Resends += final.Task.IsCompleted ? 0 : 1)
        {
            await HaltIfDeadAsync();
            Tell(message, reply => _ = reply is not DirectoryProtocol.Unknown && final.TrySetResult(reply));
            await Task.WhenAny(final.Task, world.Loop.PauseAsync(Retry));
        }
        _outstanding--;
        await HaltIfDeadAsync();
        return await final.Task;
    }

    public void TellDirectory(IForDirectory message) => Tell(message, _ => { });

    public async Task<List<InlineProtocol.Response>> AskFilesystemsAsync(
        IReadOnlyList<InlineProtocol.IRequest> requests
    )
    {
        var pending = new PendingInlineRequests(requests[0].Op, requests.Count, default);
        BeginRoundTrip();
        foreach (var request in requests)
        {
            var sent = request is InlineProtocol.StoreReplica store ? _keeps.AttachTo(store) : request;
            var filesystem = world[sent.Fs].Process.Gate;
            if (sent is BulkReplica bulk)
                Send(bulk, () => world.Loop.Start(async () => Respond(await bulk.SendAsync(Peers))));
            else
                Send(sent, () => filesystem.Take(sent, Respond));
        }
        world.Loop.After(InlineFilesystems.TimeoutOf(requests), End);
        var responses = await pending.Responses;
        _outstanding--;
        await HaltIfDeadAsync();
        return responses;

        void Respond(InlineProtocol.Response response) => Transmit(response, () => Receive(response));

        void Receive(InlineProtocol.Response response)
        {
            if (!pending.Responses.IsCompleted && pending.Add(response))
                End();
        }

        void End()
        {
            if (!pending.Responses.IsCompleted)
                pending.End();
        }
    }

    public void Order(ImmutableArray<FstProtocol.IOrder> orders)
    {
        foreach (var order in orders)
        {
            if (order is InlineProtocol.SettleReplicas { Settlement: Settlement.Keep } keep)
                _keeps.Add(keep);
            else
                Deliver(order);
        }
        world.Loop.After(PendingKeeps.MaxDelay, () => _keeps.TakeAll().ForEach(Deliver));
    }

    /// <remarks>A probe is a request and a response for each port.</remarks>
    public Task<ImmutableArray<FsId>> FindRefusingAsync(ImmutableArray<ReplicaPlace> places)
    {
        RoundTrips++;
        Messages += 2 * places.Length;
        return Task.FromResult(places.Select(place => place.Fs).Where(world.Eos.Refusing.Contains).ToImmutableArray());
    }

    public Task<ulong> NextNumberAsync(IdProtocol.Counter counter) => Task.FromResult(world.Eos.NextNumber());

    public Task<SystemProtocol.IndexRows?> ReadRowsAsync(
        string index,
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> after,
        int limit
    ) => Task.FromResult(world.Eos.Do(context => context.ReadRowsAsync(index, prefix, after, limit)));

    public Task NextAnswerAsync() => throw NotSimulated();

    public Task<MasterProtocol.IReply> AskMasterAsync(MasterProtocol.IRequest request) => throw NotSimulated();

    public Task<InstanceProtocol.IReply> AskInstanceAsync(InstanceProtocol.IRequest request) => throw NotSimulated();

    public Task<MoverProtocol.IReply> MoveDirectoryAsync(MoverProtocol.MoveDirectory order) => throw NotSimulated();

    public Task<ImmutableArray<INodeReply>> AskNodesAsync(
        string actor,
        object message,
        TimeSpan timeout,
        Func<INodeReply, bool>? isEnough = null,
        bool onlyHere = false
    ) => throw NotSimulated();

    public Task<GatewaySignals.Counts> ReadCountsAsync(GatewaySignals.ReadCounts request) => throw NotSimulated();

    public Task<IdProtocol.Reserved> ReserveNumbersAsync(IdProtocol.Reserve request) => throw NotSimulated();

    public Task SendPartAsync(TreePart part) => throw NotSimulated();

    private static NotSupportedException NotSimulated() => new("the simulated gateway does not support this query");

    private Task HaltIfDeadAsync() => IsDead ? new TaskCompletionSource().Task : Task.CompletedTask;

    private void BeginRoundTrip() => RoundTrips += _outstanding++ == 0 ? 1 : 0;

    private void Deliver(FstProtocol.IOrder order)
    {
        var filesystem = world[order.Fs].Process.Gate;
        Send(order, () => filesystem.Handle(order));
    }

    private void Tell(IForDirectory message, Action<DirectoryProtocol.IReply> answered) => Send(message, () =>
        {
            if (world.Eos.Tell(message, world.Eos.Gateways.NodeOf(world.Eos.Gateway)) is DirectoryProtocol.IReply reply)
                Transmit(reply, () => answered(reply));
        });

    private void Send(object message, Action arrive)
    {
        Stepping();
        if (!IsDead)
            Transmit(message, arrive);
    }

    private void Transmit(object message, Action arrive)
    {
        Messages++;
        if (DelayOf(message) is { } delay)
            world.Loop.After(delay, () =>
            {
                Stepping();
                arrive();
            });
    }
}
