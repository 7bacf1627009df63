using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.XRootD;

/// <summary>
/// Serves one XRootD connection: the handshake, the login, and then concurrent requests. A protocol violation closes
/// only this connection.
/// </summary>
internal sealed class RootConnection(RootPort port, Socket socket, ConnectionBudget.Lease lease)
{
    /// <summary>Protocol version 5.1.1, the first in which clients transfer pages with checksums.</summary>
    public const int Version = 0x511;

    private const int MaxConcurrent = 16;
    private const int HandshakeLength = 20;
    private const int DataServerFlags = 0x00200001; // Data server; supports pgread and pgwrite.
    private const int ManagerFlags = 0x00200102; // Meta manager (see PinnedReads), with pgread and pgwrite.
    private const int HasTls = unchecked((int)0x80000000);
    private const int TlsFollows = 0x40000000;

    private readonly SemaphoreSlim _requestSlots = new(MaxConcurrent);
    private readonly NetworkStream _plain = new(socket);
    private readonly IPEndPoint _client = (IPEndPoint)socket.RemoteEndPoint!;
    private readonly CancellationTokenSource _closed = new();
    private SslStream? _secure;
    private RootSession? _session;
    private ClientLogin? _login;
    private IRootRequests? _requests;
    private BoundConnection? _bound;
    private Timer? _certificateWatch;

    private RequestRunner Runner => field ??= new RequestRunner(port, request => _requests?.Blocks(request) != false);

    private bool IsExempt => port.Network.IsExempt(_client.Address, ((IPEndPoint)socket.LocalEndPoint!).Address);

    private bool NeedsTls => port.RequiresTls || !(IsExempt || port.Network.AllowsPlain);

    /// <summary>Closes the connection and cancels its requests.</summary>
    public void Abort() => _ = _closed.CancelAsync();

    /// <param name="stopping">Stops the reading of requests. Running requests still complete.</param>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token, stopping);
        using var reader = new FrameReader(_plain, port.Timeout, end.Token);
        await using var idle = new Timer(_ => AbortUnlessInUse());
        var writer = new ResponseWriter(_plain, _closed.Token);
        if (lease.Rejection is not null)
            _closed.CancelAfter(ConnectionBudget.RejectionLinger);
        try
        {
            if (!IsExempt)
                await port.Network.Ready.WaitAsync(end.Token);
            await using var plain = port.Network.PlainChanged.Register(AbortIfPlain);
            await HandshakeAsync(reader, writer);
            Func<Request, Task> take = request => DispatchAsync(request, reader, writer, end);
            while (_bound is null && await ReadRequestAsync(reader, idle) is { } request)
            {
                var isShort = IsShort(request);
                if (isShort)
                    await WorkQueue.Shared.LendThread();
                await (isShort ? new OneThreadContext().Begin(take, request) : take(request));
            }
            if (_bound is not null)
                await _bound.RunAsync();
        }
        catch (Exception e)
            when (e is InvalidDataException or IOException or OperationCanceledException or AuthenticationException)
        {
            port.Log.LogDebug("root:// connection from {Client} closed: {Text}", _client, e.Message);
        }
        finally
        {
            if (!stopping.IsCancellationRequested)
                Abort();
            await CloseAsync(end);
        }
    }

    /// <summary>Checks whether a request is quick. The namespace port transfers only small files.</summary>
    private bool IsShort(Request request) => _requests is not null && (port.IsManager || !_requests.Blocks(request));

    /// <param name="idle">The timer that runs while the connection waits for a request.</param>
    private async ValueTask<Request?> ReadRequestAsync(FrameReader reader, Timer idle)
    {
        idle.Change(port.Settings.IdleTimeout, port.Settings.IdleTimeout);
        var request = await reader.ReadAsync();
        idle.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        return request;
    }

    private void AbortIfPlain()
    {
        if (_secure is null && NeedsTls)
            Abort();
    }

    /// <summary>Aborts an idle connection unless its client has open files.</summary>
    private void AbortUnlessInUse()
    {
        if (_requests?.HasOpenFiles != true)
            Abort();
    }

    private async Task HandshakeAsync(FrameReader reader, ResponseWriter writer)
    {
        var hands = new byte[HandshakeLength];
        await reader.ReadBytesAsync(hands);
        if (!hands.AsSpan().SequenceEqual(Handshake))
            throw new InvalidDataException("invalid XRootD handshake");
        await writer.SendAsync(0, VersionResponse(port.IsManager ? 0 : 1));
    }

    /// <summary>The initial handshake of every client: the integers 0, 0, 0, 4 and 2012.</summary>
    internal static ReadOnlySpan<byte> Handshake => [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 7, 0xdc];

    private async Task DispatchAsync(
        Request request,
        FrameReader reader,
        ResponseWriter writer,
        CancellationTokenSource end
    )
    {
        if (request.Code == RequestCode.Protocol)
        {
            await NegotiateAsync(request, reader, writer, end.Token);
            return;
        }
        if (IsConnectionRequest(request.Code))
        {
            if (await HandleConnectionRequestAsync(request, reader, writer, end) is { } reply)
                await writer.SendAsync(request.StreamId, reply);
            return;
        }
        if (_requests is not { } requests)
        {
            // File data may follow the request, so the connection must be closed.
            await writer.SendAsync(request.StreamId, Reply.Error(RootError.InvalidRequest, "not logged in"));
            throw new InvalidDataException($"received {request.Code} before login");
        }
        await _requestSlots.WaitAsync(end.Token);
        if (FrameReader.HasStreamedPayload(request.Code) || request.Code == RequestCode.WriteVector)
        {
            var taken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var bound = _session!.FindSourceOf(request);
            Task<Task<Reply>> Read(FrameReader from) => requests.ReceiveAsync(request, from, end.Token);
            Task<Task<Reply>> Receive() => bound is null ? Read(reader) : bound.ReadAsync(Read, end.Token);
            _ = RespondAndReleaseAsync(request, bound?.Writer ?? writer, () => ReceiveAsync(request, Receive, taken));
            await taken.Task;
            return;
        }
        _ = RespondAndReleaseAsync(request, writer, () => requests.HandleAsync(request, _closed.Token));
    }

    /// <param name="taken">Completes when the next request can be read.</param>
    private static async Task<Reply?> ReceiveAsync(
        Request request,
        Func<Task<Task<Reply>>> receive,
        TaskCompletionSource taken
    )
    {
        Task<Reply> answer;
        try
        {
            answer = await receive();
        }
        catch (Exception e)
        {
            // The start of the next request is now unknown, so the connection must be closed.
            taken.SetException(
                new InvalidDataException($"failed to receive the data of {request.Code}: {e.Message}", e)
            );
            throw;
        }
        taken.SetResult();
        return await answer;
    }

    /// <summary>Replies with the capabilities of this port, and switches <c>roots://</c> clients to TLS.</summary>
    private async Task NegotiateAsync(
        Request request,
        FrameReader reader,
        ResponseWriter writer,
        CancellationToken cancel
    )
    {
        const int ableTls = 2,
            wantsTls = 4;
        var asked = NeedsTls ? ableTls | wantsTls : wantsTls;
        var flags = port.IsManager ? ManagerFlags : DataServerFlags;
        if (port.Tls is not { } tls)
        {
            await writer.SendAsync(request.StreamId, VersionResponse(flags));
            return;
        }
        if ((request.Byte(8) & asked) == 0 || _secure is not null || _session is not null)
        {
            await writer.SendAsync(request.StreamId, VersionResponse(flags | HasTls));
            return;
        }
        await writer.SendAsync(request.StreamId, VersionResponse(flags | HasTls | TlsFollows));
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(port.Timeout);
        _secure = new BatchingTlsStream(_plain);
        reader.SwitchToTls(_secure);
        writer.SwitchStream(_secure);
        await _secure.AuthenticateAsServerAsync(
            (_, hello, _, _) => new(tls(hello.ServerName ?? "")),
            null,
            timeout.Token
        );
    }

    private async Task RespondAndReleaseAsync(Request request, ResponseWriter writer, Func<Task<Reply?>> work)
    {
        try
        {
            await Runner.AnswerAsync(request, writer, work);
        }
        catch (Exception e)
            when (e is OperationCanceledException or IOException or InvalidDataException or ObjectDisposedException)
        {
            port.Log.LogDebug("response to {Code} was not sent: {Text}", request.Code, e.Message);
        }
        finally
        {
            _requestSlots.Release();
        }
    }

    private static bool IsConnectionRequest(RequestCode code) =>
        code
            is RequestCode.Login
                or RequestCode.Auth
                or RequestCode.Bind
                or RequestCode.EndSession
                or RequestCode.Ping
                or RequestCode.Set
                or RequestCode.Signature;

    /// <summary>Handles a connection-level request. Returns null if the request has no response.</summary>
    private async Task<Reply?> HandleConnectionRequestAsync(
        Request request,
        FrameReader reader,
        ResponseWriter writer,
        CancellationTokenSource end
    )
    {
        switch (request.Code)
        {
            case RequestCode.Login or RequestCode.Bind when NeedsTls && _secure is null:
                return Reply.Error(RootError.TlsRequired, port.TlsRequiredMessage);
            case RequestCode.Login:
                return LogIn(request, writer);
            case RequestCode.Auth:
                return await Runner.RunHandlerAsync(request, () => AuthenticateAsync(request, end.Token));
            case RequestCode.Bind:
                return Bind(request, new BoundConnection(reader, writer, port.Timeout, end.Token), end.Token);
            case RequestCode.EndSession:
                if (port.Find(SessionIdOf(request)) is { } before && before != _session)
                    await before.EndAsync();
                return Reply.Done;
            case RequestCode.Signature:
                return null; // Request signatures are ignored; TLS protects requests instead.
            default:
                return Reply.Done;
        }
    }

    private Reply LogIn(Request request, ResponseWriter writer)
    {
        if (_session is not null)
            return Reply.Error(RootError.InvalidRequest, "already logged in");
        _session = port.Open(_client, (IPEndPoint)socket.LocalEndPoint!, writer);
        _session.Ending.Register(Abort);
        _session.IsSecure = _secure is not null;
        var told = RootPath.ParseQuery(Encoding.UTF8.GetString(request.Payload.Span));
        _session.App = told.GetValueOrDefault("xrd.appname", "");
        _session.ReopensFiles = told.ContainsKey("xrd.rn"); // The release of the XRootD library.
        _session.ChecksumKeys = OpenedPaths.KeysOfLogin(told);
        var user = Encoding.ASCII.GetString(request.Header.Span.Slice(8, 8)).TrimEnd('\0');
        _session.Process = $"{user}.{request.Int32(4)}";
        if (lease.Rejection is not null || port.Authentications is not { } authentications)
        {
            _requests = Serve(_session);
            return Reply.Ok(_session.Id.ToByteArray());
        }
        // Clients use the first method that they support, and try the next one after an error.
        _login = new ClientLogin(_client, _session.IsSecure);
        var ways = authentications.Offer(_login.IsSecure);
        byte[] answer = [.. _session.Id.ToByteArray(), .. Encoding.ASCII.GetBytes(ways)];
        return ways.Length > 0
            ? Reply.Ok(answer)
            : Reply.Error(
                RootError.AuthenticationFailed,
                "no authentication method is currently available on this connection"
            );
    }

    private async Task<Reply?> AuthenticateAsync(Request request, CancellationToken cancel)
    {
        if (_session is null || _login is null || port.Authentications is not { } authentications)
            return Reply.Error(RootError.InvalidRequest, "unexpected authentication request");
        try
        {
            if (await authentications.CheckAsync(request.Payload, _login, cancel) is not { } client)
                return new Reply(ResponseStatus.AuthMore, _login.Challenge);
            _session.Client = client;
            await (_certificateWatch?.DisposeAsync() ?? default);
            _certificateWatch = client.Certificate?.Watch(Abort);
            _requests ??= Serve(_session);
            return Reply.Done;
        }
        catch (CredentialException refusal)
        {
            return Reply.Error(RootError.AuthenticationFailed, refusal.Message);
        }
    }

    /// <summary>Charges the connection to the logged-in user and returns its request handler.</summary>
    private IRootRequests Serve(RootSession session)
    {
        lease.MoveTo(session.Client);
        if (lease.Rejection is not { } refusal)
            return port.Serve(session);
        _closed.CancelAfter(ConnectionBudget.RejectionLinger);
        return new RefusedRequests(refusal);
    }

    /// <summary>Binds this connection to an existing session as an additional data stream.</summary>
    private Reply Bind(Request request, BoundConnection bound, CancellationToken end)
    {
        if (lease.Rejection is { } refusal)
            return Reply.Error(RootError.Overloaded, refusal);
        if (port.IsManager || _session is not null || port.Find(SessionIdOf(request)) is not { } session)
            return Reply.Error(RootError.InvalidRequest, "cannot bind: no such session");
        if (session.AddStream(bound) is not { } number)
            return Reply.Error(RootError.Unsupported, "cannot bind: the session has too many connections");
        session.Ending.Register(Abort);
        end.Register(() => session.RemoveStream(number));
        _bound = bound;
        return Reply.Ok(new[] { number });
    }

    private static Guid SessionIdOf(Request request) => new(request.Header.Span.Slice(4, 16));

    private static Reply VersionResponse(int value)
    {
        var body = new byte[8];
        BinaryPrimitives.WriteInt32BigEndian(body, Version);
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(4), value);
        return Reply.Ok(body);
    }

    /// <summary>Waits for running requests and releases the session's resources.</summary>
    private async Task CloseAsync(CancellationTokenSource end)
    {
        await end.CancelAsync();
        await (_certificateWatch?.DisposeAsync() ?? default);
        for (var i = 0; i < MaxConcurrent; i++)
            await _requestSlots.WaitAsync(CancellationToken.None);
        if (_requests is not null)
            await _requests.DisposeAsync();
        if (_session is not null)
            port.Close(_session);
        if (_secure is not null)
            await _secure.DisposeAsync();
        _requestSlots.Dispose();
    }
}
