using Akka.Actor;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Wakes a removed directory to shrink it. The actor's own timers would end with its passivation.</summary>
internal static class TombstoneTimer
{
    public static bool IsNeeded(Turn turn) =>
        turn.Decision.Events.Any(e => e is Buried) && TombstoneRules.CanShrink(turn.After);

    public static void Start(ActorSystem system, IActorRef directories, Condense message) =>
        system.Scheduler.ScheduleTellOnce(TombstoneRules.Delay, directories, message, system.IgnoreRef);
}
