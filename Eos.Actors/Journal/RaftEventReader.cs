using System.ComponentModel;
using Akka.Actor;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>Reads events from the metadata store. A read returns all events stored before it began.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftEventReader(ExtendedActorSystem system, KvGroup group, JournalSettings settings) : IEventReader
{
    private readonly JournalEventSerializer _bytes = new(system, settings.MostBytes, SystemClock.Instance);

    public async Task<IReadOnlyList<object>?> ReadAsync(string persistenceId, long after)
    {
        var events = new List<object>();
        var next = after + 1;
        while (true)
        {
            var answer = await group
                .Client.LookAsync(
                    new ReadJournal(persistenceId, next, long.MaxValue, settings.PageBytes),
                    settings.Patience
                )
                .ConfigureAwait(false);
            if (answer is not JournalEvents page)
                throw RaftJournal.ToException(persistenceId, answer);
            foreach (var e in page.Events)
            {
                if (e.SequenceNr != next)
                    return null;
                events.Add(_bytes.Read(persistenceId, e).Payload);
                next++;
            }
            if (!page.More)
                return next > page.HighestSequenceNr ? events : null;
        }
    }
}
