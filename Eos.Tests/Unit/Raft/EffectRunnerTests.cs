using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Eos.Kernel;
using Eos.Raft;
using Eos.Tests.Support;
using Eos.Tests.Support.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Tests.Unit.Raft;

/// <summary>
/// Tests the Raft rules with a real log on disk. The test takes the role of the actor, so disk results are handled only
/// when it runs a round.
/// </summary>
public sealed class EffectRunnerTests : IDisposable
{
    private static readonly MemberId Self = new("a:1"),
        Other = new("b:2");
    private static readonly Membership All = Membership.FromVoters([Self, Other, new MemberId("c:3")]);

    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _notes = [];
    private readonly List<IPeerMessage> _sent = [];
    private readonly StoppedClock _clock = new();
    private readonly RaftNodeParts _parts;
    private readonly RaftNodeFiles _files;
    private readonly EffectRunner _runner;

    public EffectRunnerTests()
    {
        var settings = RaftNodeSettings.From(
            ConfigurationFactory
                .ParseString("""eos.qdb.members = ["a:1", "b:2", "c:3"]""")
                .WithFallback(EosNode.Configuration)
        );
        _parts = new RaftNodeParts(
            Self,
            _folder.Path,
            owner => new TestMachine(new TestMachineDisk(), owner),
            settings,
            new RaftNodeProtocol.PeerCard(RaftNodeProtocol.MemberEndpoints.None, ""),
            _clock,
            1
        );
        _files = RaftNodeFiles.Open(_parts);
        _runner = new EffectRunner(_files, settings.Qdb.Limits, _clock, ActorRefs.Nobody, _notes.Add);
    }

    public void Dispose()
    {
        _runner.Close("the test is over");
        _files.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_vote_is_not_sent_before_it_is_persisted()
    {
        Round(new AskVote(new Term(7), LogPosition.Start, ByTransfer: true));
        Assert.Empty(_sent);
        Assert.Equal(new Vote(new Term(7), Granted: true, Veto: false), await WaitForSent<Vote>());
        _files.Dispose();
        using var log = RaftLog.Open(
            Path.Combine(_folder.Path, "log.db"),
            new RaftLogIdentity($"{_parts.Settings.Qdb.Cluster}/{_parts.Settings.Qdb.Group}", Self),
            create: false,
            _parts.Settings.Log,
            _ => { }
        );
        Assert.Equal((new Term(7), Other), (log.Contents.Term, log.Contents.Vote));
    }

    [Fact]
    public async Task A_snapshot_chunk_with_a_wrong_checksum_is_discarded()
    {
        var bytes = Encoding.UTF8.GetBytes("k=v;;");
        var snapshot = new SnapshotInfo(
            new LogPosition(new Term(7), new LogIndex(10)),
            TimeSpan.Zero,
            All,
            (ulong)bytes.Length
        );
        Round(new Heartbeat(new Term(7), LogIndex.None, _runner.Now));
        await WaitForSent<Alive>();
        Round(new SnapshotChunk(new Term(7), snapshot, 0, bytes, Castagnoli.Compute(bytes) + 1, _runner.Now));
        Assert.Contains("failed its checksum", Assert.Single(_notes));
        Round(new SnapshotChunk(new Term(7), snapshot, 0, bytes, Castagnoli.Compute(bytes), _runner.Now));
        Assert.True((await WaitForSent<SnapshotProgress>()).Installed);
        Assert.Single(_notes);
    }

    /// <summary>The lease expires during the read, so a quorum must confirm that there is no newer leader.</summary>
    [Fact]
    public async Task A_read_is_repeated_after_a_quorum_check_if_the_lease_expires_while_it_runs()
    {
        Round(new Heartbeat(new Term(1), LogIndex.None, _runner.Now));
        await WaitForSent<Alive>();
        Round(new StandNow(new Term(1)));
        var term = (await WaitForSent<AskVote>()).Term;
        Round(new Vote(term, Granted: true, Veto: false));
        var marker = await WaitForSent<Append>();
        Round(new Appended(term, marker.Batches[^1].Last, marker.SentAt));
        await Eventually.True(
            () => RunRoundAndCheck(() => _runner.State.AppliedUpTo == marker.Batches[^1].Last),
            "the leader has applied its marker"
        );
        Assert.True(Lease.Holds(_runner.State, _clock.Now));

        var read = 0;
        ((TestMachine)_files.Machine).IsReadCurrent = () =>
        {
            if (Interlocked.Increment(ref read) == 1)
                _clock.Advance(TimeSpan.FromMinutes(1));
            return true;
        };
        var reading = new TestReading("k");
        _sent.Clear();
        _runner.Read([reading]);
        await Eventually.True(
            () => RunRoundAndCheck(() => reading.Answer.IsCompleted || _sent.OfType<Heartbeat>().Any()),
            "the reading is asked for again"
        );
        Assert.False(reading.Answer.IsCompleted);
        Round(new Alive(term, _sent.OfType<Heartbeat>().Last().SentAt));
        Assert.Equal("", await reading.Answer.WaitAsync(Eventually.Timeout));
        Assert.Equal(2, read);
    }

    [Fact]
    public async Task A_follower_applies_accumulated_entries_at_the_next_tick()
    {
        var term = new Term(1);
        var last = LogPosition.Start;
        for (var i = 0; i < 3; i++)
        {
            var batch = new LogBatch(term, last.Index.Next, 1, TimeSpan.Zero, BatchKind.Marker, default, null);
            _sent.Clear();
            Round(new Append(term, last, [batch], batch.Last, _runner.Now));
            await WaitForSent<Appended>();
            last = batch.Position;
        }
        await Eventually.True(
            () => RunRoundAndCheck(() => _runner.State.AppliedUpTo.Value == 1),
            "the first alone is applied"
        );
        _runner.Round([now => new Tick(now)]);
        await Eventually.True(() => RunRoundAndCheck(() => _runner.State.AppliedUpTo == last.Index), "all are applied");
    }

    private bool RunRoundAndCheck(Func<bool> condition)
    {
        Round();
        return condition();
    }

    private void Round(params IPeerMessage[] came)
    {
        _runner.Round([.. came.Select(message => (Func<Instant, IInput>)(now => new Received(now, Other, message)))]);
        _runner.Outbox.Post((_, message) => _sent.Add(message));
    }

    /// <summary>Runs rounds until a message of type <c>T</c> has been sent, and returns the latest one.</summary>
    private async Task<T> WaitForSent<T>()
        where T : IPeerMessage
    {
        await Eventually.True(() => RunRoundAndCheck(() => _sent.OfType<T>().Any()), typeof(T).Name);
        return _sent.OfType<T>().Last();
    }
}
