using System.Collections.Concurrent;
using Eos.Kv;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support;

/// <summary>Records the notifications that an engine sends to its Raft member.</summary>
/// <param name="say">Also receives most notifications, as lines of text.</param>
internal sealed class EngineObserver(Action<string>? say = null) : IStateMachineOwner
{
    private readonly ConcurrentQueue<SnapshotInfo> _kept = [];
    private readonly ConcurrentQueue<Exception?> _disk = [];
    private readonly ConcurrentQueue<Exception?> _snapshots = [];
    private ulong _applied;

    public LogIndex AppliedUpTo => new(Volatile.Read(ref _applied));
    public IReadOnlyCollection<SnapshotInfo> KeptSnapshots => _kept;
    public IReadOnlyCollection<Exception?> DiskReports => _disk;
    public IReadOnlyCollection<Exception?> SnapshotReports => _snapshots;
    public Exception? Failure { get; private set; }

    /// <summary>Supplies the log from an index, for an engine that rereads it after a disk failure.</summary>
    public Func<LogIndex, IEnumerable<LogBatch>> Log { get; set; } = _ => [];

    public void Applied(LogIndex upTo) => Volatile.Write(ref _applied, upTo.Value);

    public void Kept(SnapshotInfo snapshot)
    {
        _kept.Enqueue(snapshot);
        Say($"KEPT {snapshot.Position.Index}");
    }

    public void ReadAgain(LogIndex from, Action<IReadOnlyList<LogBatch>> found) => found([.. Log(from)]);

    public void Disk(Exception? trouble)
    {
        _disk.Enqueue(trouble);
        Say($"DISK {trouble?.Message ?? "works"}");
    }

    public void Snapshots(Exception? trouble)
    {
        _snapshots.Enqueue(trouble);
        Say($"SNAPSHOTS {trouble?.Message ?? "work"}");
    }

    public void Failed(Exception why)
    {
        Failure = why;
        Say($"FAILED {why.Message}");
    }

    public Task Reaches(ulong index) =>
        Eventually.Is(
            () => Task.FromResult(Failure is { } e ? throw e : AppliedUpTo.Value),
            a => a >= index,
            $"applied up to {index}"
        );

    private void Say(string line) => say?.Invoke(line.ReplaceLineEndings(" "));
}

/// <summary>Feeds an engine with consecutive log batches whose entries are given as command lines.</summary>
internal sealed class EngineFeed(IStateMachine engine, ulong after = 0)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentQueue<LogBatch> _log = [];
    private LogIndex _last = new(after);

    /// <summary>Returns the batches from a given index, for <see cref="EngineObserver.Log"/>.</summary>
    public IEnumerable<LogBatch> From(LogIndex index) => _log.Where(batch => batch.First >= index);

    public LogIndex Last => _last;

    /// <summary>Applies a batch as if another member had proposed it, with one entry per command.</summary>
    public void Foreign(params string[] commands) => engine.Apply(Batch(Entries(commands)), null);

    /// <summary>Applies a locally proposed batch and returns the outcome of each entry.</summary>
    public async Task<KvFate[]> Own(params string[] commands)
    {
        var fates = commands
            .Select(_ => new TaskCompletionSource<KvFate>(TaskCreationOptions.RunContinuationsAsynchronously))
            .ToArray();
        var own = Entries(commands).Select((e, i) => new KvSubmission(e, fates[i].SetResult)).ToArray();
        engine.Apply(Batch(own), own);
        return await Task.WhenAll(fates.Select(f => f.Task)).WaitAsync(Timeout);
    }

    /// <summary>Applies a locally proposed batch.</summary>
    public void Own(params KvSubmission[] submissions) => engine.Apply(Batch(submissions), submissions);

    public void Marker() => engine.Apply(Next(1, BatchKind.Marker, default, null), null);

    public void Members(Membership membership) =>
        engine.Apply(Next(1, BatchKind.Membership, default, membership), null);

    public async Task<string> Ask(string command, LogIndex? at = null)
    {
        var fate = new TaskCompletionSource<KvFate>(TaskCreationOptions.RunContinuationsAsynchronously);
        engine.Read(
            at ?? _last,
            Time(_last),
            [new KvReading(new UserReads([KvBench.RequestOf(command)]), fate.SetResult)],
            () => true,
            _ => fate.SetException(new InvalidOperationException("stale"))
        );
        return ((Replies)(await fate.Task.WaitAsync(Timeout)).Outcome!).Values.Single().ToString();
    }

    public static IEntry[] Entries(params string[] commands) => [.. commands.Select(c => KvBench.Together(c))];

    public static TimeSpan Time(LogIndex index) => TimeSpan.FromMilliseconds(index.Value);

    private LogBatch Batch(IEntry[] entries) => Batch([.. entries.Select(e => new KvSubmission(e, _ => { }))]);

    private LogBatch Batch(IReadOnlyList<ISubmission> submissions) =>
        Next((uint)submissions.Count, BatchKind.Commands, EntryFrames.Write(submissions), null);

    private LogBatch Next(uint count, BatchKind kind, ReadOnlyMemory<byte> payload, Membership? membership)
    {
        var batch = new LogBatch(new Term(1), _last.Next, count, Time(_last.Next), kind, payload, membership);
        _last = batch.Last;
        _log.Enqueue(batch);
        return batch;
    }
}
