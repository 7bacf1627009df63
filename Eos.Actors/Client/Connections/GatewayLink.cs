using System.ComponentModel;
using System.Net;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Akka.Actor;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>A client's connection to a gateway over any transport. This class is thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GatewayLink : IGatewayLink, ITransportUser
{
    /// <summary>The resolution of the retry timer.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly IGatewayTransport _transport;
    private readonly PendingRequests _pending;
    private readonly SilenceWatch _silence;
    private readonly Timer _timer;
    private bool _isTicking;
    private volatile bool _isDisposed;

    internal GatewayLink(IGatewayTransport transport, ClientSettings settings)
    {
        _transport = transport;
        _pending = new PendingRequests(settings, transport.Send, transport.SendAgain, SystemClock.Instance);
        _silence = new SilenceWatch(_pending.AskForLife, transport.DiagnoseAsync, HandleProblem, SystemClock.Instance);
        _timer = new Timer(_ => Repeat());
        Transfer = settings.Transfer;
        transport.Start(this);
    }

    public TransferSettings Transfer { get; }

    /// <summary>A callback for messages that explain a wait: why no gateway responds, or which rule stalls.</summary>
    public Action<string>? Notices { get; init; }

    /// <summary>Whether any request is waiting for a response.</summary>
    internal bool IsAsking
    {
        get
        {
            lock (_gate)
                return !_pending.IsEmpty;
        }
    }

    /// <inheritdoc cref="IGatewayTransport.ConnectAsync"/>
    internal ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        _transport.ConnectAsync(dataPort, cancel);

    public void Notify(string text) => Notices?.Invoke(text);

    /// <summary>Creates a link that sends directly to a gateway actor.</summary>
    public static GatewayLink To(IActorRefFactory home, IActorRef gateway, ClientSettings settings) =>
        new(ActorTransport.To(home, gateway), settings);

    /// <summary>Adds the transport's credentials to a claim. After disposal, returns it without waiting.</summary>
    public ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel)
    {
        var ticket = _isDisposed ? ValueTask.FromResult(claim) : _transport.ProveAsync(claim, cancel);
        return ticket.IsCompleted ? ticket : WaitForTicketAsync(ticket);
    }

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        var replies = Channel.CreateUnbounded<IReply>(new UnboundedChannelOptions { SingleReader = true });
        lock (_gate)
        {
            if (_pending.IsEmpty)
                _silence.HandleSign();
            _pending.Ask(request, replies.Writer);
            KeepTicking();
        }
        try
        {
            while (await replies.Reader.WaitToReadAsync(cancel) && replies.Reader.TryRead(out var reply))
            {
                yield return reply;
                if (reply is not TreePart part)
                    continue;
                lock (_gate)
                    _pending.Consumed(part);
            }
        }
        finally
        {
            lock (_gate)
                _pending.Forget(request.Head.Op);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        ((ITransportUser)this).HandleClosed();
        await _timer.DisposeAsync();
        await _transport.DisposeAsync();
    }

    void ITransportUser.HandleReply(IReply reply)
    {
        lock (_gate)
        {
            _silence.HandleSign();
            _pending.Receive(reply);
        }
    }

    void ITransportUser.HandleNewGateway()
    {
        lock (_gate)
            _pending.RepeatAll();
    }

    void ITransportUser.HandleClosed()
    {
        lock (_gate)
        {
            _pending.Close();
            KeepTicking();
        }
    }

    private async ValueTask<Claim> WaitForTicketAsync(ValueTask<Claim> ticket)
    {
        using var timer = new Timer(
            _ =>
            {
                lock (_gate)
                    _silence.Diagnose();
            },
            null,
            SilenceWatch.DiagnoseAfter,
            Timeout.InfiniteTimeSpan
        );
        return await ticket.ConfigureAwait(false);
    }

    private void Repeat()
    {
        lock (_gate)
        {
            _pending.RepeatOverdue();
            if (!_pending.IsEmpty)
                _silence.Check();
            KeepTicking();
        }
    }

    private void HandleProblem(LinkProblem problem)
    {
        if (!problem.IsFinal)
        {
            Notify($"{problem.Text}. Still trying.");
            return;
        }
        lock (_gate)
            _pending.Close(new EosException(Errno.NoNetwork, problem.Text));
    }

    /// <summary>Starts or stops the retry timer, which runs only while requests are pending.</summary>
    private void KeepTicking()
    {
        if (_isTicking == !_pending.IsEmpty)
            return;
        _isTicking = !_isTicking;
        if (_isTicking)
            _timer.Change(Tick, Tick);
        else
            _timer.Change(Timeout.Infinite, Timeout.Infinite);
    }
}
