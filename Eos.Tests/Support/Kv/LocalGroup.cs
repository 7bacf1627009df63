using System.Collections.Concurrent;
using System.Collections.Immutable;
using Eos.Host.Resp;
using Eos.Kv;
using Eos.Raft;

namespace Eos.Tests.Support;

/// <summary>
/// An in-memory stand-in for a Raft group: one state machine on its own thread. Tests can make it delay responses, lose
/// leadership, and report the outcome of writes as unknown.
/// </summary>
internal sealed class LocalGroup : IGroup, IDisposable
{
    private readonly BlockingCollection<Action> _work = new();
    private readonly KvMachine _machine = new(new MemoryStore());
    private readonly ManualResetEventSlim _goes = new(true);
    private ulong _index;
    private int _writing;
    private int _reading;

    public LocalGroup() =>
        new Thread(() =>
        {
            foreach (var work in _work.GetConsumingEnumerable())
            {
                _goes.Wait();
                work();
            }
        })
        {
            IsBackground = true,
        }.Start();

    /// <summary>Receives the messages that entries publish.</summary>
    public Action<ImmutableArray<Publication>>? Published { get; set; }

    public GroupView View { get; set; } = new(true, "127.0.0.1:7777");

    /// <summary>Whether writes are applied but reported as having an unknown outcome.</summary>
    public bool Forgets { get; set; }

    /// <summary>The number of commands in each entry applied so far.</summary>
    public ConcurrentQueue<int> Entries { get; } = new();

    /// <summary>The number of commands in each query answered so far.</summary>
    public ConcurrentQueue<int> Questions { get; } = new();

    /// <summary>The number of entries waiting to be applied.</summary>
    public int Writing => Volatile.Read(ref _writing);

    /// <summary>Whether a write and a query have ever been in flight at the same time.</summary>
    public bool HasMixed { get; private set; }

    /// <summary>The names of the commands passed to <see cref="AdministerAsync"/>.</summary>
    public ConcurrentQueue<string> Administered { get; } = new();

    /// <summary>Delays all responses until <see cref="Release"/> is called.</summary>
    public void Hold() => _goes.Reset();

    public void Release() => _goes.Set();

    public void Write(ImmutableArray<Request> requests, IGroupCall call) =>
        Put(new KvProtocol.UserCommands(requests), requests.Length, call);

    public void Clear(ReadOnlyMemory<byte> from, ClearBounds max, IGroupCall call) =>
        Put(new KvProtocol.ClearKeys(from, max.Rows, max.Bytes), 1, call);

    public void Read(ImmutableArray<Request> requests, bool stale, IGroupQuestion call)
    {
        Interlocked.Increment(ref _reading);
        HasMixed |= Volatile.Read(ref _writing) > 0;
        _work.Add(() =>
        {
            Interlocked.Decrement(ref _reading);
            Answer(requests, stale, call);
        });
    }

    private void Put(KvProtocol.IEntry entry, int commands, IGroupCall call)
    {
        Interlocked.Increment(ref _writing);
        HasMixed |= Volatile.Read(ref _reading) > 0;
        _work.Add(() =>
        {
            Interlocked.Decrement(ref _writing);
            Apply(entry, commands, call);
        });
    }

    private void Apply(KvProtocol.IEntry entry, int commands, IGroupCall call)
    {
        if (!View.Leads)
        {
            call.Refused(View.Leader);
            return;
        }
        var outcome = _machine.Apply(new LogIndex(++_index), TimeSpan.FromMilliseconds(_index), entry);
        Entries.Enqueue(commands);
        if (Forgets)
        {
            call.Unknown();
            return;
        }
        Published?.Invoke(outcome.Published);
        call.Done(outcome.Replies);
    }

    private void Answer(ImmutableArray<Request> requests, bool stale, IGroupQuestion call)
    {
        if (!View.Leads && !stale)
        {
            call.Refused(View.Leader);
            return;
        }
        Questions.Enqueue(requests.Length);
        call.Done(
            (
                (KvProtocol.Replies)
                    _machine.Answer(new KvProtocol.UserReads(requests), TimeSpan.FromMilliseconds(_index), call)
            ).Values
        );
    }

    public Task<Reply> AdministerAsync(Request request, CancellationToken connection)
    {
        Administered.Enqueue(request.Text(0));
        return Task.FromResult(Reply.Ok);
    }

    /// <summary>The view that cluster commands return.</summary>
    public ClusterView Cluster { get; set; } = ClusterView.Nobody;

    public Task<ClusterView> ClusterAsync(CancellationToken connection) => Task.FromResult(Cluster);

    public void Dispose()
    {
        _work.CompleteAdding();
        _goes.Set();
    }
}
