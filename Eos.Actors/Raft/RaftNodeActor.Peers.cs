using Akka.Event;
using static Eos.Raft.RaftNodeProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Handles peer handshakes, and checks that the peers' logs and states match this member's.</summary>
internal sealed partial class RaftNodeActor
{
    /// <summary>Sends a message, but no bulk data to a long-silent peer, so large messages can't pile up.</summary>
    private void Post(MemberId to, IPeerMessage message)
    {
        if (_peers.ActorOf(to) is not { } actor)
            return;
        var silent = _peers.LastContact(to) is { } heard && _runner.Now - heard > State.Settings.ElectionMax * 2;
        if (silent && message is Append { Batches.IsEmpty: false } or SnapshotChunk)
            return;
        actor.Tell(message, Self);
    }

    private void GreetAll()
    {
        foreach (var member in State.Membership.All.Concat(Qdb.Members).Distinct())
            if (member != _dependencies.Self)
                _peers.Greet(member);
    }

    private Hello CreateHello(MemberId to)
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
            _dependencies.Self,
            Qdb.Group,
            Qdb.Cluster,
            State.Settings.Fingerprint,
            PeerTable.WireVersion,
            founders,
            _dependencies.Card,
            trace,
            TraceOf(to),
            Answer: true
        );
    }

    /// <summary>Returns a member's required log state. A leader adds what was acked since the last hello.</summary>
    private MemberTrace? TraceOf(MemberId member)
    {
        if (!MayBeMember(member) || _traces.Find(member) is not { } trace)
            return null;
        if (State.Lead?.Peers.GetValueOrDefault(member) is not { } p || State.Log.TermAt(p.Match) is not { } term)
            return trace;
        var stored = new LogPosition(term, p.Match);
        return stored.CompareTo(trace.Last) > 0 ? trace with { Last = stored } : trace;
    }

    /// <summary>Checks for possible membership; the group may be unknown while this member awaits a snapshot.</summary>
    private bool MayBeMember(MemberId member) => State.NeedsSnapshot || State.Membership.Knows(member);

    private string? Validate(Hello hello, bool isMet) =>
        MayBeMember(hello.Member) ? _traces.Validate(hello.Member, hello.Trace, isMet, TraceOf(hello.Member)) : null;

    /// <summary>Handles a valid hello. A non-voter may have a new folder, since it has made no promises.</summary>
    private void OnHelloAccepted(Hello hello)
    {
        var own = CreateHello(hello.Member).Trace;
        if (hello.Known is { } known && own.Against(known) is { } why && (own.Folder == known.Folder || State.IsVoter))
        {
            var text = $"{_dependencies.Folder} does not match what {hello.Member} has recorded about this member";
            Stop(new InvalidOperationException($"{text}: {why}"));
            return;
        }
        _runner.NotePeerEpoch(hello.Trace.Epoch);
        if (State.Membership.Knows(hello.Member) || State.Membership.IsSupersededAt(hello.Trace.Epoch))
            _traces.Record(hello.Member, hello.Trace, State.Membership.Epoch);
    }

    private void CompareDigests()
    {
        var at = new LogIndex(State.AppliedUpTo.Value / Qdb.DigestInterval * Qdb.DigestInterval);
        if (at <= _lastDigestIndex || at == LogIndex.None)
            return;
        _lastDigestIndex = at;
        if (_files.Machine.DigestAt(at) is not { } digest)
            return;
        foreach (var member in _peers.KnownMembers)
            _peers.ActorOf(member)!.Tell(new DigestTold(at, digest), Self);
        HandleDigest(_dependencies.Self, new DigestTold(at, digest));
    }

    private void HandleDigest(MemberId from, DigestTold told)
    {
        if (from != _dependencies.Self && !State.Membership.Knows(from))
            return;
        _digests = _digests.Add(from, told.Index, told.Digest);
        switch (_digests.Judge(_dependencies.Self, told.Index, State.Membership.Quorum))
        {
            case DigestWatch.Verdict.Alone:
                Stop(new StateDivergedException(told.Index));
                break;
            case DigestWatch.Verdict.Differ:
                _log.Error(
                    "{0}: the members' states differ after entry {1}, and no majority agrees on one state",
                    _dependencies.Self,
                    told.Index
                );
                break;
        }
    }
}
