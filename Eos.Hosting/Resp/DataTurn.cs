using System.Collections.Immutable;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// Executes consecutive writes as one log entry, or consecutive reads as one query. A query returns as many replies as
/// fit in memory, and the remaining reads are resubmitted once those replies are written. A reply that is too large for
/// a query of its own is requested again alone, with the max reply size reserved.
/// </summary>
internal sealed class DataTurn(IGroup group, Connection connection, Access access, bool stale, DataTurn.Form form)
    : Turn,
        IGroupQuestion
{
    private readonly ImmutableArray<Request>.Builder _gathered = ImmutableArray.CreateBuilder<Request>();
    private ImmutableArray<Request> _requests;
    private ImmutableArray<Reply> _replies;
    private DataTurn? _before;
    private int _from;
    private int _asked;
    private long _room;
    private long _taken;
    private string? _error;
    private string? _leader;
    private volatile Stage _stage;

    /// <summary>The way in which the replies are written.</summary>
    public enum Form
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
        Asked,

        /// <summary>Some of the remaining replies are ready, but not all.</summary>
        Part,
        Complete,
    }

    public override TurnKind Kind => access == Access.Write ? TurnKind.Write : TurnKind.Read;

    public override bool IsDone => _stage is Stage.Part or Stage.Complete;

    public override bool IsComplete => _stage == Stage.Complete;

    public override bool Waits => _stage == Stage.Waiting;

    public Access Access => access;

    public int Count => _gathered.Count;

    /// <param name="yields">The max size of the reply in bytes, if it must be reserved in advance.</param>
    public void Add(Request request, long bytes, long yields)
    {
        _gathered.Add(request);
        Commands = _gathered.Count;
        Bytes += bytes;
        Needs = Math.Min(Needs + yields, KvLimits.MaxReplies);
    }

    /// <summary>
    /// Delays this query's replies until the previous query completes, so that a client's reads are monotonic.
    /// </summary>
    public override void Follow(Turn? before) => _before = before as DataTurn;

    public override void Start()
    {
        if (_requests.IsDefault)
            _requests = _gathered.DrainToImmutable();
        Reserve = Needs;
        _asked = form == Form.Each && access == Access.Read && Needs > 0 ? 1 : _requests.Length - _from;
        _stage = Stage.Asked;
        var asked = _asked == _requests.Length ? _requests : _requests.Slice(_from, _asked);
        if (access == Access.Write)
            group.Write(asked, this);
        else
            group.Read(asked, stale, this);
    }

    public long Open()
    {
        GiveBack();
        _room =
            Reserve > 0 ? Reserve
            : _before is { IsComplete: false } ? 0
            : connection.Room;
        return _room;
    }

    public void Take(long bytes)
    {
        _taken = bytes;
        if (Reserve == 0)
            connection.HoldReplies(bytes);
    }

    public void Done(ImmutableArray<Reply> replies)
    {
        if (access == Access.Write && Reserve > 0)
            foreach (var reply in replies)
                _taken += reply.Size;
        var isAll = replies.Length == _asked;
        var isRefused = !isAll && Reserve > 0 && (replies.IsEmpty || form == Form.Together);
        if (isRefused && form == Form.Together)
        {
            Fail(TooLarge);
            return;
        }
        if (!isRefused && (replies.IsEmpty || (!isAll && form == Form.Together)))
        {
            GiveBack();
            Needs = _room > 0 ? connection.MaxReply : 0;
            _stage = Stage.Waiting;
            connection.Continue();
            return;
        }
        _replies = isRefused ? [new Reply.ErrorReply(TooLarge)] : replies;
        if (Reserve > 0)
            Settle(_taken);
        else
            Replies = _taken;
        _taken = 0;
        Needs = 0;
        End(_from + _replies.Length == _requests.Length ? Stage.Complete : Stage.Part);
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
            for (var i = form == Form.Together ? _requests.Length - 1 : _from; i < _requests.Length; i++)
                output.Error(_leader is null ? error : GroupView.Redirect(_leader, KeySlots.ComputeSlot(_requests[i])));
            return;
        }
        if (form == Form.Together)
            output.Array(_requests.Length);
        for (var i = 0; i < _replies.Length; i++)
            ReplyText.Write(output, _replies[i], _requests[_from + i]);
    }

    public override bool GoesOn()
    {
        if (_stage == Stage.Complete)
        {
            _requests = default;
            _replies = default; // Free the memory, because the connection still references its last started turn.
            return false;
        }
        _from += _replies.Length;
        _replies = default;
        Replies = 0;
        Reserve = 0;
        _stage = Stage.Waiting;
        return true;
    }

    private string TooLarge => $"ERR reply too large: at most {connection.MaxReply} bytes";

    private void Fail(string error)
    {
        GiveBack();
        if (Reserve > 0)
            Settle(0);
        _error = error;
        End(Stage.Complete);
    }

    private void End(Stage stage)
    {
        if (stage == Stage.Complete)
            _before = null;
        _stage = stage;
        connection.Continue();
    }

    /// <summary>Releases the reply memory of the current attempt, whose replies are discarded.</summary>
    private void GiveBack()
    {
        if (Reserve == 0)
            connection.HoldReplies(-_taken);
        _taken = 0;
    }

    /// <summary>Adjusts the reservation to the bytes that are needed until the replies are written.</summary>
    private void Settle(long needed)
    {
        connection.Reserved.Add(needed - Reserve);
        Reserve = needed;
    }
}
