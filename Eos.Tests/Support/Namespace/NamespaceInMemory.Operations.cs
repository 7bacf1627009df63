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

namespace Eos.Tests.Support;

/// <summary>Runs gateway operations step by step, one message to a directory or the mover at a time.</summary>
public sealed partial class NamespaceInMemory
{
    /// <summary>One run of an operation against the in-memory directories.</summary>
    /// <param name="client">The requesting client. Messages sent under its operation ids may stay unanswered.</param>
    private sealed class Run<T>(NamespaceInMemory eos, Guid client) : IOperationContext
    {
        private const int MaxUnknown = 100;

        private readonly List<Question> _open = [];
        private readonly List<IForDirectory> _told = [];
        private readonly PathCache _gateway = eos.Gateway;
        private TaskCompletionSource? _nextAnswer;
        private TaskCompletionSource<MoverProtocol.IReply>? _moved;
        private MoverProtocol.MoveDirectory? _moving;
        private Task<T> _running = null!;
        private int _leftOfRound;
        private int _unknown;
        private bool _isWalk;
        private bool _hasGivenUp;

        private sealed record Question(IForDirectory Message, OpId Op, bool IsTimed)
        {
            public TaskCompletionSource<DirectoryProtocol.IReply?> Reply { get; } = new();

            /// <summary>The names that must still be leased when the command arrives.</summary>
            public ImmutableStack<HeldName> Path { get; init; } = [];
        }

        public bool IsCompleted => _running.IsCompleted;

        public int OpenQuestions => _open.Count;

        public void Start(Func<IOperationContext, Task<T>> operation) => Inline(() => _running = operation(this));

        /// <summary>Delivers the remaining one-way messages and returns the operation's result.</summary>
        public T End()
        {
            foreach (var message in _told)
                eos.Tell(message);
            return _running.GetAwaiter().GetResult();
        }

        /// <summary>Delivers one message and its response. Returns false if the outcome is unknown.</summary>
        public bool Step(bool movesMover = true)
        {
            if (_hasGivenUp)
                return false;
            if (_moving is not null)
                return PollMover(movesMover);
            Assert.NotEmpty(_open); // Otherwise the operation would wait forever.
            if (_leftOfRound-- <= 0)
            {
                eos.Rounds++;
                _leftOfRound = _open.Count - 1;
            }
            if (_isWalk)
                eos.Meanwhile?.Invoke();
            var question = _open[eos.Next(_open.Count)];
            _open.Remove(question);
            if (question.IsTimed && eos.Silent.Contains(question.Message.Directory))
            {
                Inline(() => question.Reply.SetResult(null));
                return true;
            }
            var isLate =
                !_gateway.Leases.Holds(question.Path)
                && eos.State(question.Message.Directory).Seen.AnswerTo(question.Op) is null;
            var reply = isLate
                ? null
                : (DirectoryProtocol.IReply)eos.Tell(question.Message, eos.Gateways.NodeOf(_gateway))!;
            if (reply is DirectoryProtocol.Unknown || (_isWalk && eos.Loses()))
            {
                _open.Add(question);
                if (!_isWalk)
                    return false;
                eos.Now += TimeSpan.FromSeconds(1);
                return ++_unknown < MaxUnknown;
            }
            _unknown = 0;
            eos._unanswered.Remove(question.Op);
            Inline(() =>
            {
                question.Reply.SetResult(reply);
                var next = _nextAnswer;
                _nextAnswer = null;
                next?.SetResult();
            });
            return true;
        }

        private bool PollMover(bool moves)
        {
            if (moves && !eos._mover.Step(eos.Tell))
                return false;
            if (eos._mover.Answer(_moving!) is not { } reply)
                return true;
            _moving = null;
            Inline(() => _moved!.SetResult(reply));
            return true;
        }

        /// <summary>Runs an action with synchronous continuations, as in a gateway worker.</summary>
        private static void Inline(Action act)
        {
            var outer = SynchronizationContext.Current;
            SynchronizationContext.SetSynchronizationContext(null);
            try
            {
                act();
            }
            finally
            {
                SynchronizationContext.SetSynchronizationContext(outer);
            }
        }

        public Task<DirectoryProtocol.IReply?> AskDirectoryAsync(IForDirectory message, TimeSpan? timeout = null) =>
            AskAsync(message, timeout, []);

        Task<DirectoryProtocol.IReply?> IOperationContext.AskWhileLeasedAsync(
            DirectoryProtocol.ICommand command,
            ImmutableStack<HeldName> path
        ) => AskAsync(command, timeout: null, path);

        Task IOperationContext.GiveUpAsync(string reason)
        {
            _hasGivenUp = true;
            return new TaskCompletionSource().Task;
        }

        private Task<DirectoryProtocol.IReply?> AskAsync(
            IForDirectory message,
            TimeSpan? timeout,
            ImmutableStack<HeldName> path
        )
        {
            if (TreeSnapshotRouter.Handles(message.Directory, eos.Facts))
                return TreeSnapshotRouter.AskAsync(message, eos.Facts, this);

            var question = new Question(message, DirectoryQuery.OpOf(message), timeout is not null) { Path = path };
            _open.Add(question);
            if (question.Op.Client != client)
                eos._unanswered.Add(question.Op);
            _isWalk |= _open.Count > 1 || message is DirectoryProtocol.Peek;
            eos.MaxOpen = Math.Max(eos.MaxOpen, _open.Count);
            return question.Reply.Task;
        }

        public void TellDirectory(IForDirectory message)
        {
            if (!TreeSnapshotRouter.Handles(message.Directory, eos.Facts))
                _told.Add(message);
        }

        /// <summary>Delivers the one-way messages and advances the time.</summary>
        Task IOperationContext.DelayAsync(TimeSpan time)
        {
            _told.ForEach(message => eos.Tell(message));
            _told.Clear();
            eos.Now += time;
            eos.Delaying();
            return Task.CompletedTask;
        }

        public Task NextAnswerAsync()
        {
            _isWalk = true;
            return (_nextAnswer ??= new TaskCompletionSource()).Task;
        }

        public Task<MoverProtocol.IReply> MoveDirectoryAsync(MoverProtocol.MoveDirectory order)
        {
            if (eos._mover.Answer(order) is { } reply)
                return Task.FromResult(reply);
            _moving = order;
            _moved = new TaskCompletionSource<MoverProtocol.IReply>();
            return _moved.Task;
        }

        public Task<InstanceProtocol.IReply> AskInstanceAsync(InstanceProtocol.IRequest request) =>
            Task.FromResult(eos.Instance.Answer(request, eos.Now));

        public Task<SystemProtocol.IndexRows?> ReadRowsAsync(
            string index,
            ReadOnlyMemory<byte> prefix,
            ReadOnlyMemory<byte> after,
            int limit
        )
        {
            eos.IndexReads++;
            return Task.FromResult<SystemProtocol.IndexRows?>(
                index == eos.UnreadableIndex ? null : eos.Rows.Scan(index, prefix, after, limit)
            );
        }

        /// <summary>Lists directories in the store's row order, in short pages.</summary>
        Task<SystemProtocol.LongJournalsFound?> IOperationContext.ListDirectoriesAsync(string after)
        {
            var ids = eos
                ._directories.Where(directory => directory.Value.Commits > 0)
                .Select(directory => DirectorySharding.PersistenceIdOf(directory.Key))
                .Where(id => string.CompareOrdinal(RowOf(id), RowOf(after)) > 0)
                .OrderBy(RowOf, StringComparer.Ordinal)
                .Take(5)
                .ToImmutableArray();
            return Task.FromResult(
                eos.HasSlots ? new SystemProtocol.LongJournalsFound(ids, ids.Length == 5 ? ids[^1] : "") : null
            );

            static string RowOf(string id) => $"{Slots.ComputeSlot(id):x4}{id}";
        }

        public Task<ImmutableArray<INodeReply>> AskNodesAsync(
            string actor,
            object message,
            TimeSpan timeout,
            Func<INodeReply, bool>? isEnough = null,
            bool onlyHere = false
        ) => Task.FromResult(eos.Nodes(message).ToImmutableArray());

        public Task<ulong> NextNumberAsync(IdProtocol.Counter counter) => Task.FromResult(eos.NextNumber());

        public Task<IdProtocol.Reserved> ReserveNumbersAsync(IdProtocol.Reserve request) =>
            Task.FromResult(new IdProtocol.Reserved(request.Counter, request.UpTo, request.Op));

        public Task<ImmutableArray<FsId>> FindRefusingAsync(ImmutableArray<ReplicaPlace> places)
        {
            eos.Probing();
            return Task.FromResult(places.Select(place => place.Fs).Where(eos.Refusing.Contains).ToImmutableArray());
        }

        public void Order(ImmutableArray<FstProtocol.IOrder> orders) => eos.Ordered.AddRange(orders);

        /// <summary>No file contents are simulated, so every order succeeds and every replica is good.</summary>
        Task<ImmutableArray<OrderResult>> IOperationContext.OrderAsync(
            ImmutableArray<ReplicaOrder> orders,
            TimeSpan? timeout
        )
        {
            eos.Ordered.AddRange(orders.Where(order => order.Kind > OrderKind.Verify || order.IsRepair));
            foreach (var order in orders.Where(order => order.Kind == OrderKind.Convert))
            {
                if (SignedCapability.Peek(order.Target) is { IsConversion: false, Content.Size: { } size } copy)
                    eos.Commit(new Redirect(default, "", 0, "", order.Target, copy.File, copy.Open, 0), size);
            }

            var results = orders.Select(order =>
                OrderResult.Of(order) with
                {
                    Replicas = eos.Replicas,
                    HoleBytes = eos.HoleBytes,
                    Stripe = order.Kind == OrderKind.Look ? eos.StripeOf(order) : null,
                }
            );
            return Task.FromResult(results.ToImmutableArray());
        }

        Task<Workflows.WorkflowOutcome> IOperationContext.RunWorkflowAsync(Workflows.WorkflowJob job) =>
            Task.FromResult(eos.Running(job));

        public Task SendPartAsync(TreePart part)
        {
            eos.Parts.Add(part);
            return Task.CompletedTask;
        }

        /// <summary>Acts as a master that acknowledges every request.</summary>
        public Task<MasterProtocol.IReply> AskMasterAsync(MasterProtocol.IRequest request) =>
            Task.FromResult<MasterProtocol.IReply>(new MasterProtocol.Done());

        public Task<GatewaySignals.Counts> ReadCountsAsync(GatewaySignals.ReadCounts request) =>
            throw new NotSupportedException("there is no gateway in memory");
    }

    /// <summary>
    /// Runs a request for at most <paramref name="messages"/> messages. Returns null if it is cut short.
    /// </summary>
    public IFinal? DoUntil(IRequest request, int messages)
    {
        var run = Start(request);
        while (!run.IsCompleted)
        {
            if (messages-- == 0)
                return null;
            if (!run.Step())
                return new Unknown(request.Head.Op, "");
        }
        return run.End();
    }

    /// <summary>Runs a request one message at a time. Yields null for each step, then the response.</summary>
    public IEnumerable<IFinal?> Walk(IRequest request)
    {
        var run = Start(request);
        while (!run.IsCompleted)
        {
            yield return null;
            run.Step(movesMover: false);
        }
        yield return run.End();
    }

    /// <summary>Runs an operation that does not correspond to a client request.</summary>
    public T Do<T>(Func<IOperationContext, Task<T>> operation)
    {
        var run = new Run<T>(this, Guid.Empty);
        run.Start(operation);
        while (!run.IsCompleted)
            Assert.True(run.Step());
        return run.End();
    }

    private Run<IFinal> Start(IRequest request)
    {
        var run = new Run<IFinal>(this, request.Head.Op.Client);
        run.Start(OperationOf(request).RunAsync);
        return run;
    }
}
