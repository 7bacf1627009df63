using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>The max number of rows, and of row bytes, that one log entry of a FLUSHALL removes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ClearBounds(ulong Rows, ulong Bytes);

/// <summary>
/// Executes FLUSHALL outside a transaction as a series of bounded log entries. Each is submitted after the previous one
/// is applied, so other writes can interleave. It continues if the client disconnects. If an entry is rejected or its
/// outcome is unknown, the client gets an error and the remaining keys stay; a retry is safe.
/// </summary>
internal sealed class FlushTurn(IGroup group, Connection connection, ClearBounds max) : Turn, IGroupCall
{
    private volatile string? _error;
    private volatile bool _done;

    /// <summary>Creates the turn for a FLUSHALL, which is not batched with other writes.</summary>
    public static FlushTurn Begin(Session session, Request request)
    {
        session.Server.Statistics.Count(Access.Write);
        return new FlushTurn(session.Server.Group, session.Connection, session.Server.Settings.FlushMost);
    }

    /// <summary>Exclusive, so that later writes on the connection start only after the flush completes.</summary>
    public override TurnKind Kind => TurnKind.Alone;

    public override bool IsReplyReady => _done;

    public override void Start() => group.Clear(default, max, this);

    public void Done(ImmutableArray<Reply> replies)
    {
        if (replies is [Reply.BulkString next])
            group.Clear(next.Value, max, this);
        else
            End(null);
    }

    public void Refused(string? leader) => End(GroupView.Redirect(leader));

    public void Unknown() => End(RespErrors.Unavailable);

    public override void Write(RespWriter output)
    {
        if (_error is { } error)
            output.Error(error);
        else
            output.Simple("OK");
    }

    private void End(string? error)
    {
        _error = error;
        _done = true;
        connection.SchedulePump();
    }
}
