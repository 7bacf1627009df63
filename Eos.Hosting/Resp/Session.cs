using System.Net;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// Holds the state of a Redis connection: its identity, open transaction and channels. It groups requests into turns
/// and is used by the thread that reads the connection.
/// </summary>
internal sealed class Session(RespServer server, Connection connection, long id, EndPoint? remote, EndPoint? local)
{
    private DataTurn? _batch;
    private int _pendingSubscriptions;
    private long _channelBytes;
    private volatile bool _hasPushTypes;
    private volatile bool _isAuthenticated = server.Password.IsExempt(remote);

    public RespServer Server => server;

    public Connection Connection => connection;

    public long Id => id;

    public string Uuid { get; } = Guid.NewGuid().ToString("d");

    public EndPoint? RemoteEndPoint => remote;

    public string Remote { get; } = remote?.ToString() ?? "";

    public string Local { get; } = local?.ToString() ?? "";

    public DateTimeOffset ConnectedAt { get; } = server.Clock.Now.ToDateTimeOffset();

    public string Name { get; set; } = "";

    public string LastCommand { get; private set; } = "";

    public RespVersion Version { get; set; } = RespVersion.Two;

    public bool IsAuthenticated
    {
        get => _isAuthenticated;
        set => _isAuthenticated = value;
    }

    /// <summary>Whether the client has sent QUIT, after which no more requests are read.</summary>
    public bool HasQuit { get; set; }

    /// <summary>Whether a member other than the leader may serve reads, which may then be stale.</summary>
    public bool AllowsStaleReads { get; set; }

    /// <summary>Whether pushes use QuarkDB's format, which also allows other commands while subscribed.</summary>
    public bool HasPushTypes
    {
        get => _hasPushTypes;
        set => _hasPushTypes = value;
    }

    public bool IsMonitor { get; set; }

    public Challenge? Challenge { get; set; }

    /// <summary>The transaction opened by MULTI, or null if there is none.</summary>
    public Transaction? Transaction { get; set; }

    public HashSet<string> Channels { get; } = new(StringComparer.Ordinal);

    public HashSet<string> Patterns { get; } = new(StringComparer.Ordinal);

    public int Subscriptions => Channels.Count + Patterns.Count;

    /// <summary>The number of unwritten subscription confirmations. Messages must not overtake them.</summary>
    public int PendingSubscriptions => Volatile.Read(ref _pendingSubscriptions);

    public void AddPendingSubscriptions(int change) => Interlocked.Add(ref _pendingSubscriptions, change);

    public static LocalTurn Answer(Action<RespWriter> write) => new(write);

    public static LocalTurn Ok() => new(w => w.Simple("OK"));

    public static LocalTurn Error(string text) => new(w => w.Error(text));

    /// <summary>Handles the next request, batching consecutive reads or writes.</summary>
    public void Handle(Request request)
    {
        if (HasQuit)
            return;
        var known = EndpointCommands.Find(request);
        if (
            known is { Data: { } data, IsUnbatched: false }
            && Transaction is null
            && data.Arity.Allows(request.Count)
            && MayUseData
            && KvLimits.Refusal(request) is null
        )
        {
            RecordCommand(request, known);
            server.Statistics.Count(data.Access);
            AddToBatch(request, data);
            return;
        }
        FlushBatch();
        var turn = Dispatch(request, known);
        turn.AddRequestBytes(SizeOf(request));
        connection.Enqueue(turn);
    }

    /// <summary>Rejects the next request because it is too large.</summary>
    public void RejectOversized(string why)
    {
        if (HasQuit)
            return;
        FlushBatch();
        connection.Enqueue(FailTransaction($"ERR {Errno.FileTooLarge.Text()}: {why}"));
    }

    /// <summary>Closes the current batch of data commands, and enqueues it on the connection.</summary>
    public void FlushBatch()
    {
        if (_batch is null)
            return;
        connection.Enqueue(_batch);
        _batch = null;
    }

    /// <summary>Creates the turn that runs a transaction's commands and returns their replies in one array.</summary>
    public DataTurn CreateTransactionTurn(IReadOnlyList<Request> requests, Access access)
    {
        var turn = new DataTurn(server.Group, connection, access, AllowsStaleReads, DataTurn.ReplyMode.Together);
        foreach (var request in requests)
            turn.Add(request, SizeOf(request), access == Access.Write ? CommandTable.Find(request)!.Yields : 0);
        return turn;
    }

    /// <summary>Removes the session's subscriptions and MONITOR registration after the connection closes.</summary>
    public void End()
    {
        server.Hub.UnsubscribeAll(connection);
        server.Monitors.Remove(connection);
    }

    /// <summary>
    /// Tries to reserve memory for session state that outlives a request. All connections share a quarter of the total
    /// backlog memory, but each may always use <c>EntryBytes</c>.
    /// </summary>
    public bool TryReserveMemory(long bytes)
    {
        var kept = connection.SessionMemory;
        var settings = server.Settings;
        if (server.SessionMemory.Bytes + bytes > settings.BacklogTotal / 4 && kept.Bytes + bytes > settings.EntryBytes)
            return false;
        kept.Add(bytes);
        return true;
    }

    public void ReleaseMemory(long bytes) => connection.SessionMemory.Add(-bytes);

    public static long SizeOf(Request request)
    {
        var bytes = 0L;
        foreach (var arg in request.Words)
            bytes += arg.Length + 32;
        return bytes;
    }

    /// <summary>Reserves memory for new channel names. Returns an error if a limit is exceeded, or else null.</summary>
    public string? ReserveChannels(IEnumerable<string> names)
    {
        var bytes = names.Sum(SizeOf);
        var max = server.Settings.ChannelBytes;
        if (_channelBytes + bytes > max)
            return $"ERR too many channels: their names may use at most {max} bytes";
        if (!TryReserveMemory(bytes))
            return "ERR too many channels: all clients together have reached the limit set by eos.resp.backlog-total";
        _channelBytes += bytes;
        return null;
    }

    public void ReleaseChannel(string name)
    {
        _channelBytes -= SizeOf(name);
        ReleaseMemory(SizeOf(name));
    }

    public void ReleaseChannels()
    {
        ReleaseMemory(_channelBytes);
        _channelBytes = 0;
    }

    private static long SizeOf(string channel) => (2L * channel.Length) + 256;

    private bool MayUseData => IsAuthenticated && (Subscriptions == 0 || HasPushTypes || Version == RespVersion.Three);

    private Turn Dispatch(Request request, EndpointCommand? known)
    {
        if (!IsAuthenticated && known is not { Needs: CommandNeeds.Nothing })
            return Error(RespErrors.NotAuthenticated);
        RecordCommand(request, known);
        if (known is null)
            return FailTransaction(RespErrors.Unknown(request));
        if (!known.Arity.Allows(request.Count))
            return FailTransaction(RespErrors.Arity(request));
        if (KvLimits.Refusal(request) is { } large)
            return FailTransaction(large.Message);
        if (!MayUseData && IsAuthenticated && !known.WhileSubscribed)
            return Error(
                $"ERR Can't execute '{request.Text(0).ToLowerInvariant()}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE "
                    + "/ PING / QUIT / RESET are allowed in this context"
            );
        if (Transaction is { } open && !known.RunsInTransaction)
            return open.Queue(request, known);
        return known.Run(this, request);
    }

    /// <summary>Returns an error reply, and marks the open transaction, if any, as failed.</summary>
    private LocalTurn FailTransaction(string error)
    {
        Transaction?.MarkFailed();
        return Error(error);
    }

    private void AddToBatch(Request request, Command data)
    {
        var access = data.Access;
        var bytes = SizeOf(request);
        var settings = server.Settings;
        var (max, maxBytes, yields) =
            access == Access.Write
                ? (settings.EntryCommands, settings.EntryBytes, data.Yields)
                : (settings.QuestionCommands, long.MaxValue, 0L);
        if (
            _batch is { } open
            && (
                open.Access != access
                || open.Count >= max
                || open.Bytes + bytes > maxBytes
                || (yields > 0 && open.BytesToReserve + yields > Math.Min(settings.BacklogBytes, KvLimits.MaxReplies))
            )
        )
            FlushBatch();
        _batch ??= new DataTurn(server.Group, connection, access, AllowsStaleReads, DataTurn.ReplyMode.Each);
        _batch.Add(request, bytes, yields);
    }

    private void RecordCommand(Request request, EndpointCommand? known)
    {
        LastCommand = known?.Name ?? "";
        server.Monitors.Broadcast(this, request);
    }
}
