using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// The commands queued between MULTI and EXEC. They run as one log entry, or as one query if all are read-only.
/// </summary>
internal sealed class Transaction(Session session)
{
    public static readonly EndpointCommand[] All =
    [
        new("multi", Arity.Exactly(1), "transactions", Begin, RunsInTransaction: true),
        new("exec", Arity.Exactly(1), "transactions", Execute, RunsInTransaction: true),
        new("discard", Arity.Exactly(1), "transactions", Discard, RunsInTransaction: true),
        new("watch", Arity.AtLeast(2), "transactions", Watch, RunsInTransaction: true),
        new("unwatch", Arity.Exactly(1), "transactions", Watch, RunsInTransaction: true),
    ];

    private readonly List<Request> _queued = [];
    private long _bytes;
    private bool _hasFailed;
    private bool _hasWrites;

    /// <summary>Marks the transaction as failed, so that EXEC rejects it.</summary>
    public void MarkFailed()
    {
        _hasFailed = true;
        Clear();
    }

    /// <summary>Discards the queued commands and releases their memory.</summary>
    public void Clear()
    {
        session.ReleaseMemory(_bytes);
        _bytes = 0;
        _queued.Clear();
    }

    public int Count => _queued.Count;

    public LocalTurn Queue(Request request, EndpointCommand command)
    {
        if (command.Data is not { } data)
            return FailWith("ERR Only reads and writes allowed within MULTI/EXEC blocks.");
        if (_hasFailed)
            return Session.Answer(w => w.Simple("QUEUED"));
        var bytes = Session.SizeOf(request);
        var max = session.Server.Settings.EntryMost;
        if (_bytes + bytes > max)
            return FailWith($"ERR transaction too large: at most {max} bytes");
        if (!session.TryReserveMemory(bytes))
            return FailWith(
                "ERR transaction too large: all clients together have reached the limit set by eos.resp.backlog-total"
            );
        _bytes += bytes;
        _hasWrites |= data.Access == Access.Write;
        _queued.Add(request);
        return Session.Answer(w => w.Simple("QUEUED"));
    }

    private LocalTurn FailWith(string error)
    {
        MarkFailed();
        return Session.Error(error);
    }

    private static LocalTurn Begin(Session session, Request request)
    {
        if (session.Transaction is not null)
            return Session.Error("ERR MULTI calls can not be nested");
        session.Transaction = new Transaction(session);
        return Session.Ok();
    }

    private static Turn Execute(Session session, Request request)
    {
        if (session.Transaction is not { } open)
            return Session.Error("ERR EXEC without MULTI");
        session.Transaction = null;
        if (open._hasFailed)
            return Session.Error("EXECABORT Transaction discarded because of previous errors.");
        session.Server.Statistics.CountTransaction(open._hasWrites ? Access.Write : Access.Read);
        if (open.Count == 0)
            return Session.Answer(w => w.Array(0));
        var turn = session.CreateTransactionTurn(open._queued, open._hasWrites ? Access.Write : Access.Read);
        open.Clear();
        return turn;
    }

    private static LocalTurn Discard(Session session, Request request)
    {
        if (session.Transaction is not { } open)
            return Session.Error("ERR DISCARD without MULTI");
        open.Clear();
        session.Transaction = null;
        return Session.Ok();
    }

    private static LocalTurn Watch(Session session, Request request)
    {
        session.Transaction?.MarkFailed();
        return Session.Error(
            $"ERR {request.Text(0).ToUpperInvariant()} is not supported: transactions run atomically and cannot be conditional"
        );
    }
}
