using System.Net;
using System.Net.WebSockets;
using System.Threading.Channels;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Connects to nodes through their HTTP ports and exchanges the Unix socket frames over a WebSocket. Chooses a node
/// by <see cref="NodeOrder"/>, and fails over to another if that node dies or stops responding.
/// </summary>
/// <param name="silence">The time without any data from a node after which it is considered dead.</param>
/// <param name="notices">Receives a message when no node responds, once for each reason.</param>
internal sealed class HttpTransport(
    IReadOnlyList<Uri> nodes,
    HttpDialer dialer,
    TimeSpan silence,
    Action<string>? notices
) : IGatewayTransport
{
    /// <summary>The number of pings (ticket requests) that are sent within one silence timeout.</summary>
    private const int PingsPerTimeout = 4;

    /// <summary>The max number of messages queued for a slow node. Further ones are dropped and retried.</summary>
    private const int MaxQueuedMessages = 4096;

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _closing = new();
    private volatile TaskCompletionSource<SessionCredentials> _credentials = NewCredentialsSource();
    private volatile ChannelWriter<byte[]>? _outbox;
    private Uri? _lastNode;

    /// <summary>The reverse proxy through which the node was reached, or null if there is none.</summary>
    private volatile Uri? _proxy;

    /// <summary>Whether the transport keeps retrying after all nodes have rejected the caller.</summary>
    public bool RetriesAfterRejection { get; init; }

    /// <summary>
    /// Whether one node's denial is final while the others are unreachable. An expired credential is then renewed
    /// without waiting for those.
    /// </summary>
    public bool EndsAtDenial { get; init; }

    public void Start(ITransportListener user) => _ = Task.Run(() => RunAsync(user));

    public void Send(object message) => _outbox?.TryWrite(SocketFrames.Encode(message));

    public async ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel)
    {
        var pass = await _credentials.Task.WaitAsync(cancel).ConfigureAwait(false);
        return claim with { Ticket = pass.Ticket, Door = pass.Protocol };
    }

    public ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        _proxy is { } proxy ? dialer.TunnelAsync(proxy, dataPort, cancel) : PinnedTls.DialAsync(dataPort, cancel);

    public async ValueTask DisposeAsync() => await _closing.CancelAsync().ConfigureAwait(false);

    /// <summary>Fails the waiting requests however the loop ends, because nothing would answer them later.</summary>
    private async Task RunAsync(ITransportListener user)
    {
        try
        {
            await ReconnectAsync(user).ConfigureAwait(false);
        }
        finally
        {
            _credentials.TrySetException(new EosException(Errno.NoNetwork, "the connection to Eos is closed"));
            user.HandleClosed();
        }
    }

    private async Task ReconnectAsync(ITransportListener user)
    {
        using var timer = new PeriodicTimer(ReconnectDelay);
        await using var closing = _closing.Token.Register(timer.Dispose);
        using var dialing = dialer;
        var told = "";
        do
        {
            var problems = await TryNodesAsync(user).ConfigureAwait(false);
            if (problems.Count == 0 || _closing.IsCancellationRequested)
                continue;

            var text = string.Join("; ", problems.Select(problem => problem.Message));
            var isDenied = EndsAtDenial && problems.Exists(one => one is EosException { Why: Errno.AccessDenied });
            if (isDenied || problems.TrueForAll(problem => problem is EosException))
            {
                var why = isDenied ? Errno.AccessDenied : ((EosException)problems[0]).Why;
                var error = new EosException(why, text) { RejectsCredentials = why == Errno.AccessDenied };
                _credentials.TrySetException(error);
                if (!RetriesAfterRejection)
                    return;
            }
            else if (_credentials.Task.IsFaulted)
                _credentials = NewCredentialsSource();
            if (text != told)
                notices?.Invoke(RetryNotice.For($"no gateway has responded yet: {text}"));
            told = text;
        } while (await timer.WaitForNextTickAsync().ConfigureAwait(false));
    }

    /// <summary>Runs one connection. If no node responds, returns their errors in the configured order.</summary>
    private async Task<List<Exception>> TryNodesAsync(ITransportListener user)
    {
        Dictionary<Uri, Exception> problems = [];
        var order = await NodeOrder.ChooseAsync(nodes, _lastNode, Environment.MachineName).ConfigureAwait(false);
        foreach (var node in order)
        {
            if (await RunConnectionAsync(node, user).ConfigureAwait(false) is not { } problem)
            {
                _lastNode = node;
                return [];
            }
            problems[node] = problem;
        }
        return [.. nodes.Select(node => problems[node])];
    }

    /// <summary>Runs one connection until it ends. Returns null if the node responded, or else the error.</summary>
    private async Task<Exception?> RunConnectionAsync(Uri node, ITransportListener user)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
        limit.CancelAfter(silence);
        Exception problem = new IOException($"{node.Authority} has closed the connection");
        try
        {
            var (socket, protocol, isProxied) = await dialer.DialAsync(node, limit.Token).ConfigureAwait(false);
            _proxy = isProxied ? node : null;
            using (socket)
                await ExchangeFramesAsync(socket, node, protocol, user, limit).ConfigureAwait(false);
        }
        catch (EosException refusal)
        {
            problem = refusal;
        }
        catch (OperationCanceledException)
        {
            problem = new IOException($"{node.Authority} does not respond");
        }
        catch (Exception e)
        {
            // Any type ends only this connection. A WebSocket that the timeout has aborted throws unusual ones.
            problem = new IOException($"{node.Authority}: {ErrorText.Of(e)}");
        }

        if (!_credentials.Task.IsCompletedSuccessfully)
            return problem;
        _credentials = NewCredentialsSource();
        return null;
    }

    private async Task ExchangeFramesAsync(
        WebSocket socket,
        Uri node,
        string protocol,
        ITransportListener user,
        CancellationTokenSource limit
    )
    {
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        var outbox = Channel.CreateBounded<byte[]>(MaxQueuedMessages);
        var every = silence / PingsPerTimeout;
        await using var asking = new Timer(_ => outbox.Writer.TryWrite(SocketFrames.OfTicket("")), null, every, every);
        var writing = WriteAsync(outbox.Reader, stream, limit.Token);
        _outbox = outbox.Writer;
        try
        {
            user.HandleNewGateway();
            while (await SocketFrames.ReadAsync(stream, limit.Token).ConfigureAwait(false) is { } message)
            {
                limit.CancelAfter(silence);
                if (message is string ticket)
                    SetCredentials(new SessionCredentials(ticket, protocol));
                else if (message is IReply reply)
                    user.HandleReply(_proxy is null ? RewriteLoopback(node, reply) : reply);
            }
        }
        finally
        {
            _outbox = null;
            await limit.CancelAsync().ConfigureAwait(false);
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task WriteAsync(ChannelReader<byte[]> frames, Stream stream, CancellationToken cancel)
    {
        await foreach (var frame in frames.ReadAllAsync(cancel).ConfigureAwait(false))
            await stream.WriteAsync(frame, cancel).ConfigureAwait(false);
    }

    /// <summary>Replaces a loopback address in a redirect with the host of the node that sent it.</summary>
    private static IReply RewriteLoopback(Uri node, IReply reply) =>
        reply is Redirect redirect && IPAddress.TryParse(redirect.Host, out var host) && IPAddress.IsLoopback(host)
            ? redirect with
            {
                Host = node.IdnHost,
            }
            : reply;

    private void SetCredentials(SessionCredentials pass)
    {
        if (_credentials.TrySetResult(pass))
            return;
        var next = NewCredentialsSource();
        next.SetResult(pass);
        _credentials = next;
    }

    private static TaskCompletionSource<SessionCredentials> NewCredentialsSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The credentials that a node requires in each request.</summary>
    private sealed record SessionCredentials(string Ticket, string Protocol);
}
