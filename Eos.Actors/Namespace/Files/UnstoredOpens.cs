using System.Buffers.Text;
using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Buffers the opens of small files in one activation of a directory. An open is answered at once and stored with the
/// next events, so an upload needs one journal write. The buffer also holds the <see cref="DeferredEvents"/>.
/// </summary>
/// <remarks>
/// A buffered open is lost if the activation fails. The commit returns the open's receipt, so the next activation can
/// restore the open, provided that no filesystem was told to drop the data. The journal must therefore end where the
/// receipt says, and an activation appends to it before reporting an open as unknown.
/// </remarks>
/// <param name="epoch">The first <see cref="Epoch"/>, far from those of any other activation.</param>
internal sealed partial class UnstoredOpens(long recoveredAt, ulong epoch)
{
    private const int MaxWaiting = 256;
    private const int MaxDisowned = 4096;
    private const int MaxResent = 4096;

    /// <summary>The opens with a receipt valid for this activation that it has granted or restored.</summary>
    private readonly HashSet<OpenId> _known = [];

    /// <summary>The opens reported to filesystems as unknown, whose data may have been dropped.</summary>
    private readonly HashSet<(FileId File, OpenId Open)> _disowned = [];

    /// <summary>
    /// The uploads that their clients have given up and repeated. A frozen head may still present the receipt of one,
    /// or open the name for its draft.
    /// </summary>
    private readonly HashSet<(string Name, FileId File)> _resent = [];
    private List<object> _waiting = [];
    private long _journaledCount;
    private bool _hasHandoverSteps;

    /// <inheritdoc cref="Facts.Epoch"/>
    public ulong Epoch { get; private set; } = epoch;

    /// <summary>Whether buffered events are waiting, so that the state is ahead of the journal.</summary>
    public bool HasBufferedEvents => _waiting.Count > 0;

    /// <summary>Whether a crash would leave the directory uninitialized, and so unable to accept a receipt.</summary>
    private bool IsBeginningBuffered => HasBufferedEvents && recoveredAt + _journaledCount == 0;

    /// <summary>Checks whether the attributes are small enough to be carried in the capability.</summary>
    public static bool FitsReceipt(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.Sum(one => one.Key.Length + one.Value.Length) <= 512;

    /// <summary>Adds receipts to <see cref="DirectoryTurn.Decide"/>. Has no side effects.</summary>
    public Decision DecideWithReceipts(DirectoryState s, object message, Facts facts) =>
        message switch
        {
            OpenFile { Inline: null } c when _disowned.Contains((c.Plan.File, new OpenId(c.Call.Op))) => c.Refuse(
                Errno.Stale,
                "the open has expired or was closed"
            ),
            OpenFile c when _resent.Contains((c.Name, c.DraftOf)) => c.Refuse(
                Errno.Exists,
                "the client has repeated this upload"
            ),
            // A repetition is stored at once, which invalidates the earlier receipt for later activations too.
            OpenFile { IsSmall: true, Resends.Value: 0 } c when _waiting.Count < MaxWaiting && !IsBeginningBuffered =>
                OpenWithReceipt(s, c, facts),
            FstProtocol.CommitFile c when FindLost(s, c) is { } open => RestoreAndCommit(s, c, open, facts),
            FstProtocol.WhoOwns q => DecideOwnership(s, q, facts),
            _ => DirectoryTurn.Decide(s, message, facts),
        };

    /// <summary>Records an accepted turn and returns the events to write to the journal now.</summary>
    public List<object> Take(Turn turn)
    {
        var decision = turn.Decision;
        var events = turn.Stored;
        if (turn.Message is OpenFile { Resends.Value: > 0 } repeated && decision.Reply is FileOpened)
            RecordResent(repeated);
        switch (turn.Message, decision.Reply)
        {
            case (OpenFile, FileOpened { Receipt.Length: > 0 } opened):
                if (_journaledCount == 0)
                    _known.Add(opened.Open.Id);
                _waiting.AddRange(events);
                return [];
            case (OpenStateProtocol.Hold { Kind: not HoldKind.Renew }, _)
                when OpenStateRules.CanDefer(decision.Events) && _waiting.Count < MaxWaiting:
                _waiting.AddRange(events);
                return [];
            case var _ when DeferredEvents.IsBeginning(turn):
                _waiting.AddRange(events);
                return [];
            case var _ when DeferredEvents.IsHandoverStep(turn) && _waiting.Count < DeferredEvents.Max:
                _waiting.AddRange(events);
                _hasHandoverSteps = true;
                return [];
            case (IQuery query, _) when _hasHandoverSteps && DeferredEvents.NeedsIndexRows(query):
                break;
            case (IQuery or OpenStateProtocol.Hold, _) when events.Count == 0:
                return events;
            case (FstProtocol.CommitFile commit, _) when decision.Events is [OpenStored, ..]:
                _known.Add(commit.Open);
                break;
            case (FstProtocol.WhoOwns question, FstProtocol.Owned answer):
                _disowned.UnionWith(UnknownAmong(question, answer).Take(MaxDisowned - _disowned.Count));
                Epoch += InlineCommitRules.EndsEpoch(answer) ? 1u : 0;
                break;
        }
        return TakeAll(events);
    }

    /// <summary>Empties the buffer and returns its events followed by the given ones.</summary>
    public List<object> TakeAll(List<object> events)
    {
        if (HasBufferedEvents)
        {
            _waiting.AddRange(events);
            events = _waiting;
            _waiting = [];
        }
        _hasHandoverSteps = false;
        _journaledCount += events.Count;
        return events;
    }

    private void RecordResent(OpenFile repeated)
    {
        if (_resent.Count == MaxResent)
            _resent.Clear();
        _resent.Add((repeated.Name, repeated.Resends));
    }

    private static IEnumerable<(FileId, OpenId)> UnknownAmong(FstProtocol.WhoOwns question, FstProtocol.Owned answer) =>
        question
            .Replicas.Zip(answer.Verdicts)
            .Where(judged => judged.Second == FstProtocol.Ownership.Unknown)
            .Select(judged => (judged.First.File, judged.First.Open));

    /// <summary>Restores a lost open and decides on its commit as if the open had just arrived.</summary>
    private static Decision RestoreAndCommit(DirectoryState s, FstProtocol.CommitFile c, OpenRecord open, Facts facts)
    {
        var opened = new OpenStored(new Stamp(open.Id.Op, 0, facts.Now), open);
        var decision = DirectoryTurn.Decide(s.Apply(opened), c, facts);
        return decision.Events.IsEmpty ? decision : decision with { Events = decision.Events.Insert(0, opened) };
    }

    /// <summary>Grants an open with a receipt that is valid only for the entry whose rights were checked.</summary>
    private Decision OpenWithReceipt(DirectoryState s, OpenFile c, Facts facts)
    {
        var decision = DirectoryTurn.Decide(s, c, facts);
        if (decision is not { Events: [OpenStored { Open: var open }], Reply: FileOpened opened })
            return decision;
        var strict = s.Entries.Find(c.Name) is FileEntry there
            ? open with
            {
                Plan = open.Plan with { Replaces = there.File.Id },
            }
            : open with
            {
                Fresh = true,
            };
        var receipt = Base64Url.EncodeToString(
            Receipt.Codec.Encode(new Receipt(strict, recoveredAt + _journaledCount))
        );
        return decision with { Reply = opened with { Receipt = receipt } };
    }

    /// <summary>Returns the commit's open if an earlier activation granted but never stored it, or null.</summary>
    private OpenRecord? FindLost(DirectoryState s, FstProtocol.CommitFile c)
    {
        if (c.Receipt.Length == 0 || s.Life != Life.Live || s.Opens.ContainsKey(c.Open))
            return null;
        if (_known.Contains(c.Open) || _disowned.Contains((c.File, c.Open)) || _disowned.Count == MaxDisowned)
            return null;
        var (open, after) = Receipt.Codec.Decode(Base64Url.DecodeFromChars(c.Receipt));

        // The upload of a draft has another file id than its client knows, so only the name is compared.
        var isSuperseded = s.Current.ContainsKey(open.Name) || _resent.Any(resent => resent.Name == open.Name);
        return after == recoveredAt && open.Id == c.Open && !isSuperseded ? open : null;
    }

    private Decision DecideOwnership(DirectoryState s, FstProtocol.WhoOwns question, Facts facts)
    {
        var decision = DirectoryTurn.Decide(s, question, facts);
        return
            _journaledCount == 0
            && s.Life == Life.Live
            && decision.Reply is FstProtocol.Owned answer
            && UnknownAmong(question, answer).Any()
            ? decision.And(new OpensEnded(new Stamp(question.Asked, 0, facts.Now), []))
            : decision;
    }

    /// <param name="After">The sequence number of the last event stored before the open was answered.</param>
    [Wire("open-receipt")]
    private sealed partial record Receipt([Field(1)] OpenRecord Open, [Field(2, Signed = false)] long After);
}
