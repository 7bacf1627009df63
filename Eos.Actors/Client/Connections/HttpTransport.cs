using System.Net;
using System.Net.WebSockets;
using System.Threading.Channels;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Reaches nodes through their HTTP ports, with the frames of the Unix socket in a WebSocket. Uses the first node that
/// answers, and the next one when that dies or falls silent.
/// </summary>
/// <param name="silence">A node from which nothing came for so long counts as dead.</param>
/// <param name="notices">Gets a line when no node answers, once for each reason.</param>
internal sealed class HttpTransport(
    IReadOnlyList<Uri> nodes,
    HttpDialer dialer,
    TimeSpan silence,
    Action<string>? notices
) : IGatewayTransport
{
    /// <summary>A living node is asked for a ticket so often within the time of silence.</summary>
    private const int QuestionsBeforeSilence = 4;

    /// <summary>More messages than this that wait for a slow node are lost, and sent again.</summary>
    private const int MaxWaiting = 4096;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _closing = new();
    private volatile TaskCompletionSource<Pass> _pass = NewPass();
    private volatile ChannelWriter<byte[]>? _outbox;

    /// <summary>The reverse proxy through which the node was reached; null: there is none.</summary>
    private volatile Uri? _proxy;

    /// <summary>Whether it keeps trying after all nodes have refused the caller.</summary>
    public bool OutlivesRefusals { get; init; }

    public void Start(ITransportUser user) => _ = Task.Run(() => RunAsync(user));

    public void Send(object message) => _outbox?.TryWrite(SocketFrames.Encode(message));

    public async ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel)
    {
        var pass = await _pass.Task.WaitAsync(cancel).ConfigureAwait(false);
        return claim with { Ticket = pass.Ticket, Door = pass.Protocol };
    }

    public ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        _proxy is { } proxy ? dialer.TunnelAsync(proxy, dataPort, cancel) : PinnedTls.DialAsync(dataPort, cancel);

    public async ValueTask DisposeAsync() => await _closing.CancelAsync().ConfigureAwait(false);

    private async Task RunAsync(ITransportUser user)
    {
        using var timer = new PeriodicTimer(Pause);
        await using var closing = _closing.Token.Register(timer.Dispose);
        using var dialing = dialer;
        var told = "";
        do
        {
            var problems = new List<Exception>();
            foreach (var node in nodes)
                if (await TryAsync(node, user).ConfigureAwait(false) is { } problem)
                    problems.Add(problem);
            if (problems.Count < nodes.Count || _closing.IsCancellationRequested)
                continue;

            var text = string.Join("; ", problems.Select(problem => problem.Message));
            if (problems.TrueForAll(problem => problem is EosException))
            {
                _pass.TrySetException(new EosException(((EosException)problems[0]).Why, text));
                if (!OutlivesRefusals)
                {
                    user.HandleClosed();
                    return;
                }
            }
            else if (_pass.Task.IsFaulted)
                _pass = NewPass();
            if (text != told)
                notices?.Invoke($"no gateway answers yet: {text}. Trying on.");
            told = text;
        } while (await timer.WaitForNextTickAsync().ConfigureAwait(false));
    }

    /// <summary>One connection, from its beginning to its end. Null: the node has answered; else why not.</summary>
    private async Task<Exception?> TryAsync(Uri node, ITransportUser user)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
        limit.CancelAfter(silence);
        Exception problem = new IOException($"{node.Authority} has closed the connection");
        try
        {
            var (socket, protocol, isProxied) = await dialer.DialAsync(node, limit.Token).ConfigureAwait(false);
            _proxy = isProxied ? node : null;
            using (socket)
                await ConverseAsync(socket, node, protocol, user, limit).ConfigureAwait(false);
        }
        catch (EosException refusal)
        {
            problem = refusal;
        }
        catch (OperationCanceledException)
        {
            problem = new IOException($"{node.Authority} does not answer");
        }
        catch (Exception e) when (e is WebSocketException or IOException or InvalidDataException)
        {
            problem = new IOException($"{node.Authority}: {e.GetBaseException().Message}");
        }

        if (!_pass.Task.IsCompletedSuccessfully)
            return problem;
        _pass = NewPass();
        return null;
    }

    private async Task ConverseAsync(
        WebSocket socket,
        Uri node,
        string protocol,
        ITransportUser user,
        CancellationTokenSource limit
    )
    {
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        var outbox = Channel.CreateBounded<byte[]>(MaxWaiting);
        var every = silence / QuestionsBeforeSilence;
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
                    Keep(new Pass(ticket, protocol));
                else if (message is IReply reply)
                    user.HandleReply(_proxy is null ? SeenFrom(node, reply) : reply);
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

    /// <summary>A data port that is known by the loopback address is on the machine of the node.</summary>
    private static IReply SeenFrom(Uri node, IReply reply) =>
        reply is Redirect redirect && IPAddress.TryParse(redirect.Host, out var host) && IPAddress.IsLoopback(host)
            ? redirect with
            {
                Host = node.IdnHost,
            }
            : reply;

    private void Keep(Pass pass)
    {
        if (_pass.TrySetResult(pass))
            return;
        var next = NewPass();
        next.SetResult(pass);
        _pass = next;
    }

    private static TaskCompletionSource<Pass> NewPass() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>What a node wants to see in each request.</summary>
    private sealed record Pass(string Ticket, string Protocol);
}
