using System.Net.Sockets;
using Eos.Api;
using Eos.Gateway;

namespace Eos.Client;

/// <summary>
/// Reaches nodes of this machine through their Unix sockets. The kernel tells a node which user is at the other end, so
/// no key is needed and nothing can be claimed. Uses the first socket that answers, and the next one when that node
/// dies or falls silent.
/// <para>
/// A thread that blocks, not async methods: compiling those at start would take a third of the time of a short command.
/// </para>
/// </summary>
/// <param name="paths">Sockets of nodes of one instance; at least one.</param>
/// <param name="silence">A node from which nothing came for so long counts as dead.</param>
/// <param name="noneAnswers">Called once, when no socket answers any more; null: they are tried for ever.</param>
internal sealed class SocketTransport(IReadOnlyList<string> paths, TimeSpan silence, Action? noneAnswers)
    : IGatewayTransport
{
    /// <summary>A living node is asked for a ticket so often within the time of silence.</summary>
    private const int QuestionsBeforeSilence = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Lock _sending = new();
    private readonly ManualResetEventSlim _closing = new();
    private volatile TaskCompletionSource<string> _ticket = NewTicket();
    private volatile string _problem = "";
    private Socket? _connected;

    public void Start(ITransportUser user) =>
        new Thread(() => Run(user)) { IsBackground = true, Name = "eos-socket" }.Start();

    public void Send(object message) => SendFrame(SocketFrames.Encode(message));

    public async ValueTask<GatewayProtocol.Claim> ProveAsync(GatewayProtocol.Claim claim, CancellationToken cancel) =>
        claim with
        {
            Ticket = await _ticket.Task.WaitAsync(cancel),
        };

    public ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) =>
        ValueTask.FromResult(
            _ticket.Task.IsCompleted ? null : new LinkProblem($"no node of this machine answers yet: {_problem}")
        );

    /// <summary>The thread ends by itself, soon: nothing waits for it.</summary>
    public ValueTask DisposeAsync()
    {
        _closing.Set();
        lock (_sending)
            Disconnect(); // the kernel still delivers what was sent before
        return ValueTask.CompletedTask;
    }

    private void Run(ITransportUser user)
    {
        var refusals = 0;
        for (var next = 0; !_closing.IsSet; next = (next + 1) % paths.Count)
        {
            refusals = Converse(paths[next], user) ? 0 : refusals + 1;
            if (_ticket.Task.IsCompleted)
                _ticket = NewTicket();
            if (refusals < paths.Count || _closing.IsSet)
                continue;
            if (noneAnswers is not null)
            {
                noneAnswers();
                return;
            }
            _closing.Wait(Pause);
        }
    }

    /// <summary>One connection, from its beginning to its end. False: no node answered.</summary>
    private bool Converse(string path, ITransportUser user)
    {
        var answered = false;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.SendTimeout = (int)silence.TotalMilliseconds;
            socket.ReceiveTimeout = (int)silence.TotalMilliseconds / QuestionsBeforeSilence;
            socket.Connect(new UnixDomainSocketEndPoint(path));
            while (Receive(socket) is { } message && !_closing.IsSet)
            {
                if (message is GatewayProtocol.IReply reply)
                    user.HandleReply(reply);
                if (message is not string ticket)
                    continue;
                KeepTicket(ticket);
                if (answered)
                    continue;
                answered = true;
                lock (_sending)
                    _connected = socket;
                user.HandleNewGateway();
            }
        }
        catch (Exception e) when (e is SocketException or InvalidDataException or ArgumentException)
        {
            _problem = $"{path}: {(File.Exists(path) ? e.Message : "there is no such socket")}";
        }
        lock (_sending)
            _connected = null;
        return answered;
    }

    /// <summary>The next message, or the text of a ticket; null: the node has closed.</summary>
    private object? Receive(Socket socket)
    {
        Span<byte> header = stackalloc byte[SocketFrames.HeaderSize];
        if (!Fill(socket, header))
            return null;
        var (length, manifest) = SocketFrames.ReadHeader(header);
        var rest = new byte[length];
        return Fill(socket, rest) ? SocketFrames.ReadRest(rest, manifest) : null;
    }

    /// <summary>False: the node has closed.</summary>
    /// <exception cref="SocketException">It is silent, or gone.</exception>
    private bool Fill(Socket socket, Span<byte> bytes)
    {
        var questions = 0;
        while (bytes.Length > 0)
        {
            var read = socket.Receive(bytes, SocketFlags.None, out var problem);
            if (problem is SocketError.TimedOut or SocketError.WouldBlock && questions++ < QuestionsBeforeSilence)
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

    /// <summary>What can't be sent now is lost, and sent again by who waits for its answer.</summary>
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
                Disconnect(); // half a frame may have gone out
            }
        }
    }

    /// <summary>Ends the connection, which the thread then notices.</summary>
    private void Disconnect()
    {
        try
        {
            _connected?.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            // the other end was quicker
        }
        _connected = null;
    }

    private void KeepTicket(string ticket)
    {
        if (_ticket.TrySetResult(ticket))
            return;
        var next = NewTicket();
        next.SetResult(ticket);
        _ticket = next;
    }

    private static TaskCompletionSource<string> NewTicket() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
