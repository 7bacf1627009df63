using System.ComponentModel;
using Akka.Actor;

namespace Eos.Master;

/// <summary>
/// Supervises the master's services for one lease token. It runs while the node is master, and its termination means
/// that all services have stopped.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MasterServices : UntypedActor
{
    private readonly IReadOnlyList<MasterProtocol.Service> _services;
    private readonly ulong _token;

    public MasterServices(IReadOnlyList<MasterProtocol.Service> services, ulong token)
    {
        _services = services;
        _token = token;
    }

    public static Props Props(IReadOnlyList<MasterProtocol.Service> services, ulong token) =>
        Akka.Actor.Props.Create(() => new MasterServices(services, token));

    protected override void PreStart()
    {
        foreach (var service in _services)
            Context.ActorOf(service.Props(_token), service.Name);
    }

    protected override void OnReceive(object message) => Unhandled(message);
}
