using System.Text;
using System.Threading.Channels;
using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Support.Raft;

/// <summary>The state of a <see cref="TestMachine"/> that survives a restart.</summary>
internal sealed class TestMachineDisk
{
    public (SnapshotInfo Info, byte[] Bytes)? Snapshot;

    public SnapshotInfo Opened =>
        Snapshot?.Info ?? new SnapshotInfo(LogPosition.Start, TimeSpan.Zero, Membership.FromVoters([]), 0);
}

/// <summary>
/// An in-memory state machine of registers. An entry is "key=value", and its outcome is the previous value. Runs on its
/// own thread, like the real one.
/// </summary>
internal sealed class TestMachine : IStateMachine
{
    private readonly TestMachineDisk _disk;
    private readonly IStateMachineOwner _owner;
    private readonly ulong _keepEvery;
    private readonly ulong _digestEvery;
    private readonly Channel<Action> _work = Channel.CreateUnbounded<Action>();
    private readonly Thread _thread;
    private readonly List<Action> _waiting = [];
    private readonly Dictionary<LogIndex, string> _digests = [];
    private SortedDictionary<string, string> _registers = [];
    private SnapshotInfo _at;
    private (LogPosition Position, MemoryStream Bytes)? _incoming;
    private ulong _keptAt;

    public TestMachine(
        TestMachineDisk disk,
        IStateMachineOwner owner,
        ulong keepEvery = 1_000_000,
        ulong digestEvery = 1_000_000
    )
    {
        _disk = disk;
        _owner = owner;
        _keepEvery = keepEvery;
        _digestEvery = digestEvery;
        _at = disk.Opened;
        if (disk.Snapshot is { } s)
            _registers = Decode(s.Bytes);
        _keptAt = _at.Position.Index.Value;
        _thread = new Thread(Run) { IsBackground = true, Name = "test-machine" };
        _thread.Start();
    }

    public SnapshotInfo Opened => _disk.Opened;

    /// <summary>A hook that runs before each lease check of a read. Returning false makes the read stale.</summary>
    public Func<bool> IsReadCurrent { get; set; } = () => true;

    /// <summary>Whether this machine stores wrong values, so that it diverges from the other members.</summary>
    public bool Diverges { get; set; }

    public string Dump() => string.Join(';', Snapshot().Select(r => $"{r.Key}={r.Value}"));

    public void Apply(LogBatch batch, IReadOnlyList<ISubmission>? own) =>
        Do(() =>
        {
            Assert.Equal(_at.Position.Index.Next, batch.First);
            var payload = batch.Payload;
            var index = batch.First;
            var position = batch.First;
            var number = 0;
            while (batch.Kind == BatchKind.Commands && EntryFrames.TryRead(ref payload, out var entry))
            {
                var outcome = Put(Encoding.UTF8.GetString(entry.Span));
                own?[number].Applied(outcome);
                if (position.Value % _digestEvery == 0)
                    Digest(position);
                position = position.Next;
                number = number + 1;
            }
            if (batch.Kind == BatchKind.Commands)
                Assert.Equal(batch.Count, (uint)number);
            _at = new SnapshotInfo(batch.Position, batch.LogTime, batch.Membership ?? _at.Membership, 0);
            _owner.Applied(batch.Last);
            foreach (var waiting in _waiting.ToList())
                waiting();
            if (batch.Last.Value - _keptAt >= _keepEvery)
                SaveSnapshot();
        });

    public void Read(
        LogIndex at,
        TimeSpan logTime,
        IReadOnlyList<IReading> readings,
        Func<bool> current,
        Action<IReadOnlyList<IReading>> stale
    ) =>
        Do(() =>
        {
            Action answer = null!;
            answer = () =>
            {
                if (_at.Position.Index < at)
                    return;
                _waiting.Remove(answer);
                var values = readings.Select(r => _registers.GetValueOrDefault(((TestReading)r).Key, "")).ToList();
                if (!IsReadCurrent() || !current())
                {
                    stale(readings);
                    return;
                }
                for (var i = 0; i < values.Count; i++)
                    readings[i].Answered(values[i]);
            };
            _waiting.Add(answer);
            answer();
        });

    public void Export(SnapshotInfo snapshot, ulong offset, int maxBytes, Action<SnapshotPiece> found) =>
        Do(() =>
        {
            if (_disk.Snapshot is not { } kept)
                return;
            var from = kept.Info.Position == snapshot.Position && kept.Info.Size == snapshot.Size ? (int)offset : 0;
            found(
                new SnapshotPiece(
                    kept.Info,
                    (ulong)from,
                    kept.Bytes.AsMemory(from, Math.Min(maxBytes, kept.Bytes.Length - from))
                )
            );
        });

    public void Import(SnapshotChunk piece, Action<ulong, bool> kept) =>
        Do(() =>
        {
            if (_incoming?.Position != piece.Snapshot.Position)
                _incoming = (piece.Snapshot.Position, new MemoryStream());
            var bytes = _incoming.Value.Bytes;
            if ((ulong)bytes.Length == piece.Offset)
                bytes.Write(piece.Bytes.Span);
            var complete = (ulong)bytes.Length == piece.Snapshot.Size;
            if (complete)
            {
                _registers = Decode(bytes.ToArray());
                _at = piece.Snapshot;
                _disk.Snapshot = (piece.Snapshot, bytes.ToArray());
                _keptAt = _at.Position.Index.Value;
                _owner.Applied(_at.Position.Index);
            }
            kept((ulong)bytes.Length, complete);
        });

    public string? DigestAt(LogIndex index)
    {
        lock (_digests)
            return _digests.GetValueOrDefault(index);
    }

    /// <summary>Reports a disk error to the owner, or recovery if the error is null.</summary>
    public void Disk(Exception? trouble) => _owner.Disk(trouble);

    public void Dispose()
    {
        _work.Writer.TryComplete();
        _thread.Join();
    }

    private void Do(Action work) => _work.Writer.TryWrite(work);

    private void Run()
    {
        while (_work.Reader.WaitToReadAsync().AsTask().GetAwaiter().GetResult())
        while (_work.Reader.TryRead(out var work))
        {
            try
            {
                work();
            }
            catch (Exception e)
            {
                _owner.Failed(e);
            }
        }
    }

    private string Put(string entry)
    {
        var key = entry[..entry.IndexOf('=')];
        var value = entry[(entry.IndexOf('=') + 1)..];
        lock (_registers)
        {
            var before = _registers.GetValueOrDefault(key, "");
            _registers[key] = Diverges ? value + "?" : value;
            return before;
        }
    }

    private void Digest(LogIndex at)
    {
        lock (_digests)
            _digests[at] = Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(Encode(_registers)));
    }

    private void SaveSnapshot()
    {
        var bytes = Encode(_registers);
        _keptAt = _at.Position.Index.Value;
        _disk.Snapshot = (_at with { Size = (ulong)bytes.Length }, bytes);
        _owner.Kept(_disk.Snapshot.Value.Info);
    }

    private SortedDictionary<string, string> Snapshot()
    {
        lock (_registers)
            return new SortedDictionary<string, string>(_registers);
    }

    private static byte[] Encode(SortedDictionary<string, string> registers) =>
        Encoding.UTF8.GetBytes(string.Concat(registers.Select(r => $"{r.Key}={r.Value};")) + ";");

    private static SortedDictionary<string, string> Decode(byte[] bytes) =>
        new(
            Encoding
                .UTF8.GetString(bytes)
                .Split(';', StringSplitOptions.RemoveEmptyEntries)
                .ToDictionary(r => r[..r.IndexOf('=')], r => r[(r.IndexOf('=') + 1)..])
        );
}

/// <summary>The outcome of a submission.</summary>
internal enum TestSubmissionOutcome
{
    Applied,
    Refused,
    Unknown,
}

/// <summary>A submission of a "key=value" entry. Throws if it is answered twice.</summary>
internal sealed class TestSubmission(string entry) : ISubmission
{
    private readonly TaskCompletionSource<(TestSubmissionOutcome Fate, string Text, MemberId? Leader)> _answer = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public Task<(TestSubmissionOutcome Fate, string Text, MemberId? Leader)> Answer => _answer.Task;

    public ReadOnlyMemory<byte> Entry { get; } = Encoding.UTF8.GetBytes(entry);

    public void Applied(object outcome) => _answer.SetResult((TestSubmissionOutcome.Applied, (string)outcome, null));

    public void Refused(MemberId? leader, string why) =>
        _answer.SetResult((TestSubmissionOutcome.Refused, why, leader));

    public void Unknown(string why) => _answer.SetResult((TestSubmissionOutcome.Unknown, why, null));
}

/// <summary>A read of one register. The result is null if the read was rejected.</summary>
internal sealed class TestReading(string key) : IReading
{
    private readonly TaskCompletionSource<string?> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Key => key;

    public Task<string?> Answer => _answer.Task;

    public void Answered(object answer) => _answer.SetResult((string)answer);

    public void Refused(MemberId? leader, string why) => _answer.SetResult(null);
}
