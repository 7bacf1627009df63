using System.Diagnostics.Metrics;
using Akka.Actor;

namespace Eos.Host;

/// <summary>Publishes actor and mailbox counts in the meter <c>Eos.Actors</c>. They are counted on demand.</summary>
internal sealed class ActorMeter : IDisposable
{
    private readonly Meter _meter = new("Eos.Actors");
    private readonly ExtendedActorSystem _system;

    public ActorMeter(ExtendedActorSystem system)
    {
        _system = system;
        _meter.CreateObservableGauge("akka.actors", () => Measure(c => c.Actors), "{actor}", "Actors that are alive.");
        _meter.CreateObservableGauge(
            "akka.mailbox.messages",
            () => Measure(c => c.Messages),
            "{message}",
            "Messages waiting in all mailboxes."
        );
        _meter.CreateObservableGauge(
            "akka.mailbox.longest",
            () => Measure(c => c.Longest),
            "{message}",
            "Messages waiting in the fullest mailbox."
        );
    }

    public void Dispose() => _meter.Dispose();

    private Measurement<long> Measure(Func<(long Actors, long Messages, long Longest), long> pick) =>
        new(pick(Count()), KeyValuePair.Create("system", (object?)_system.Name));

    private (long Actors, long Messages, long Longest) Count()
    {
        long actors = 0,
            messages = 0,
            longest = 0;
        var open = new Stack<ActorRefWithCell>([(ActorRefWithCell)_system.Provider.RootGuardian]);
        while (open.TryPop(out var actor))
        {
            actors++;
            var waiting = actor.Underlying.NumberOfMessages;
            messages += waiting;
            longest = Math.Max(longest, waiting);
            foreach (var child in actor.Children.OfType<ActorRefWithCell>())
                open.Push(child);
        }
        return (actors, messages, longest);
    }
}
