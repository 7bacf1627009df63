using System.Net.Sockets;
using Eos.Api;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Connects to local nodes through their Unix sockets. The kernel reports the peer's user to the node, so no key is
/// needed and the identity cannot be forged. Uses the first socket that responds, and fails over to the next if that
/// node dies or stops responding.
/// </summary>
/// <remarks>
/// Uses a blocking thread, because JIT-compiling async methods would take a third of a short command's time.
/// </remarks>
/// <param name="paths">The sockets of one or more nodes of the same instance.</param>
/// <param name="silence">The time without any data from a node after which it is considered dead.</param>
/// <param name="onUnreachable">Called once when no socket responds, or null to retry indefinitely.</param>
internal sealed class SocketTransport(IReadOnlyList<string> paths, TimeSpan silence, Action? onUnreachable)
    : IGatewayTransport
{
    /// <summary>The number of pings (ticket requests) that are sent within one silence timeout.</summary>
    private const int PingsPerTimeout = 4;

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(200);

    private readonly Lock _sending = new();
    private readonly ManualResetEventSlim _closing = new();
    private volatile TaskCompletionSource<string> _ticket = NewTicket();
    private volatile string _problem = $"{paths[0]}: connecting";
    private Socket? _connected;

    /// <summary>Whether the sockets may belong to different instances, so that the first to respond is kept.</summary>
    public bool KeepsFirst { get; init; }

    public void Start(ITransportListener user) =>
        new Thread(() => Run(user)) { IsBackground = true, Name = "eos-socket" }.Start();

    public void Send(object message) => SendFrame(SocketFrames.Encode(message));

    public async ValueTask<GatewayProtocol.Claim> ProveAsync(GatewayProtocol.Claim claim, CancellationToken cancel) =>
        claim with
        {
            Ticket = await _ticket.Task.WaitAsync(cancel),
        };

    public ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) =>
        ValueTask.FromResult(
            _ticket.Task.IsCompleted ? null : new LinkProblem($"no local node has responded yet: {_problem}")
        );

    /// <summary>Closes the connection without waiting for the thread, which exits shortly afterwards.</summary>
    public ValueTask DisposeAsync()
    {
        _closing.Set();
        lock (_sending)
            Disconnect(); // The kernel still delivers data that was already sent.
        return ValueTask.CompletedTask;
    }

    private void Run(ITransportListener user)
    {
        var refusals = 0;
        for (var next = 0; !_closing.IsSet; next = (next + 1) % paths.Count)
        {
            refusals = RunConnection(paths[next], user) ? 0 : refusals + 1;
            if (refusals == 0 && KeepsFirst)
                paths = [paths[next]];
            if (_ticket.Task.IsCompleted)
                _ticket = NewTicket();
            if (refusals < paths.Count || _closing.IsSet)
                continue;
            if (onUnreachable is not null)
            {
                onUnreachable();
                return;
            }
            _closing.Wait(ReconnectDelay);
        }
    }

    /// <summary>Runs one connection until it ends. Returns false if the node never responded.</summary>
    private bool RunConnection(string path, ITransportListener user)
    {
        var answered = false;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.SendTimeout = (int)silence.TotalMilliseconds;
            socket.ReceiveTimeout = (int)silence.TotalMilliseconds / PingsPerTimeout;
            socket.Connect(new UnixDomainSocketEndPoint(path));
            _problem = $"{path}: the node is starting or busy";
            while (Receive(socket) is { } message && !_closing.IsSet)
            {
                if (message is GatewayProtocol.IReply reply)
                    user.HandleReply(reply);
                if (message is not string ticket)
                    continue;
                SetTicket(ticket);
                if (answered)
                    continue;
                answered = true;
                lock (_sending)
                    _connected = socket;
                user.HandleNewGateway();
            }
        }
        catch (Exception e)
        {
            _problem = $"{path}: {(File.Exists(path) ? ErrorText.Of(e) : "there is no such socket")}";
        }
        lock (_sending)
            _connected = null;
        return answered;
    }

    /// <summary>Receives the next message or ticket. Returns null if the node has closed the connection.</summary>
    private object? Receive(Socket socket)
    {
        Span<byte> header = stackalloc byte[SocketFrames.HeaderSize];
        if (!Fill(socket, header))
            return null;
        var (length, manifest) = SocketFrames.ReadHeader(header);
        var rest = new byte[length];
        return Fill(socket, rest) ? SocketFrames.ReadRest(rest, manifest) : null;
    }

    /// <summary>Fills the buffer from the socket. Returns false if the node has closed the connection.</summary>
    /// <exception cref="SocketException">The node timed out or the connection failed.</exception>
    private bool Fill(Socket socket, Span<byte> bytes)
    {
        var questions = 0;
        while (bytes.Length > 0)
        {
            var read = socket.Receive(bytes, SocketFlags.None, out var problem);
            if (problem is SocketError.TimedOut or SocketError.WouldBlock && questions++ < PingsPerTimeout)
            {
                SendFrame(SocketFrames.OfTicket(""));
                continue;
            }
            if (problem != SocketError.Success)
                throw new SocketException((int)problem);
            if (read == 0)
                return false;
            bytes = bytes[read..];
            questions = 0;
        }
        return true;
    }

    /// <summary>Sends a frame, or drops it if that fails. The link retries unanswered requests.</summary>
    private void SendFrame(byte[] frame)
    {
        lock (_sending)
        {
            if (_connected is not { } socket)
                return;
            try
            {
                for (var sent = 0; sent < frame.Length; )
                    sent += socket.Send(frame.AsSpan(sent));
            }
            catch (SocketException)
            {
                Disconnect(); // A partial frame may have been sent.
            }
        }
    }

    /// <summary>Shuts down the connection, which the receiving thread then detects.</summary>
    private void Disconnect()
    {
        try
        {
            _connected?.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // The peer has already closed the connection.
        }
        _connected = null;
    }

    private void SetTicket(string ticket)
    {
        if (_ticket.TrySetResult(ticket))
            return;
        var next = NewTicket();
        next.SetResult(ticket);
        _ticket = next;
    }

    private static TaskCompletionSource<string> NewTicket() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
