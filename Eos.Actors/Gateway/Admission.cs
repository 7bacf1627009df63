using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>
/// Limits concurrent requests. A request over a limit is queued, and the users' queues take turns. If they are full,
/// the longest drops a request, and its client retries with backoff, so nothing is lost. Mutable; owned by one gateway.
/// </summary>
/// <remarks>
/// Mailboxes, threads and the Raft log serve running requests in the order of arrival, so a flood must wait here. Each
/// user has a window of running requests, which is narrow while others are active. A request that takes long is waiting
/// for something else, such as a failed node, and leaves the window.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Admission<T>(int maxRunning, int maxPerClient, int maxWaiting)
{
    /// <summary>How many times wider the window of the only active user is.</summary>
    private const int AloneFactor = 8;

    private static readonly TimeSpan MaxTimeInWindow = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ActivePeriod = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(object User, bool IsRead), Lane> _lanes = [];
    private readonly Dictionary<(object User, object Client), int> _perClient = [];
    private readonly Dictionary<OpId, LinkedListNode<Entry>> _running = [];
    private readonly Dictionary<OpId, LinkedListNode<Entry>> _waiting = [];

    /// <summary>The lanes that have waiting requests, in the order of their turns.</summary>
    private readonly LinkedList<Lane> _turns = new();
    private object? _lastUser;
    private Instant _sharedUntil;

    public int Running => _running.Count;
    public int Waiting => _waiting.Count;

    /// <summary>The number of requests that were dropped because the queue was full.</summary>
    public ulong Overflow { get; private set; }

    /// <summary>The number of reads, and of changes, that a user may run while other users are active.</summary>
    internal int Window { get; init; } = int.MaxValue / AloneFactor;

    internal IClock Clock { get; init; } = BootClock.Instance;

    /// <summary>Returns true if the request may run now. Otherwise queues or drops it.</summary>
    /// <remarks>A retry of a running request is dropped, so that the request is counted and started once.</remarks>
    /// <param name="client">The key for the per-client limit.</param>
    public bool Enter(OpId op, object client, T request) => Enter(op, client, isRead: false, client, request);

    /// <summary>Enters a user's request. Reads have their own queue, so they do not wait for changes.</summary>
    internal bool Enter(OpId op, object user, bool isRead, object client, T request)
    {
        if (_running.ContainsKey(op))
            return false;
        if (_waiting.TryGetValue(op, out var queued) && queued.Value.Sender.Equals((user, client)))
        {
            queued.Value.Request = request;
            return false;
        }

        Forget(op); // A retry from another sender replaces the queued request.
        if (_lastUser?.Equals(user) == false || _turns.First?.Value.Key.User.Equals(user) == false)
            _sharedUntil = Clock.Now + ActivePeriod;
        _lastUser = user;

        if (!_lanes.TryGetValue((user, isRead), out var lane))
            _lanes[(user, isRead)] = lane = new Lane((user, isRead));
        var entry = new Entry(op, lane, (user, client)) { Request = request };
        lane.Requests++;
        var mayStart = HasCapacity(lane) && HasCapacity(entry) && FindNext(lane) is null;
        if (mayStart)
            Start(entry);
        else
            Enqueue(entry);
        return mayStart;
    }

    /// <summary>Ends a request. Returns the queued requests that may start, already counted as running.</summary>
    public IEnumerable<T> Leave(OpId op)
    {
        End(op);
        return TakeAdmitted();
    }

    /// <summary>Removes an abandoned request from the queue. A running request is not affected.</summary>
    public void Forget(OpId op)
    {
        if (!_waiting.TryGetValue(op, out var queued))
            return;
        Dequeue(queued);
        Release(queued.Value.Lane);
    }

    internal void End(OpId op)
    {
        if (!_running.Remove(op, out var running))
            return;
        running.List?.Remove(running);
        if (--_perClient[running.Value.Sender] == 0)
            _perClient.Remove(running.Value.Sender);
        Release(running.Value.Lane);
    }

    /// <summary>Lazily admits one request from each queue in turn. The caller may end requests in between.</summary>
    internal IEnumerable<T> TakeAdmitted()
    {
        while (FindNext() is { Value: var entry } next)
        {
            _turns.Remove(entry.Lane.Turn!);
            _turns.AddLast(entry.Lane.Turn!);
            Dequeue(next);
            Start(entry);
            yield return entry.Request;
        }
    }

    private LinkedListNode<Entry>? FindNext()
    {
        for (var turn = _turns.First; turn is not null && Running < maxRunning; turn = turn.Next)
            if (HasCapacity(turn.Value) && FindNext(turn.Value) is { } next)
                return next;
        return null;
    }

    private LinkedListNode<Entry>? FindNext(Lane lane)
    {
        var next = lane.Waiting.First;
        while (next is not null && !HasCapacity(next.Value))
            next = next.Next;
        return next;
    }

    private bool HasCapacity(Entry entry) => _perClient.GetValueOrDefault(entry.Sender) < maxPerClient;

    private bool HasCapacity(Lane lane)
    {
        var now = Clock.Now;
        while (lane.Recent.First is { } oldest && now - oldest.Value.StartedAt >= MaxTimeInWindow)
            lane.Recent.RemoveFirst();
        return Running < maxRunning && lane.Recent.Count < (now < _sharedUntil ? Window : Window * AloneFactor);
    }

    private void Start(Entry entry)
    {
        entry.StartedAt = Clock.Now;
        _running[entry.Op] = entry.Lane.Recent.AddLast(entry);
        _perClient[entry.Sender] = _perClient.GetValueOrDefault(entry.Sender) + 1;
    }

    private void Enqueue(Entry entry)
    {
        var lane = entry.Lane;
        _waiting[entry.Op] = lane.Waiting.AddLast(entry);
        lane.Turn ??= _turns.AddLast(lane);
        if (Waiting <= maxWaiting)
            return;

        Overflow++;
        Forget(_turns.Prepend(lane).MaxBy(other => other.Waiting.Count)!.Waiting.Last!.Value.Op);
    }

    private void Dequeue(LinkedListNode<Entry> queued)
    {
        var lane = queued.Value.Lane;
        _waiting.Remove(queued.Value.Op);
        lane.Waiting.Remove(queued);
        if (lane.Waiting.Count > 0)
            return;
        _turns.Remove(lane.Turn!);
        lane.Turn = null;
    }

    private void Release(Lane lane)
    {
        if (--lane.Requests == 0)
            _lanes.Remove(lane.Key);
    }

    /// <param name="Sender">The key of the per-client limit. It has the user, as endpoints share a client.</param>
    private sealed record Entry(OpId Op, Lane Lane, (object User, object Client) Sender)
    {
        public required T Request { get; set; }

        public Instant StartedAt { get; set; }
    }

    /// <summary>The reads or the changes of one user.</summary>
    private sealed class Lane((object User, bool IsRead) key)
    {
        public (object User, bool IsRead) Key => key;

        public LinkedList<Entry> Waiting { get; } = new();

        /// <summary>The running requests in the window, oldest first.</summary>
        public LinkedList<Entry> Recent { get; } = new();

        /// <summary>The number of running and waiting requests.</summary>
        public int Requests { get; set; }

        /// <summary>The lane's position among those that wait, or null if it has no waiting request.</summary>
        public LinkedListNode<Lane>? Turn { get; set; }
    }
}
