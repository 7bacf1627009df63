using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Event;
using Akka.Serialization;

namespace Eos.Tests.Support.Naming;

/// <summary>A reference to a receiver in any simulated process. Messages to it cross the simulated network.</summary>
internal sealed class SimulatedRef(SimulatedProcess process, ActorPath path, Action<object, IActorRef> receive)
    : MinimalActorRef
{
    public override ActorPath Path => path;

    public override IActorRefProvider Provider => throw new NotSupportedException("this is not an actor");

    /// <summary>Creates a receiver in the running process.</summary>
    public static SimulatedRef Of(Action<object> receive) =>
        new(SimulatedProcess.Current, new RootActorPath(new Address("akka", "client")) / "replies", (message, _) =>
            receive(message)
        );

    /// <summary>Replaces Akka.NET's <c>Ask</c>, which uses real time. Returns null after the timeout.</summary>
    public static Task<object?> TryAskAsync(ICanTell recipient, object request, TimeSpan timeout)
    {
        var response = new TaskCompletionSource<object?>();
        recipient.Tell(request, Of(reply => response.TrySetResult(reply)));
        SimulatedProcess.Current.After(timeout, () => response.TrySetResult(null));
        return response.Task;
    }

    protected override void TellInternal(object message, IActorRef? sender)
    {
        var replyTo =
            sender is IInternalActorRef { } local and not (SimulatedRef or Nobody)
            && local.Provider is SimulatedRemoting node
                ? node.Export(local)
                : sender;
        process.World.Send(process, () => receive(message, replyTo!));
    }
}

/// <summary>Lets the actor systems of simulated nodes select each other's actors by address.</summary>
internal sealed class SimulatedRemoting(string systemName, Settings settings, EventStream events) : IActorRefProvider
{
    private readonly LocalActorRefProvider _local = new(systemName, settings, events);
    private readonly SimulatedProcess _process = SimulatedProcess.Current;

    /// <summary>The node, which is set before any of its actors runs.</summary>
    public SimulatedNode Node { get; set; } = null!;

    public Address DefaultAddress => Node?.Address ?? RootPath.Address;

    public IInternalActorRef RootGuardian => _local.RootGuardian;

    public LocalActorRef Guardian => _local.Guardian;

    public LocalActorRef SystemGuardian => _local.SystemGuardian;

    public IActorRef DeadLetters => _local.DeadLetters;

    public IActorRef IgnoreRef => _local.IgnoreRef;

    public ActorPath RootPath => _local.RootPath;

    public Settings Settings => _local.Settings;

    public Deployer Deployer => _local.Deployer;

    public IInternalActorRef TempContainer => _local.TempContainer;

    public Task TerminationTask => _local.TerminationTask;

    public Information SerializationInformation => _local.SerializationInformation;

    /// <summary>Returns the reference by which other processes reach one of this node's actors.</summary>
    public SimulatedRef Export(IActorRef actor) =>
        new(_process, (new RootActorPath(DefaultAddress) / actor.Path.Elements).WithUid(actor.Path.Uid), actor.Tell);

    public IActorRef RootGuardianAt(Address address)
    {
        if (address == DefaultAddress || address == RootPath.Address)
            return RootGuardian;

        var node = NodeAt(address);
        return new SimulatedRef(node._process, new RootActorPath(address), (message, sender) =>
        {
            var selected = (ActorSelectionMessage)message;
            new ActorSelection(node.RootGuardian, selected.Elements).Tell(selected.Message, sender);
        });
    }

    public void Init(ActorSystemImpl system) => _local.Init(system);

    public ActorPath TempPath() => _local.TempPath();

    public FutureActorRef<T> CreateFutureRef<T>(TaskCompletionSource<T> tcs) => new(tcs, TempPath(), this);

    public void RegisterTempActor(IInternalActorRef actorRef, ActorPath path) =>
        _local.RegisterTempActor(actorRef, path);

    public void UnregisterTempActor(ActorPath path) => _local.UnregisterTempActor(path);

    public IInternalActorRef ActorOf(
        ActorSystemImpl system,
        Props props,
        IInternalActorRef supervisor,
        ActorPath path,
        bool systemService,
        Deploy deploy,
        bool lookupDeploy,
        bool async
    ) => _local.ActorOf(system, props, supervisor, path, systemService, deploy, lookupDeploy, async);

    public IActorRef ResolveActorRef(string path) => _local.ResolveActorRef(path);

    public IActorRef ResolveActorRef(ActorPath actorPath)
    {
        var node = NodeAt(actorPath.Address);
        return new SimulatedRef(
            node._process,
            actorPath,
            new ActorSelection(node.RootGuardian, actorPath.Elements).Tell
        );
    }

    public Address GetExternalAddressFor(Address address) => DefaultAddress;

    private SimulatedRemoting NodeAt(Address address) =>
        Node.Cluster.Nodes.SingleOrDefault(other => other.Address == address)?.Remoting ?? this;
}
