using System.Collections.Immutable;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// Executes consecutive writes as one log entry, or consecutive reads as one query. A query returns as many replies as
/// fit in memory, and the remaining reads are resubmitted once those replies are written. A reply that is too large for
/// a query of its own is requested again alone, with the max reply size reserved.
/// </summary>
internal sealed class DataTurn(IGroup group, Connection connection, Access access, bool stale, DataTurn.ReplyMode form)
    : Turn,
        IGroupQuestion
{
    private readonly ImmutableArray<Request>.Builder _gathered = ImmutableArray.CreateBuilder<Request>();
    private ImmutableArray<Request> _requests;
    private ImmutableArray<Reply> _replies;
    private DataTurn? _previous;
    private int _nextIndex;
    private int _submittedCount;
    private long _replyBudget;
    private long _replyBytes;
    private string? _error;
    private string? _leader;
    private volatile Stage _stage;

    /// <summary>The way in which the replies are written.</summary>
    public enum ReplyMode
    {
        /// <summary>One reply per command.</summary>
        Each,

        /// <summary>All replies in one array, as for EXEC.</summary>
        Together,
    }

    private enum Stage
    {
        /// <summary>The commands are waiting to be submitted or resubmitted.</summary>
        Waiting,
        Submitted,

        /// <summary>Some of the remaining replies are ready, but not all.</summary>
        Partial,
        Complete,
    }

    public override TurnKind Kind => access == Access.Write ? TurnKind.Write : TurnKind.Read;

    public override bool IsReplyReady => _stage is Stage.Partial or Stage.Complete;

    public override bool IsComplete => _stage == Stage.Complete;

    public override bool NeedsRestart => _stage == Stage.Waiting;

    public Access Access => access;

    public int Count => _gathered.Count;

    /// <param name="yields">The max size of the reply in bytes, if it must be reserved in advance.</param>
    public void Add(Request request, long bytes, long yields)
    {
        _gathered.Add(request);
        Commands = _gathered.Count;
        Bytes += bytes;
        BytesToReserve = Math.Min(BytesToReserve + yields, KvLimits.MaxReplies);
    }

    /// <summary>
    /// Delays this query's replies until the previous query completes, so that a client's reads are monotonic.
    /// </summary>
    public override void SetPrevious(Turn? before) => _previous = before as DataTurn;

    public override void Start()
    {
        if (_requests.IsDefault)
            _requests = _gathered.DrainToImmutable();
        ReservedBytes = BytesToReserve;
        _submittedCount =
            form == ReplyMode.Each && access == Access.Read && BytesToReserve > 0 ? 1 : _requests.Length - _nextIndex;
        _stage = Stage.Submitted;
        var asked = _submittedCount == _requests.Length ? _requests : _requests.Slice(_nextIndex, _submittedCount);
        if (access == Access.Write)
            group.Write(asked, this);
        else
            group.Read(asked, stale, this);
    }

    public long Open()
    {
        ReleaseAttemptMemory();
        _replyBudget =
            ReservedBytes > 0 ? ReservedBytes
            : _previous is { IsComplete: false } ? 0
            : connection.ReplyBudget;
        return _replyBudget;
    }

    public void Take(long bytes)
    {
        _replyBytes = bytes;
        if (ReservedBytes == 0)
            connection.AddReplyBytes(bytes);
    }

    public void Done(ImmutableArray<Reply> replies)
    {
        if (access == Access.Write && ReservedBytes > 0)
            foreach (var reply in replies)
                _replyBytes += reply.Size;
        var isAll = replies.Length == _submittedCount;
        var isRefused = !isAll && ReservedBytes > 0 && (replies.IsEmpty || form == ReplyMode.Together);
        if (isRefused && form == ReplyMode.Together)
        {
            Fail(TooLarge);
            return;
        }
        if (!isRefused && (replies.IsEmpty || (!isAll && form == ReplyMode.Together)))
        {
            ReleaseAttemptMemory();
            BytesToReserve = _replyBudget > 0 ? connection.MaxReply : 0;
            _stage = Stage.Waiting;
            connection.SchedulePump();
            return;
        }
        _replies = isRefused ? [new Reply.ErrorReply(TooLarge)] : replies;
        if (ReservedBytes > 0)
            AdjustReservation(_replyBytes);
        else
            ReplyBytes = _replyBytes;
        _replyBytes = 0;
        BytesToReserve = 0;
        End(_nextIndex + _replies.Length == _requests.Length ? Stage.Complete : Stage.Partial);
    }

    public void Refused(string? leader)
    {
        _leader = leader;
        Fail(GroupView.Redirect(leader));
    }

    public void Unknown() => Fail(RespErrors.Unavailable);

    public override void Write(RespWriter output)
    {
        if (_error is { } error)
        {
            for (var i = form == ReplyMode.Together ? _requests.Length - 1 : _nextIndex; i < _requests.Length; i++)
                output.Error(_leader is null ? error : GroupView.Redirect(_leader, KeySlots.ComputeSlot(_requests[i])));
            return;
        }
        if (form == ReplyMode.Together)
            output.Array(_requests.Length);
        for (var i = 0; i < _replies.Length; i++)
            ReplyText.Write(output, _replies[i], _requests[_nextIndex + i]);
    }

    public override bool MoveNext()
    {
        if (_stage == Stage.Complete)
        {
            _requests = default;
            _replies = default; // Free the memory, because the connection still references its last started turn.
            return false;
        }
        _nextIndex += _replies.Length;
        _replies = default;
        ReplyBytes = 0;
        ReservedBytes = 0;
        _stage = Stage.Waiting;
        return true;
    }

    private string TooLarge => $"ERR reply too large: at most {connection.MaxReply} bytes";

    private void Fail(string error)
    {
        ReleaseAttemptMemory();
        if (ReservedBytes > 0)
            AdjustReservation(0);
        _error = error;
        End(Stage.Complete);
    }

    private void End(Stage stage)
    {
        if (stage == Stage.Complete)
            _previous = null;
        _stage = stage;
        connection.SchedulePump();
    }

    /// <summary>Releases the reply memory of the current attempt, whose replies are discarded.</summary>
    private void ReleaseAttemptMemory()
    {
        if (ReservedBytes == 0)
            connection.AddReplyBytes(-_replyBytes);
        _replyBytes = 0;
    }

    /// <summary>Adjusts the reservation to the bytes that are needed until the replies are written.</summary>
    private void AdjustReservation(long needed)
    {
        connection.ReservedMemory.Add(needed - ReservedBytes);
        ReservedBytes = needed;
    }
}
