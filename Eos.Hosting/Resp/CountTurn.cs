using System.Collections.Immutable;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// Executes DBSIZE. Counts the keys page by page, so that other clients are served between pages. Keys that are added
/// or removed meanwhile may or may not be counted.
/// </summary>
internal sealed class CountTurn(IGroup group, Connection connection, bool stale) : Turn, IGroupQuestion
{
    private static readonly byte[] PageSize = "10000"u8.ToArray();
    private long _count;
    private volatile string? _error;
    private volatile bool _done;

    public override TurnKind Kind => TurnKind.Alone;

    public override bool IsReplyReady => _done;

    public static CountTurn Begin(Session session, Request request) =>
        new(session.Server.Group, session.Connection, session.AllowsStaleReads);

    public override void Start() => RequestPage("0"u8.ToArray());

    public long Open() => connection.MaxReply;

    public void Take(long bytes)
    {
        // No accounting is needed, because each page is released as soon as it is counted.
    }

    public void Done(ImmutableArray<Reply> replies)
    {
        if (replies is not [Reply.ArrayValue { Items: [Reply.BulkString next, Reply.ArrayValue keys] }])
        {
            End(RespErrors.Unavailable);
            return;
        }
        _count += keys.Items.Length;
        if (next.Value.Span.SequenceEqual("0"u8))
            End(null);
        else if (connection.Closed.IsCancellationRequested)
            End(RespErrors.Unavailable);
        else
            RequestPage(next.Value);
    }

    public void Refused(string? leader) => End(GroupView.Redirect(leader));

    public void Unknown() => End(RespErrors.Unavailable);

    public override void Write(RespWriter output)
    {
        if (_error is { } error)
            output.Error(error);
        else
            output.Integer(_count);
    }

    private void RequestPage(ReadOnlyMemory<byte> cursor) =>
        group.Read([new Request(["scan"u8.ToArray(), cursor, "count"u8.ToArray(), PageSize])], stale, this);

    private void End(string? error)
    {
        _error = error;
        _done = true;
        connection.SchedulePump();
    }
}
