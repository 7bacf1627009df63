using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Eos.Tests.Support;

/// <summary>
/// An in-memory journal controlled by its events: a write containing "fail" fails, and an atomic write containing
/// "reject" is rejected. It can hold writes, and report each write and replay to a probe.
/// </summary>
public sealed class ScriptedJournal : WriteJournalBase
{
    public const string Id = "test.scripted-journal";

    /// <summary>The plugin id of the same journal with a short recovery timeout.</summary>
    public const string ShortTimeouts = "test.impatient-journal";

    public static readonly Config Config = """
        test.scripted-journal {
          class = "Eos.Tests.Support.ScriptedJournal, Eos.Tests"
          plugin-dispatcher = "akka.actor.default-dispatcher"
          recovery-event-timeout = 60s
        }
        test.impatient-journal {
          class = "Eos.Tests.Support.ScriptedJournal, Eos.Tests"
          plugin-dispatcher = "akka.actor.default-dispatcher"
          recovery-event-timeout = 300ms
        }
        """;

    /// <summary>Makes the journal report writes and replays. Echoed back as an acknowledgement.</summary>
    public sealed record Watch(IActorRef Report) : INoSerializationVerificationNeeded;

    /// <summary>Makes the journal hold all further writes. Echoed back as an acknowledgement.</summary>
    public sealed record Hold : INoSerializationVerificationNeeded;

    /// <summary>Sets the exception for the writes that fail.</summary>
    public sealed record FailWith(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>Makes the journal process the held writes and stop holding new ones.</summary>
    public sealed record Release : INoSerializationVerificationNeeded;

    private readonly Dictionary<string, List<IPersistentRepresentation>> _events = [];
    private readonly Queue<WriteMessages> _held = [];
    private IActorRef? _report;
    private bool _hold;
    private Exception _failure = new IOException("told to fail");

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case Watch m:
                _report = m.Report;
                Sender.Tell(m);
                return true;
            case Hold:
                _hold = true;
                Sender.Tell(message);
                return true;
            case FailWith m:
                _failure = m.Cause;
                return true;
            case Release:
                _hold = false;
                while (_held.TryDequeue(out var held))
                    Write(held);
                return true;
            case WriteMessages m:
                _report?.Tell($"write of {m.Messages.Count()}");
                if (_hold)
                    _held.Enqueue(m);
                else
                    Write(m);
                return true;
            case ReplayMessages m:
                Replay(m);
                return true;
            case DeleteMessagesTo m:
                m.PersistentActor.Tell(
                    new DeleteMessagesFailure(new IOException("this journal deletes nothing"), m.ToSequenceNr)
                );
                return true;
            default:
                return false;
        }
    }

    private void Write(WriteMessages m)
    {
        var fails = m.Messages.OfType<AtomicWrite>().Any(w => Events(w).Any(e => Matches(e, "fail")));
        foreach (var envelope in m.Messages)
        {
            if (envelope is not AtomicWrite write)
            {
                m.PersistentActor.Tell(new LoopMessageSuccess(envelope.Payload, m.ActorInstanceId), envelope.Sender);
                continue;
            }
            var rejects = Events(write).Any(e => Matches(e, "reject"));
            foreach (var e in Events(write))
            {
                if (!fails && !rejects)
                    Stream(e.PersistenceId).Add(e);
                object reply =
                    fails ? new WriteMessageFailure(e, _failure, m.ActorInstanceId)
                    : rejects ? new WriteMessageRejected(e, _failure, m.ActorInstanceId)
                    : new WriteMessageSuccess(e, m.ActorInstanceId);
                m.PersistentActor.Tell(reply, e.Sender);
            }
        }
        m.PersistentActor.Tell(
            fails ? new WriteMessagesFailed(_failure, m.Messages.Count()) : WriteMessagesSuccessful.Instance
        );
    }

    private void Replay(ReplayMessages m)
    {
        _report?.Tell($"replay of {m.PersistenceId}");
        if (m.PersistenceId.StartsWith("silent", StringComparison.Ordinal))
            return;
        if (m.PersistenceId.StartsWith("broken", StringComparison.Ordinal))
        {
            m.PersistentActor.Tell(new ReplayMessagesFailure(new IOException("told to break")));
            return;
        }
        foreach (
            var e in Stream(m.PersistenceId)
                .Where(e => e.SequenceNr >= m.FromSequenceNr && e.SequenceNr <= m.ToSequenceNr)
        )
            m.PersistentActor.Tell(new ReplayedMessage(e));
        m.PersistentActor.Tell(new RecoverySuccess(Stream(m.PersistenceId).LastOrDefault()?.SequenceNr ?? 0));
    }

    /// <summary>Checks whether an event is the given string, or the creation of a directory with that name.</summary>
    private static bool Matches(IPersistentRepresentation e, string arg) =>
        e.Payload as string == arg
        || (e.Payload is Eos.Namespace.DirectoryProtocol.ChildAdded child && child.Name == arg);

    private static IEnumerable<IPersistentRepresentation> Events(AtomicWrite write) =>
        (IEnumerable<IPersistentRepresentation>)write.Payload;

    private List<IPersistentRepresentation> Stream(string id) =>
        _events.TryGetValue(id, out var known) ? known : _events[id] = [];
}
