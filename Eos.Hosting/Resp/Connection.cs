using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// One Redis client connection. Requests are read as they arrive and grouped into units of work (<see cref="Turn"/>). A
/// pump starts each unit when earlier ones allow it, and writes the replies in order. Only the thread that signals
/// first runs the pump. Reading pauses while the backlog is full, and a client that stops reading is disconnected.
/// </summary>
internal sealed class Connection
{
    private const int FlushThreshold = 64 * 1024;
    private const int MaxRequestsPerRead = 1024;
    private const long MaxValueReplyBytes = KvLimits.MaxValue + 256;
    private readonly RespServer _server;
    private readonly IDuplexPipe _pipe;
    private readonly Action _abort;
    private readonly RespReader _reader;
    private readonly RespWriter _writer;
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<Turn> _incoming = new();
    private readonly SemaphoreSlim _backlogAvailable = new(0);

    // Only the pump accesses these fields.
    private readonly Queue<Turn> _replyOrder = new();
    private readonly Queue<Turn> _unstarted = new();
    private readonly Queue<Turn> _started = new();
    private Turn? _last;
    private readonly PushMessageQueue _pushes;
    private (int Commands, long Bytes, long Replies, long Reserve) _written;
    private bool _closingErrorWritten;

    private int _signals;
    private int _commands;
    private long _replies;
    private int _awaitsBacklog;
    private int _awaitsReserve;
    private volatile bool _ended;
    private volatile string? _closingError;

    public Connection(RespServer server, IDuplexPipe pipe, long id, EndPoint? remote, EndPoint? local, Action abort)
    {
        _server = server;
        _pipe = pipe;
        _abort = abort;
        _reader = new RespReader(server.Settings.Limits);
        _writer = new RespWriter(pipe.Output);
        _pushes = new PushMessageQueue(server.Settings.PushQueue);
        PendingMemory = new RespMemoryShare(server.PendingMemory);
        ReservedMemory = new RespMemoryShare(server.ReservedMemory);
        SessionMemory = new RespMemoryShare(server.SessionMemory);
        Session = new Session(server, this, id, remote, local);
    }

    public Session Session { get; }

    /// <summary>A token that is canceled when the connection closes.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>The time of the last read or write, as <c>Environment.TickCount64</c>.</summary>
    public long LastActive { get; private set; } = Environment.TickCount64;

    public int Backlog => Volatile.Read(ref _commands);

    public long BacklogBytes => PendingMemory.Bytes + ReservedMemory.Bytes + SessionMemory.Bytes;

    /// <summary>The memory used by pending requests and by replies that are not written yet.</summary>
    public RespMemoryShare PendingMemory { get; }

    /// <summary>The memory reserved for large replies until they are written.</summary>
    public RespMemoryShare ReservedMemory { get; }

    /// <summary>The memory used by session state: the open transaction and subscribed channel names.</summary>
    public RespMemoryShare SessionMemory { get; }

    public long MaxReply => _server.Settings.ReplyMost;

    /// <summary>
    /// The memory that the replies to the next query may use, in bytes. One value always fits if the connection has no
    /// unwritten replies.
    /// </summary>
    public long ReplyBudget
    {
        get
        {
            var replies = Interlocked.Read(ref _replies);
            if (_server.IsBacklogFull)
                return replies == 0 ? MaxValueReplyBytes : 0;
            return replies < _server.Settings.BacklogBytes ? _server.Settings.QuestionBytes : 0;
        }
    }

    private bool IsFull =>
        Backlog > 0
        && (
            Backlog >= _server.Settings.BacklogCommands
            || PendingMemory.Bytes + ReservedMemory.Bytes >= _server.Settings.BacklogBytes
            || _server.IsBacklogFull
        );

    /// <summary>Serves the client until the connection closes.</summary>
    public async Task RunAsync()
    {
        try
        {
            await ReadAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or InvalidOperationException)
        {
            if (!_finished.Task.IsCompleted)
                Abort();
        }
        _ended = true;
        SchedulePump();
        await _finished.Task.ConfigureAwait(false);
        Session.End();
        await _closed.CancelAsync().ConfigureAwait(false);
        PendingMemory.Close();
        ReservedMemory.Close();
        SessionMemory.Close();
        await _pipe.Input.CompleteAsync().ConfigureAwait(false);
        await _pipe.Output.CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>Enqueues a turn. It counts toward the backlog until its reply has been written.</summary>
    public void Enqueue(Turn turn)
    {
        Interlocked.Add(ref _commands, turn.Commands);
        PendingMemory.Add(turn.Bytes);
        _incoming.Enqueue(turn);
    }

    /// <summary>Adjusts the memory accounted to unwritten replies.</summary>
    public void AddReplyBytes(long bytes)
    {
        if (bytes == 0)
            return;
        Interlocked.Add(ref _replies, bytes);
        PendingMemory.Add(bytes);
    }

    /// <summary>Resumes the connection after reserved memory, which it may be waiting for, was released.</summary>
    public void Retry()
    {
        Volatile.Write(ref _awaitsReserve, 0);
        SchedulePump();
    }

    /// <summary>Queues a push message, or disconnects the client if its push queue is full.</summary>
    public void Push(Push push)
    {
        if (_pushes.Add(push))
            SchedulePump();
        else
            Abort();
    }

    /// <summary>Schedules the pump on another thread, for example after a turn has completed.</summary>
    public void SchedulePump()
    {
        if (Interlocked.Increment(ref _signals) == 1)
            _server.Pumps.Add(this);
    }

    /// <summary>Sends an error after the replies already written, and closes the connection.</summary>
    public void CloseWithError(string error)
    {
        _closingError = error;
        SchedulePump();
    }

    /// <summary>Closes the connection immediately, without replying to pending requests.</summary>
    public void Abort()
    {
        _abort();
        _closed.Cancel();
        _finished.TrySetResult();
    }

    /// <summary>Runs the pump. Called by the pump queue after <see cref="SchedulePump"/>.</summary>
    public void Pump() => _ = PumpAsync();

    private async Task ReadAsync()
    {
        var requests = new List<RespCommand>();
        for (var more = true; more && !Session.HasQuit; )
        {
            await WaitWhileFullAsync().ConfigureAwait(false);
            string? trouble = null;
            var max = Session.IsAuthenticated ? MaxRequestsPerRead : 1;
            _reader.Limits = Session.IsAuthenticated ? _server.Settings.Limits : _server.Settings.Strangers;
            try
            {
                more = await _reader.ReadAsync(_pipe.Input, requests, max, Closed).ConfigureAwait(false);
            }
            catch (RespProtocolException e)
            {
                trouble = "ERR " + e.Message;
            }
            await WorkQueue.Shared.LendThread(held: this);
            LastActive = Environment.TickCount64;
            foreach (var request in requests)
            {
                if (request.Refusal is { } refusal)
                    Session.RejectOversized(refusal);
                else
                    Session.Handle(new Request(request.Words));
            }
            Session.FlushBatch();
            requests.Clear();
            if (trouble is not null)
            {
                Enqueue(new LocalTurn(w => w.Error(trouble)));
                return;
            }
            if (Interlocked.Increment(ref _signals) == 1)
                _ = PumpAsync();
        }
    }

    private async ValueTask WaitWhileFullAsync()
    {
        while (IsFull)
        {
            Interlocked.Exchange(ref _awaitsBacklog, 1);
            if (!IsFull)
                return;
            await _backlogAvailable.WaitAsync(Closed).ConfigureAwait(false);
        }
    }

    private async Task PumpAsync()
    {
        try
        {
            int seen;
            do
            {
                seen = Volatile.Read(ref _signals);
                var ended = _ended;
                while (_incoming.TryDequeue(out var turn))
                {
                    _replyOrder.Enqueue(turn);
                    if (turn.Kind != TurnKind.Local)
                        _unstarted.Enqueue(turn);
                }
                StartTurns();
                while (WriteTurns())
                {
                    if (!await FlushAsync().ConfigureAwait(false))
                        return;
                    StartTurns();
                }
                if (ended && _replyOrder.Count == 0)
                {
                    Finish();
                    return;
                }
            } while (Interlocked.Add(ref _signals, -seen) != 0);
        }
        catch (Exception e)
        {
            if (e is not (OperationCanceledException or TimeoutException or IOException or InvalidOperationException))
                _server.LogError(e, "a Redis connection failed");
            Abort();
        }
    }

    /// <summary>Ends the connection. The signal count stays above zero, so the pump does not run again.</summary>
    private void Finish()
    {
        _closed.Cancel();
        _finished.TrySetResult();
    }

    private void StartTurns()
    {
        while (_started.TryPeek(out var done) && done.IsComplete)
            _started.Dequeue();
        if (_started.TryPeek(out var oldest) && oldest.NeedsRestart && TryReserveReplyMemory(oldest))
            oldest.Start();
        while (_unstarted.TryPeek(out var next) && MayStart(next))
        {
            _unstarted.Dequeue();
            next.SetPrevious(_started.Count > 0 ? _last : null);
            _started.Enqueue(next);
            _last = next;
            next.Start();
        }
    }

    private bool MayStart(Turn next) =>
        (
            !_started.TryPeek(out var running)
            || (
                running.Kind == next.Kind
                && (
                    next.Kind == TurnKind.Write
                    || (next.Kind == TurnKind.Read && _started.Count < _server.Settings.ReadsInFlight)
                )
            )
        ) && TryReserveReplyMemory(next);

    /// <summary>Checks whether memory is available for the turn's replies, and reserves it if required.</summary>
    private bool TryReserveReplyMemory(Turn next)
    {
        if (next.BytesToReserve == 0)
            return next.Kind != TurnKind.Read || ReplyBudget > 0;
        if (ReservedMemory.Bytes > 0 && ReservedMemory.Bytes + next.BytesToReserve > _server.Settings.BacklogBytes)
            return false;
        var max = _server.Settings.BacklogTotal / 2;
        if (ReservedMemory.TryTake(next.BytesToReserve, max))
            return true;
        if (Interlocked.Exchange(ref _awaitsReserve, 1) == 0)
            _server.AwaitReserve(this);
        return ReservedMemory.TryTake(next.BytesToReserve, max);
    }

    /// <summary>Writes ready replies, up to the flush threshold. Returns false if there is nothing to flush.</summary>
    private bool WriteTurns()
    {
        while (_replyOrder.TryPeek(out var turn) && turn.IsReplyReady && _pipe.Output.UnflushedBytes < FlushThreshold)
        {
            turn.Write(_writer);
            _written = (
                _written.Commands,
                _written.Bytes,
                _written.Replies + turn.ReplyBytes,
                _written.Reserve + turn.ReservedBytes
            );
            if (turn.MoveNext())
                continue;
            _replyOrder.Dequeue();
            _written = (
                _written.Commands + turn.Commands,
                _written.Bytes + turn.Bytes,
                _written.Replies,
                _written.Reserve
            );
        }
        if (Session.PendingSubscriptions == 0)
            WritePushes();
        if (_closingError is { } farewell)
        {
            _writer.Error(farewell);
            _closingErrorWritten = true;
        }
        return _pipe.Output.UnflushedBytes > 0;
    }

    /// <summary>Writes all queued push messages.</summary>
    public void WritePushes()
    {
        while (_pushes.TryTake(out var push))
            push.Write(_writer, Session.HasPushTypes);
    }

    private async ValueTask<bool> FlushAsync()
    {
        var flush = _pipe.Output.FlushAsync(Closed);
        var result = flush.IsCompletedSuccessfully
            ? await flush
            : await flush.AsTask().WaitAsync(_server.Settings.WriteTimeout).ConfigureAwait(false);
        LastActive = Environment.TickCount64;
        Interlocked.Add(ref _commands, -_written.Commands);
        AddReplyBytes(-_written.Replies);
        PendingMemory.Add(-_written.Bytes);
        ReservedMemory.Add(-_written.Reserve);
        _written = default;
        if (Interlocked.Exchange(ref _awaitsBacklog, 0) == 1)
            _backlogAvailable.Release();
        if (!result.IsCompleted && !_closingErrorWritten)
            return true; // A closing error that was set during the flush is not written yet.
        Finish();
        return false;
    }
}
