using Akka.Actor;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Hosting;

/// <summary>Tracks the in-process node's gateway, which starts late and is replaced at each restart.</summary>
/// <param name="start">Starts the node, unless it has been started.</param>
internal sealed class NodeGateway(Action start)
{
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Running? _running;
    private volatile string? _closeReason;

    /// <summary>A task that completes when the gateway first serves or is closed for good.</summary>
    public Task Opened => _opened.Task;

    public ActorSystem? System => _running?.System;

    public bool IsOpen => _running is not null && _closeReason is null;

    public void Open(ActorSystem system, IActorRef gateway)
    {
        _running = new Running(system, gateway);
        _opened.TrySetResult();
    }

    /// <summary>Makes all further requests fail with the given reason.</summary>
    public void Close(string reason)
    {
        _closeReason ??= reason;
        _opened.TrySetResult();
    }

    public IGatewayTransport Connect() => new Transport(this);

    /// <summary>Starts the node and waits: a hosted service may need Eos before Akka.Hosting starts it.</summary>
    private async ValueTask WaitAsync(CancellationToken cancel)
    {
        start();
        await Opened.WaitAsync(cancel);
        if (_closeReason is { } reason)
            throw new EosException(Errno.NoNetwork, reason);
    }

    private sealed record Running(ActorSystem System, IActorRef Gateway);

    /// <summary>Sends to the current gateway. Not thread-safe. The link resends what a restart loses.</summary>
    private sealed class Transport(NodeGateway node) : IGatewayTransport, ITransportListener
    {
        private ITransportListener _user = null!;
        private Running? _attached;
        private ActorTransport? _inner;

        public void Start(ITransportListener user) => _user = user;

        public void Send(object message)
        {
            if (node._running is { } running && !ReferenceEquals(running, _attached))
                Attach(running);
            _inner?.Send(message);
        }

        public async ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel)
        {
            await node.WaitAsync(cancel);
            return claim;
        }

        public ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) =>
            ValueTask.FromResult(node._closeReason is { } reason ? new LinkProblem(reason, IsFinal: true) : null);

        public ValueTask DisposeAsync() => _inner?.DisposeAsync() ?? ValueTask.CompletedTask;

        public void HandleReply(IReply reply) => _user.HandleReply(reply);

        public void HandleNewGateway() => _user.HandleNewGateway();

        /// <summary>Does nothing: only one incarnation of the node has stopped, and another may follow.</summary>
        public void HandleClosed() { }

        private void Attach(Running running)
        {
            _attached = running;
            try
            {
                _inner = ActorTransport.To(running.System, running.Gateway);
                _inner.Start(this);
            }
            catch (InvalidOperationException)
            {
                _inner = null; // That incarnation of the node is stopping.
            }
        }
    }
}
