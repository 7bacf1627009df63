using System.Collections.Immutable;
using Akka.Actor;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;
using Eos.Remoting;
using Eos.Views;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>
/// Sends the operation's queries. Each uses <see cref="ActorBase.Self"/> as its sender, which throws outside the
/// actor's context, so an operation that has left the context fails at its next query.
/// </summary>
internal sealed partial class RequestWorker : IOperationContext
{
    private readonly HashSet<TaskCompletionSource<SystemProtocol.IndexRows?>> _rowReads = [];
    private TreePartWindow? _window;
    private PendingOrders? _orders;
    private PendingInlineRequests? _inline;
    private TaskCompletionSource? _nextAnswer;
    private NodeSurvey? _survey;
    private MoverProtocol.MoveDirectory? _moving;
    private Func<object, bool>? _complete;
    private TimeSpan _retryDelay;
    private bool _hasAsked;

    /// <summary>Whether a late or duplicate reply without an operation id may still arrive.</summary>
    private bool _mayGetLateReply;

    private DirectoryQueries Queries => field ??= new(_parts, Timers);

    public int OpenQuestions => Queries.Count;

    int IOperationContext.Resends => Queries.Resends;

    public Task<DirectoryProtocol.IReply?> AskDirectoryAsync(IForDirectory message, TimeSpan? timeout = null) =>
        AskDirectoryAsync(message, timeout, path: null);

    Task<DirectoryProtocol.IReply?> IOperationContext.AskWhileLeasedAsync(
        DirectoryProtocol.ICommand command,
        ImmutableStack<HeldName> path
    ) => AskDirectoryAsync(command, timeout: null, path);

    public void TellDirectory(IForDirectory message)
    {
        if (!TreeSnapshotRouter.Handles(message.Directory, _request!.Facts))
            _parts.Directories.Tell(message, Self);
    }

    public Task NextAnswerAsync() => (_nextAnswer ??= new TaskCompletionSource()).Task;

    public Task<MasterProtocol.IReply> AskMasterAsync(MasterProtocol.IRequest request) =>
        AskOtherAsync<MasterProtocol.IReply>(_parts.Master, request);

    public async Task<InstanceProtocol.IReply> AskInstanceAsync(InstanceProtocol.IRequest request)
    {
        var reply = await AskOtherAsync<InstanceProtocol.IReply>(_parts.Instance, request);
        return reply is InstanceProtocol.Changed
            ? await AskOtherAsync<InstanceProtocol.IReply>(Context.Parent, new RightsRecallActor.AwaitRecalls(reply))
            : reply;
    }

    public async Task<MoverProtocol.IReply> MoveDirectoryAsync(MoverProtocol.MoveDirectory order)
    {
        _mayGetLateReply = true;
        _moving = order;
        _parts.Mover.Tell(order, Self);
        var reply = await ReceiveAsync<MoverProtocol.IReply>(reply => reply.Op == order.Call.Op);
        _moving = null;
        return reply;
    }

    public Task<SystemProtocol.IndexRows?> ReadRowsAsync(
        string index,
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> after,
        int limit
    )
    {
        if (_parts.Rows is not { } rows)
            return Task.FromResult<SystemProtocol.IndexRows?>(null);
        var self = Self;
        var read = new TaskCompletionSource<SystemProtocol.IndexRows?>();
        _rowReads.Add(read);
        rows.Look(new SystemProtocol.ScanIndex(index, prefix, after, limit), _settings.RequestDeadline, answer =>
            self.Tell(new GatewaySignals.RowsRead(read, answer as SystemProtocol.IndexRows), ActorRefs.NoSender)
        );
        return read.Task;
    }

    async Task<SystemProtocol.LongJournalsFound?> IOperationContext.ListDirectoriesAsync(string after)
    {
        if (_parts.Rows is not { } rows)
            return null;
        var self = Self;
        var run = _run;
        var question = new SystemProtocol.FindLongJournals(DirectorySharding.PersistenceIds, after, MinEvents: 0);
        rows.Look(question, _settings.RequestDeadline, answer =>
            self.Tell(
                new GatewaySignals.DirectoriesListed(run, answer as SystemProtocol.LongJournalsFound),
                ActorRefs.NoSender
            )
        );
        var listed = await ReceiveAsync<GatewaySignals.DirectoriesListed>(x =>
            x.Question == run && x.Found is not null
        );
        return listed.Found;
    }

    public Task<ImmutableArray<INodeReply>> AskNodesAsync(
        string actor,
        object message,
        TimeSpan timeout,
        Func<INodeReply, bool>? isEnough = null,
        bool onlyHere = false
    )
    {
        var nodes = onlyHere ? [((ExtendedActorSystem)Context.System).Provider.DefaultAddress] : _parts.Nodes();
        if (nodes.IsEmpty)
            return Task.FromResult(ImmutableArray<INodeReply>.Empty);
        _mayGetLateReply = true;
        _survey = new NodeSurvey(nodes.Length, isEnough);
        foreach (var node in nodes)
            Context.ActorSelection($"{node}/user/{Context.System.NameOf(actor)}").Tell(message, Self);
        Timers.StartSingleTimer(NodesTimer, new GatewaySignals.NodesTimeout(), timeout);
        return _survey.Replies.Task;
    }

    public Task<GatewaySignals.Counts> ReadCountsAsync(GatewaySignals.ReadCounts request) =>
        AskAsync<GatewaySignals.Counts>(Context.Parent, request);

    public async Task<ulong> NextNumberAsync(IdProtocol.Counter counter)
    {
        var given = await AskAsync<GatewaySignals.NextIdResponse>(
            Context.Parent,
            new GatewaySignals.NextIdRequest(counter)
        );
        return given.Number;
    }

    public Task<IdProtocol.Reserved> ReserveNumbersAsync(IdProtocol.Reserve request) =>
        AskOtherAsync<IdProtocol.Reserved>(_parts.Numbers, request);

    public async Task<ImmutableArray<FsId>> FindRefusingAsync(ImmutableArray<ReplicaPlace> places)
    {
        if (_parts.Ports is not { } ports)
            return [];
        RoundTripMeter.Count(isParallel: false);
        _ = ports.RefusingAsync(places).PipeTo(Self, success: refusing => new GatewaySignals.PortsProbed(refusing));
        var asked = await ReceiveAsync<GatewaySignals.PortsProbed>();
        if (!asked.Refusing.IsEmpty)
            _parts.Views.Tell(new ViewProtocol.PortsRefuse(asked.Refusing), Self);
        return asked.Refusing;
    }

    async Task<WorkflowOutcome> IOperationContext.RunWorkflowAsync(WorkflowJob job)
    {
        if (_parts.Workflows is not { } runner)
            return WorkflowOutcome.Failed(Errno.NotSupported, "this gateway does not run workflow actions");
        _ = runner
            .RunOnceAsync(job)
            .PipeTo(Self, success: outcome => new GatewaySignals.WorkflowEnded(job.Id, outcome));
        return (await ReceiveAsync<GatewaySignals.WorkflowEnded>(ended => ended.Job == job.Id)).Outcome;
    }

    async Task<ulong?> IOperationContext.QueryAcknowledgedLengthAsync(ReplicaPlace place, string capability)
    {
        if (_parts.Ports is not { } ports)
            return null;
        var run = _run;
        _ = ports
            .AnsweredLengthAsync(place, capability)
            .PipeTo(Self, success: length => new GatewaySignals.LengthReceived(run, length));
        return (await ReceiveAsync<GatewaySignals.LengthReceived>(asked => asked.Question == run)).Length;
    }

    Task<List<InlineProtocol.Response>> IOperationContext.AskFilesystemsAsync(
        IReadOnlyList<InlineProtocol.IRequest> requests
    )
    {
        var now = _parts.SteadyClock.Now;
        RoundTripMeter.Count(isParallel: Queries.Count > 0);
        _inline = new(requests[0].Op, requests.Count, now + InlineFilesystems.TimeoutOf(requests));
        SetAlarm(now);
        foreach (var bulk in requests.OfType<Transfers.BulkReplica>())
            _parts.Carried?.SendAsync(bulk).PipeTo(Self);
        Order([.. requests.Where(request => request is not Transfers.BulkReplica)]);
        return _inline.Responses;
    }

    async Task<T?> IOperationContext.CarryAsync<T>(Func<Transfers.InlineReads, Task<T?>> use)
        where T : default
    {
        if (_parts.Carried is not { } files || _request?.Facts.ForwardedFrom is not null)
            return default;
        var run = _run;
        RoundTripMeter.Count(isParallel: false);
        _ = files
            .Begin(use)
            .PipeTo(
                Self,
                success: outcome => new GatewaySignals.SmallTransferEnded(run, outcome),
                failure: _ => new GatewaySignals.SmallTransferEnded(run, null)
            );
        return (T?)(await ReceiveAsync<GatewaySignals.SmallTransferEnded>(carried => carried.Question == run)).Outcome;
    }

    async Task<Roster.RosterState?> IOperationContext.ReadRosterAsync()
    {
        var run = _run;
        _ = _parts.Roster!.ReadAsync().PipeTo(Self, success: roster => new GatewaySignals.RosterRead(run, roster));
        return (await ReceiveAsync<GatewaySignals.RosterRead>(read => read.Question == run)).Roster;
    }

    public void Order(ImmutableArray<FstProtocol.IOrder> orders)
    {
        foreach (var order in orders)
            _parts.Views.Tell(new ViewProtocol.Deliver(order, Self), Self);
    }

    Task<ImmutableArray<OrderResult>> IOperationContext.OrderAsync(
        ImmutableArray<ReplicaOrder> orders,
        TimeSpan? timeout
    )
    {
        Order([.. orders]);
        var open = new PendingOrders(orders);
        if (orders.IsEmpty || timeout == TimeSpan.Zero)
        {
            open.End();
            return open.Results;
        }

        _orders = open;
        _hasAsked = true;
        if (timeout is { } time)
            Timers.StartSingleTimer(OrdersTimer, new GatewaySignals.OrdersTimeout(), time);
        return open.Results;
    }

    public Task SendPartAsync(TreePart part)
    {
        _window ??= new(_settings.WalkWindow);
        _client.Tell(_window.Add(part with { Run = _run }), Self);
        return _window.WaitForRoomAsync();
    }

    /// <summary>Sends a request to an actor that may reply late or twice.</summary>
    private Task<T> AskOtherAsync<T>(IActorRef whom, object request)
    {
        _mayGetLateReply = true;
        return AskAsync<T>(whom, request);
    }

    private Task<T> AskAsync<T>(IActorRef whom, object request)
    {
        whom.Tell(request, Self);
        return ReceiveAsync<T>();
    }

    /// <summary>Awaits the next message of a type. Only directory and row queries may be concurrent.</summary>
    private Task<T> ReceiveAsync<T>(Func<T, bool>? isMeant = null)
    {
        if (_complete is not null)
            throw new InvalidOperationException($"cannot await {typeof(T).Name} while another reply is awaited");
        var answer = new TaskCompletionSource<T>();
        _complete = message =>
        {
            if (message is not T reply || isMeant?.Invoke(reply) == false)
                return false;
            _complete = null;
            answer.SetResult(reply);
            return true;
        };
        return answer.Task;
    }

    private Task<DirectoryProtocol.IReply?> AskDirectoryAsync(
        IForDirectory message,
        TimeSpan? timeout,
        ImmutableStack<HeldName>? path
    )
    {
        if (TreeSnapshotRouter.Handles(message.Directory, _request!.Facts))
            return TreeSnapshotRouter.AskAsync(message, _request.Facts, this);

        RoundTripMeter.Count(isParallel: Queries.Count > 0 || _inline is not null);
        _hasAsked = true;
        return Queries.AskAsync(message, Self, timeout, path, _request.Facts);
    }

    private void SignalAnswer() => Interlocked.Exchange(ref _nextAnswer, null)?.SetResult();

    /// <summary>Completes a row read. A read without rows has outlasted the request's deadline.</summary>
    private void Complete(GatewaySignals.RowsRead read)
    {
        if (read.Rows is null || !_rowReads.Remove(read.Question))
            return;
        read.Question.SetResult(read.Rows);
        SignalAnswer(); // A query to a snapshot ends with a row read.
    }

    private void Complete(INodeReply reply)
    {
        if (_survey?.Add(reply) == true)
            EndSurvey();
    }

    private void Complete(OrderResult result)
    {
        if (_orders?.Record(result) != true)
            return;

        _hasAsked = true;
        if (!_orders.Unanswered.Any())
            EndOrders();
    }

    private void EndOrders()
    {
        var orders = _orders;
        _orders = null;
        Timers.Cancel(OrdersTimer);
        orders?.End();
    }

    private void EndSurvey()
    {
        var survey = _survey;
        _survey = null;
        Timers.Cancel(NodesTimer);
        survey?.End();
    }

    /// <summary>
    /// Resends all outstanding queries. The delay grows by half each time, so that a slow directory is not flooded, up
    /// to four retry intervals, so that a recovered directory is reached soon.
    /// </summary>
    private void Repeat()
    {
        Queries.ResendAll();
        if (_moving is { } order)
            _parts.Mover.Tell(order, Self);
        Order([.. _orders?.Unanswered ?? []]);
        _retryDelay = _hasAsked ? _settings.RetryInterval : _retryDelay * 1.5;
        if (_retryDelay > _settings.RetryInterval * 4)
            _retryDelay = _settings.RetryInterval * 4;
        _hasAsked = false;
        ScheduleRetry(_retryDelay);
    }

    /// <summary>Handles an acknowledgement. The client's address may have changed.</summary>
    private void HandleAcknowledge(Acknowledge acknowledge)
    {
        if (acknowledge.Run != _run)
            return;
        _client = Sender;
        StartDeadline();
        _window?.Acknowledge(acknowledge.Sequence);
    }

    private void SendAgain(IActorRef client)
    {
        _client = client;
        if (_window?.Unacknowledged is not { Count: > 0 } parts)
            return;
        StartDeadline(); // The client is slow, but still alive.
        foreach (var part in parts)
            _client.Tell(part, Self);
    }
}
