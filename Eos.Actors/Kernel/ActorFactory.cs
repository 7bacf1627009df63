using Akka.Actor;

namespace Eos.Kernel;

/// <summary>Creates an actor from a delegate, which is cheaper than an expression and can set properties.</summary>
internal sealed class ActorFactory(Type type, Func<ActorBase> create) : IIndirectActorProducer
{
    public Type ActorType => type;

    public static Props Props<T>(Func<T> create)
        where T : ActorBase => Akka.Actor.Props.CreateBy(new ActorFactory(typeof(T), create));

    public ActorBase Produce() => create();

    public void Release(ActorBase actor) { }
}
