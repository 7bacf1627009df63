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
public sealed class GatewayLink : IGatewayLink, IRoutedLink, ITransportListener
{
    /// <summary>The resolution of the retry timer.</summary>
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly IGatewayTransport _transport;
    private readonly PendingRequests _pending;
    private readonly LinkWatchdog _silence;
    private readonly ITimer _timer;
    private bool _isTicking;
    private volatile bool _isDisposed;
    private volatile bool _isClosed;

    internal GatewayLink(IGatewayTransport transport, ClientSettings settings)
    {
        _transport = transport;
        _pending = new PendingRequests(settings, transport.Send, transport.SendAgain, SystemClock.Instance);
        _silence = new LinkWatchdog(_pending.Ping, transport.DiagnoseAsync, HandleProblem, SystemClock.Instance);
        _timer = Ambient.Time.CreateTimer(_ => OnTick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Transfer = settings.Transfer;
        transport.Start(this);
    }

    public TransferSettings Transfer { get; }

    /// <summary>A callback for messages that explain a wait: why no gateway responds, or which rule stalls.</summary>
    public Action<string>? Notices { get; init; }

    /// <summary>A function that puts the application's current token into each claim, or null.</summary>
    internal Func<Claim, CancellationToken, Task<Claim>>? AddToken { get; set; }

    /// <summary>Whether the connection has ended for good.</summary>
    internal bool IsClosed => _isClosed;

    /// <summary>Whether any request is waiting for a response.</summary>
    internal bool HasPendingRequests
    {
        get
        {
            lock (_gate)
                return !_pending.IsEmpty;
        }
    }

    /// <inheritdoc cref="PendingRequests.Resends"/>
    internal long Resends
    {
        get
        {
            lock (_gate)
                return _pending.Resends;
        }
    }

    bool IRoutedLink.IsAnswering
    {
        get
        {
            lock (_gate)
                return _silence.HasRecentReply;
        }
    }

    ValueTask<Stream> IRoutedLink.ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        _transport.ConnectAsync(dataPort, cancel);

    /// <summary>Cancels a tree walk that another link has started, so that this link can start it again.</summary>
    internal void CancelWalk(OpId op) => _transport.Send(new Abandon(op));

    public void Notify(string text) => Notices?.Invoke(text);

    /// <summary>Explains a timeout. A gateway that still answers pings is reachable, so it must be waiting.</summary>
    internal static string DescribeTimeout(IGatewayLink link) =>
        link is IRoutedLink { IsAnswering: false }
            ? "no gateway answered in time: check that the node is running, and that its address and port are correct"
            : "no gateway answered in time: the gateway is busy, or is waiting for another node or for an unresponsive mount that holds the file";

    /// <summary>Creates a link that sends directly to a gateway actor.</summary>
    public static GatewayLink To(IActorRefFactory home, IActorRef gateway, ClientSettings settings) =>
        new(ActorTransport.To(home, gateway), settings);

    /// <summary>Adds the transport's credentials to a claim. After disposal, returns it without waiting.</summary>
    public async ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel)
    {
        var ticket = _isDisposed ? ValueTask.FromResult(claim) : _transport.ProveAsync(claim, cancel);
        var proved = await (ticket.IsCompleted ? ticket : WaitForTicketAsync(ticket));
        return AddToken is null ? proved : await AddToken(proved, cancel);
    }

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        var replies = Channel.CreateUnbounded<IReply>(new UnboundedChannelOptions { SingleReader = true });
        lock (_gate)
        {
            if (_pending.IsEmpty)
                _silence.RecordActivity();
            _pending.Ask(request, replies.Writer);
            UpdateTimer();
        }
        try
        {
            while (await replies.Reader.WaitToReadAsync(cancel) && replies.Reader.TryRead(out var reply))
            {
                yield return reply;
                if (reply is not TreePart part)
                    continue;
                lock (_gate)
                    _pending.AcknowledgePart(part);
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
        ((ITransportListener)this).HandleClosed();
        await _timer.DisposeAsync();
        await _transport.DisposeAsync();
    }

    void ITransportListener.HandleReply(IReply reply)
    {
        lock (_gate)
        {
            _silence.RecordReply();
            _pending.Receive(reply);
        }
    }

    void ITransportListener.HandleNewGateway()
    {
        lock (_gate)
            _pending.ResendAll();
    }

    void ITransportListener.HandleClosed()
    {
        _isClosed = true;
        lock (_gate)
        {
            _pending.Close();
            UpdateTimer();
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
            LinkWatchdog.DiagnoseAfter,
            Timeout.InfiniteTimeSpan
        );
        return await ticket.ConfigureAwait(false);
    }

    private void OnTick()
    {
        lock (_gate)
        {
            _pending.ResendOverdue();
            if (!_pending.IsEmpty)
                _silence.Check();
            UpdateTimer();
        }
    }

    private void HandleProblem(LinkProblem problem)
    {
        if (!problem.IsFinal)
        {
            Notify(RetryNotice.For(problem.Text));
            return;
        }
        lock (_gate)
            _pending.Close(new EosException(Errno.NoNetwork, problem.Text));
    }

    /// <summary>Starts or stops the retry timer, which runs only while requests are pending.</summary>
    private void UpdateTimer()
    {
        if (_isTicking == !_pending.IsEmpty)
            return;
        _isTicking = !_isTicking;
        if (_isTicking)
            _timer.Change(Tick, Tick);
        else
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
