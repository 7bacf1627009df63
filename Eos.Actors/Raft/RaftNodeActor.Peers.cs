using Akka.Event;
using static Eos.Raft.RaftNodeProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Who the other members are, and whether what they have fits what this one has.</summary>
internal sealed partial class RaftNodeActor
{
    /// <summary>
    /// Whoever has been silent for long is asked for signs of life only: nothing large piles up on the way to the dead.
    /// </summary>
    private void Post(MemberId to, IPeerMessage message)
    {
        if (_peers.ActorOf(to) is not { } actor)
            return;
        var silent = _peers.Heard(to) is { } heard && _runner.Now - heard > State.Settings.ElectionMax * 2;
        if (silent && message is Append { Batches.IsEmpty: false } or SnapshotChunk)
            return;
        actor.Tell(message, Self);
    }

    private void GreetAll()
    {
        foreach (var member in State.Membership.All.Concat(Qdb.Members).Distinct())
            if (member != _parts.Self)
                _peers.Greet(member);
    }

    private Hello Mine(MemberId to)
    {
        var trace = new MemberTrace(
            _files.Log.Contents.Folder,
            State.Membership.Epoch,
            _runner.OnDisk.Term,
            _runner.OnDisk.Last
        );
        var founders = State.Memberships[^1] is { At.Value: 0, Membership: { Voters.Count: > 0 } membership }
            ? string.Join(',', membership.Voters)
            : "";
        return new Hello(
            _parts.Self,
            Qdb.Group,
            Qdb.Cluster,
            State.Settings.Fingerprint,
            PeerTable.WireVersion,
            founders,
            _parts.Card,
            trace,
            TraceOf(to),
            Answer: true
        );
    }

    /// <summary>
    /// What a member of the group must have; a leader also knows what it acknowledged since it said hello.
    /// </summary>
    private MemberTrace? TraceOf(MemberId member)
    {
        if (!MayBeMember(member) || _traces.Find(member) is not { } trace)
            return null;
        if (State.Lead?.Peers.GetValueOrDefault(member) is not { } p || State.Log.TermAt(p.Match) is not { } term)
            return trace;
        var stored = new LogPosition(term, p.Match);
        return stored.CompareTo(trace.Last) > 0 ? trace with { Last = stored } : trace;
    }

    /// <summary>A member that waits for a snapshot may not know who belongs to the group.</summary>
    private bool MayBeMember(MemberId member) => State.NeedsSnapshot || State.Membership.Knows(member);

    private string? Validate(Hello hello, bool isMet) =>
        MayBeMember(hello.Member) ? _traces.Validate(hello.Member, hello.Trace, isMet, TraceOf(hello.Member)) : null;

    /// <summary>Who has no vote may have come with a new folder: it has promised nothing yet.</summary>
    private void Heard(Hello hello)
    {
        var own = Mine(hello.Member).Trace;
        if (hello.Known is { } known && own.Against(known) is { } why && (own.Folder == known.Folder || State.IsVoter))
        {
            Stop(
                new InvalidOperationException($"{_parts.Folder} is not what {hello.Member} knows of this member: {why}")
            );
            return;
        }
        if (State.Membership.Knows(hello.Member))
            _traces.Learn(hello.Member, hello.Trace, State.Membership.Epoch);
    }

    private void CompareDigests()
    {
        var at = new LogIndex(State.AppliedUpTo.Value / Qdb.DigestInterval * Qdb.DigestInterval);
        if (at <= _digestTold || at == LogIndex.None)
            return;
        _digestTold = at;
        if (_files.Machine.DigestAt(at) is not { } digest)
            return;
        foreach (var member in _peers.Met)
            _peers.ActorOf(member)!.Tell(new DigestTold(at, digest), Self);
        HearDigest(_parts.Self, new DigestTold(at, digest));
    }

    private void HearDigest(MemberId from, DigestTold told)
    {
        if (from != _parts.Self && !State.Membership.Knows(from))
            return;
        _digests = _digests.Add(from, told.Index, told.Digest);
        switch (_digests.Judge(_parts.Self, told.Index, State.Membership.Quorum))
        {
            case DigestWatch.Verdict.Alone:
                Stop(new StateDivergedException(told.Index));
                break;
            case DigestWatch.Verdict.Differ:
                _log.Error(
                    "{0}: after entry {1} the members' states differ, and no majority says which are right",
                    _parts.Self,
                    told.Index
                );
                break;
        }
    }
}
