using System.ComponentModel;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Journal;

/// <summary>
/// The journal plugin <c>eos.persistence.journal.raft</c>. Requests for one persistence id run in order, one at a time.
/// Different ids run concurrently, and their pending requests are batched. A shard's lease or a claim at recovery
/// fences off all other writers. A write with an unknown outcome is retried until the outcome is known; it fails only
/// if this node no longer owns the id.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftJournal : WriteJournalBase
{
    /// <summary>The plugin id.</summary>
    public const string Id = "eos.persistence.journal.raft";

    private readonly KvGroup _group;
    private readonly JournalSettings _settings;
    private readonly JournalEventSerializer _bytes;

    /// <summary>Receives completed replays and deletions; null unless <c>publish-plugin-commands</c> is on.</summary>
    private readonly EventStream? _published;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<string, Lane> _lanes = new(StringComparer.Ordinal);

    /// <summary>The lane of each persistent actor that may still have replies pending.</summary>
    private readonly Dictionary<IActorRef, Lane> _writers = [];

    public RaftJournal(Config config)
    {
        var system = (ExtendedActorSystem)Context.System;
        _group = KvGroup.Get(system);
        _settings = JournalSettings.From(new Settings(system.Settings.Config, "eos.journal"));
        _bytes = new JournalEventSerializer(system, _settings.MostBytes, SystemClock.Instance);
        _published = Persistence.Instance.Apply(system).Settings.Internal.PublishPluginCommands
            ? system.EventStream
            : null;
    }

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case WriteMessages m:
                Write(m);
                return true;
            case ReplayMessages m:
                StartWork(m.PersistenceId, () => ReplayAsync(m));
                return true;
            case DeleteMessagesTo m:
                StartWork(m.PersistenceId, () => DeleteAsync(m));
                return true;
            case WorkCompleted m:
                Next(m.Lane);
                return true;
            default:
                return false;
        }
    }

    private void Write(WriteMessages request)
    {
        var envelopes = request.Messages as IReadOnlyList<IPersistentEnvelope> ?? [.. request.Messages];
        var writer = request.PersistentActor;
        if (envelopes.OfType<AtomicWrite>().FirstOrDefault() is { } first)
        {
            StartWork(first.PersistenceId, () => WriteAsync(first.PersistenceId, request, envelopes));
            var lane = _writers[writer] = _lanes[first.PersistenceId];
            lane.Writers.Add(writer);
        }
        else if (_writers.TryGetValue(writer, out var busy))
        {
            // Deferred calls have no persistence id. Their replies must not overtake those of earlier events.
            busy.Waiting.Enqueue(AnswerAsync);
        }
        else
        {
            AnswerAsync();
        }

        Task AnswerAsync()
        {
            WriteReplies.Send(request, envelopes, [], 0, null);
            return Task.CompletedTask;
        }
    }

    private void StartWork(string id, Func<Task> work)
    {
        if (_lanes.TryGetValue(id, out var busy))
        {
            busy.Waiting.Enqueue(work);
            return;
        }
        var lane = new Lane(id);
        _lanes.Add(id, lane);
        Run(lane, work);
    }

    private void Next(Lane lane)
    {
        if (lane.Waiting.TryDequeue(out var work))
        {
            Run(lane, work);
            return;
        }
        _lanes.Remove(lane.Id);
        foreach (var writer in lane.Writers.Where(writer => _writers.GetValueOrDefault(writer) == lane))
            _writers.Remove(writer);
    }

    private void Run(Lane lane, Func<Task> work)
    {
        var self = Self;
        work()
            .ContinueWith(
                done =>
                {
                    if (done.Exception is { } fault)
                        _log.Error(fault, "{0}: a journal operation failed", lane.Id);
                    self.Tell(new WorkCompleted(lane), ActorRefs.NoSender);
                },
                TaskContinuationOptions.ExecuteSynchronously
            );
    }

    private async Task WriteAsync(string id, WriteMessages request, IReadOnlyList<IPersistentEnvelope> envelopes)
    {
        var writes = envelopes
            .OfType<AtomicWrite>()
            .Select(w => _bytes.Serialize(w, write => PreparePersistentBatch([write]).Single()))
            .ToList();
        var storable = WritePlan.Storable(writes);
        var stored = 0;
        var failure = (Exception?)null;
        try
        {
            foreach (var range in WritePlan.Entries(writes, storable, _settings.EntryBytes))
            {
                await AppendAsync(id, writes, range).ConfigureAwait(false);
                stored = range.End.Value;
            }
        }
        catch (Exception e)
        {
            failure = e;
        }
        if (failure is null && stored < writes.Count && writes[stored].Rejection is null)
            failure = new StaleWriterException(
                $"{id}: the sequence numbers of the events from {writes[stored].First} on are not consecutive"
            );
        WriteReplies.Send(request, envelopes, writes, stored, failure);
    }

    private async Task AppendAsync(string id, List<WriteBytes> writes, Range range)
    {
        var fence = await FenceOfAsync(id).ConfigureAwait(false);
        var some = writes.GetRange(range.Start.Value, range.End.Value - range.Start.Value);
        var entry = new AppendJournal(
            id,
            fence,
            some[0].First - 1,
            [.. some.SelectMany(w => w.Events)],
            [.. some.SelectMany(w => w.Index)]
        );
        // The continuation only sends messages, so it may run inline.
        var answered = new TaskCompletionSource<IAnswer>();
        _group.Client.Do(entry, within: null, answered.SetResult);
        var answer = await answered.Task.ConfigureAwait(false);
        if (answer is Refused && entry.ExpectedSequenceNr == 0 && IsExclusive(fence))
        {
            // A store that has no format, because its nodes run without a roster, requires a separate claim.
            await ClaimAsync(id).ConfigureAwait(false);
            answer = await _group.Client.DoAsync(entry).ConfigureAwait(false);
        }
        if (answer is not Done)
            throw ToException(id, answer);
    }

    private async Task ReplayAsync(ReplayMessages m)
    {
        try
        {
            var page = await OpenAsync(m).ConfigureAwait(false);
            var highest = page.HighestSequenceNr;
            var next = m.FromSequenceNr;
            var last = Math.Min(m.ToSequenceNr, highest);
            var left = m.Max;
            while (next <= last && left > 0)
            {
                foreach (var e in page.Events)
                {
                    if (e.SequenceNr > next && next > 1)
                        throw new StaleWriterException(
                            $"{m.PersistenceId}: events {next} to {e.SequenceNr - 1} were deleted while the snapshot was being read"
                        );
                    if (left-- > 0)
                        Deliver(_bytes.Read(m.PersistenceId, e), m.PersistentActor);
                    next = e.SequenceNr + 1;
                }
                if (!page.More)
                    break;
                page = await ReadAsync(m.PersistenceId, next, last).ConfigureAwait(false);
            }
            m.PersistentActor.Tell(new RecoverySuccess(highest), ActorRefs.NoSender);
            _published?.Publish(m);
        }
        catch (Exception failure)
        {
            m.PersistentActor.Tell(new ReplayMessagesFailure(failure), ActorRefs.NoSender);
        }
    }

    /// <summary>
    /// Checks whether a fence excludes other writers without a claim. A shard's lease does, whereas every node has a
    /// valid session.
    /// </summary>
    private bool IsExclusive(Fence fence) => fence.Lease != _group.Session.LeaseName;

    /// <summary>Reads the first events, and claims the journal unless this node may already write it.</summary>
    private async Task<JournalEvents> OpenAsync(ReplayMessages m)
    {
        var id = m.PersistenceId;
        var fence = await FenceOfAsync(id).ConfigureAwait(false);
        var page = await ReadAsync(id, m.FromSequenceNr, m.ToSequenceNr).ConfigureAwait(false);
        var isEmpty = page.HighestSequenceNr == 0 && m.FromSequenceNr <= 1;
        if (IsExclusive(fence) && (isEmpty || page.Lease == fence.Lease))
            return page;

        var highest = await ClaimAsync(id).ConfigureAwait(false);
        return highest == page.HighestSequenceNr
            ? page
            : await ReadAsync(id, m.FromSequenceNr, m.ToSequenceNr).ConfigureAwait(false);
    }

    private async Task<long> ClaimAsync(string id)
    {
        var fence = await FenceOfAsync(id).ConfigureAwait(false);
        return await _group.Client.DoAsync(new ClaimJournal(id, fence), _settings.Patience).ConfigureAwait(false) switch
        {
            Claimed claimed => claimed.HighestSequenceNr,
            var other => throw ToException(id, other),
        };
    }

    private async Task DeleteAsync(DeleteMessagesTo m)
    {
        object reply;
        try
        {
            var fence = await FenceOfAsync(m.PersistenceId).ConfigureAwait(false);
            var answer = await _group
                .Client.DoAsync(new TrimJournal(m.PersistenceId, fence, m.ToSequenceNr), _settings.Patience)
                .ConfigureAwait(false);
            reply =
                answer is Done
                    ? new DeleteMessagesSuccess(m.ToSequenceNr)
                    : new DeleteMessagesFailure(ToException(m.PersistenceId, answer), m.ToSequenceNr);
        }
        catch (Exception failure)
        {
            reply = new DeleteMessagesFailure(failure, m.ToSequenceNr);
        }
        m.PersistentActor.Tell(reply, ActorRefs.NoSender);
        _published?.Publish(m);
    }

    private async Task<JournalEvents> ReadAsync(string id, long from, long to)
    {
        var question = new ReadJournal(id, from, to, _settings.PageBytes);
        var answer = await _group.Client.LookAsync(question, _settings.Patience).ConfigureAwait(false);
        return answer as JournalEvents ?? throw ToException(id, answer);
    }

    private ValueTask<Fence> FenceOfAsync(string id) => _group.FenceOfAsync(id, _settings.Patience);

    internal static Exception ToException(string id, IAnswer answer) =>
        answer switch
        {
            Refused { Reason: ErrorReason.TreeChanged } x => new TreeChangedException($"{id}: {x.Text}"),
            Refused { Why: Errno.Stale } x => new StaleWriterException($"{id}: {x.Text}"),
            Refused x => new InvalidOperationException($"{id}: {x.Why.Text()}: {x.Text}"),
            KvClient.Unknown x => new UnknownOutcomeException($"{id}: {x.Why}"),
            _ => new InvalidOperationException(
                $"{id}: unexpected response {answer.GetType().Name} from the metadata store"
            ),
        };

    private void Deliver(IPersistentRepresentation e, IActorRef target)
    {
        foreach (var adapted in AdaptFromJournal(e))
            target.Tell(new ReplayedMessage(adapted), ActorRefs.NoSender);
    }

    /// <summary>The ordered work queue of one persistence id. It exists only while work is pending.</summary>
    private sealed class Lane(string id)
    {
        public string Id => id;

        public Queue<Func<Task>> Waiting { get; } = new();

        public HashSet<IActorRef> Writers { get; } = [];
    }

    private sealed record WorkCompleted(Lane Lane) : INoSerializationVerificationNeeded;
}
