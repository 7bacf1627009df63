using Eos.Kernel;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>Specifies which earlier requests on a connection must complete before a turn starts.</summary>
internal enum TurnKind
{
    /// <summary>The turn has no dependencies, and runs when its reply is due.</summary>
    Local,

    /// <summary>Earlier reads must complete first, or they might observe this write.</summary>
    Write,

    /// <summary>Earlier writes must complete first, or this read might miss them.</summary>
    Read,

    /// <summary>All earlier requests must complete first.</summary>
    Alone,
}

/// <summary>
/// A unit of work in a connection's reply order: one command, or a batch of commands. The connection's pump starts the
/// turn, writes its replies and then discards it.
/// </summary>
internal abstract class Turn
{
    public abstract TurnKind Kind { get; }

    /// <summary>
    /// The number of requests in this turn. They and their memory count toward the connection's backlog.
    /// </summary>
    public int Commands { get; protected set; } = 1;

    public long Bytes { get; protected set; } = 64;

    /// <summary>The size of the unwritten replies in bytes, which counts toward the connection's backlog.</summary>
    public long ReplyBytes { get; protected set; }

    /// <summary>The memory that must be reserved before the turn starts, in bytes.</summary>
    public long BytesToReserve { get; protected set; }

    public long ReservedBytes { get; protected set; }

    /// <summary>Whether the reply, or its next part, is ready to be written.</summary>
    public abstract bool IsReplyReady { get; }

    /// <summary>Whether the turn has received all of its replies.</summary>
    public virtual bool IsComplete => IsReplyReady;

    /// <summary>Whether the turn must be started again to fetch its remaining replies.</summary>
    public virtual bool NeedsRestart => false;

    /// <summary>Adds the size of a request to the memory that the turn holds.</summary>
    public void AddRequestBytes(long bytes) => Bytes += bytes;

    /// <summary>Sets the previously started turn of the same kind, or null if that turn has completed.</summary>
    public virtual void SetPrevious(Turn? before) { }

    public virtual void Start() { }

    public abstract void Write(RespWriter output);

    /// <summary>Called after each <see cref="Write"/>. Returns true if more replies will follow.</summary>
    public virtual bool MoveNext() => false;
}

/// <summary>A command that this node executes synchronously when its reply is due.</summary>
internal sealed class LocalTurn(Action<RespWriter> write) : Turn
{
    public override TurnKind Kind => TurnKind.Local;

    public override bool IsReplyReady => true;

    public override void Write(RespWriter output) => write(output);
}

/// <summary>The base class for commands that query the Raft group asynchronously.</summary>
internal abstract class SlowTurn<T>(Connection connection) : Turn
{
    private Action<RespWriter>? _write;
    private volatile bool _done;

    public override TurnKind Kind => TurnKind.Alone;

    public override bool IsReplyReady => _done;

    public override void Start() => _ = RunAsync();

    public override void Write(RespWriter output) => _write!(output);

    protected abstract Task<T> AskAsync(CancellationToken closed);

    protected abstract void Write(RespWriter output, T answer);

    /// <summary>Returns the memory that the reply uses until it is written, in bytes.</summary>
    protected abstract long SizeOf(T answer);

    private async Task RunAsync()
    {
        try
        {
            var answer = await AskAsync(connection.Closed).ConfigureAwait(false);
            ReplyBytes = SizeOf(answer);
            _write = output => Write(output, answer);
        }
        catch (Exception e)
        {
            var error = e is OperationCanceledException or TimeoutException
                ? RespErrors.Unavailable
                : "ERR " + ErrorText.Of(e);
            _write = output => output.Error(error);
        }
        connection.AddReplyBytes(ReplyBytes);
        _done = true;
        connection.SchedulePump();
    }
}

/// <summary>Executes a Raft administration command.</summary>
internal sealed class AdminTurn(IGroup group, Request request, Connection connection) : SlowTurn<Reply>(connection)
{
    protected override Task<Reply> AskAsync(CancellationToken closed) => group.AdministerAsync(request, closed);

    protected override void Write(RespWriter output, Reply answer) => ReplyText.Write(output, answer);

    protected override long SizeOf(Reply answer) => answer.Size;
}

/// <summary>Executes a CLUSTER subcommand.</summary>
internal sealed class ClusterTurn(IGroup group, Connection connection, Action<RespWriter, ClusterView> write)
    : SlowTurn<ClusterView>(connection)
{
    private const long BytesPerNode = 256;

    protected override Task<ClusterView> AskAsync(CancellationToken closed) => group.ClusterAsync(closed);

    protected override void Write(RespWriter output, ClusterView answer) => write(output, answer);

    protected override long SizeOf(ClusterView answer) => BytesPerNode * (answer.Nodes.Length + 1);
}
