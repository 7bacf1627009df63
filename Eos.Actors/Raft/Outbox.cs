using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Merges a round's messages for each member: consecutive entries, and repeated acknowledgements.</summary>
internal sealed class Outbox(ulong messageBytes)
{
    private const ulong MaxDeferredBytes = 64 << 10;

    private readonly Dictionary<MemberId, List<IPeerMessage>> _messages = [];
    private readonly HashSet<MemberId> _sentSinceTick = [];
    private readonly HashSet<MemberId> _outsideQuorum = [];

    /// <summary>
    /// Finds the followers that the last commit did not need. They get small appends only once per tick, which saves
    /// messages and syncs. Such a follower replaces a slower one if it responds first.
    /// </summary>
    public void NoteCommit(RaftState s)
    {
        _outsideQuorum.Clear();
        if (s.Lead is not { Successor: null, Peers: { IsEmpty: false } peers })
            return;
        var needed = peers
            .Where(peer => s.Membership.Voters.Contains(peer.Key))
            .OrderByDescending(peer => peer.Value.Match.Value)
            .Take(s.Membership.Quorum - 1);
        _outsideQuorum.UnionWith(peers.Keys);
        _outsideQuorum.ExceptWith(needed.Select(peer => peer.Key));
    }

    /// <summary>Whether the last <see cref="Post"/> held a message back until the next tick.</summary>
    public bool HasDeferred { get; private set; }

    public void Tick() => _sentSinceTick.Clear();

    public void Add(MemberId to, IPeerMessage message)
    {
        if (!_messages.TryGetValue(to, out var letters))
            _messages.Add(to, letters = []);
        if (letters.Count > 0 && TryMerge(letters[^1], message) is { } one)
            letters[^1] = one;
        else
            letters.Add(message);
    }

    /// <summary>Sends and removes the messages that are due, in order for each member.</summary>
    public void Post(Action<MemberId, IPeerMessage> send)
    {
        HasDeferred = false;
        foreach (var (to, letters) in _messages)
        {
            var mayWait = letters is [Append one] && _outsideQuorum.Contains(to) && Size(one) < MaxDeferredBytes;
            if (mayWait && !_sentSinceTick.Add(to))
            {
                HasDeferred = true;
                continue;
            }
            foreach (var letter in letters)
                send(to, letter);
            letters.Clear();
        }
    }

    private IPeerMessage? TryMerge(IPeerMessage first, IPeerMessage second) =>
        (first, second) switch
        {
            (Appended a, Appended b) when a.Term == b.Term => b with { Match = LogIndex.Max(a.Match, b.Match) },
            (Append a, Append b) when a.Term == b.Term && Follows(a, b) && Size(a) + Size(b) <= messageBytes => a with
            {
                Batches = a.Batches.AddRange(b.Batches),
                Commit = LogIndex.Max(a.Commit, b.Commit),
                SentAt = b.SentAt,
            },
            (Heartbeat a, Heartbeat b) when a.Term == b.Term => b,
            _ => null,
        };

    private static bool Follows(Append a, Append b) =>
        !a.Batches.IsEmpty && !b.Batches.IsEmpty && a.Batches[^1].Position == b.Previous;

    private static ulong Size(Append a) => (ulong)a.Batches.Sum(b => (long)b.Payload.Length + 64);
}
