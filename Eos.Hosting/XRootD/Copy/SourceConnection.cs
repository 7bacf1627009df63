using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Host.Callers;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>A connection to the source of a third-party copy, with one request at a time.</summary>
/// <remarks>
/// Nothing that the client has chosen is sent before the other side has answered as a server of `root://` does.
/// </remarks>
internal sealed class SourceConnection(TimeSpan timeout, CancellationToken cancel) : IDisposable
{
    private const int MaxText = 64 << 10;
    private const int MaxWaits = 30;
    private const int LongestWaitSeconds = 10;

    private readonly CancellationTokenSource _deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private Stream _stream = Stream.Null;

    private enum TlsStart
    {
        Never,
        BeforeLogin,
        AfterLogin,
    }

    public void Dispose()
    {
        _stream.Dispose();
        _deadline.Dispose();
    }

    /// <summary>Connects and logs in.</summary>
    /// <exception cref="EosException">The other side refuses.</exception>
    /// <exception cref="InvalidDataException">It may not be asked, or does not speak this protocol.</exception>
    public async Task OpenAsync(SourceUrl url, CopySources sources, SourceAuthorities authorities)
    {
        _stream = await ConnectAsync(url, sources);
        await _stream.WriteAsync(RootConnection.Handshake.ToArray(), Deadline());
        if (await ReadReplyAsync() is not { Status: ResponseStatus.Ok, Body.Length: 8 })
            throw new InvalidDataException("this is no XRootD server");
        var tls = await AgreeOnTlsAsync(url);
        if (tls == TlsStart.BeforeLogin)
            await SecureAsync(url.Host, authorities);
        await LogInAsync(url.Token);
        if (tls == TlsStart.AfterLogin)
            await SecureAsync(url.Host, authorities);
    }

    /// <summary>A short answer or a redirect. A server that says "wait" is asked again.</summary>
    public async Task<Reply> AskAsync(RequestCode code, byte[] parameters, byte[] payload)
    {
        for (var waits = 0; waits < MaxWaits; waits++)
        {
            await SendAsync(code, parameters, payload);
            var reply = await ReadReplyAsync();
            if (reply.Status is ResponseStatus.Ok or ResponseStatus.Redirect)
                return reply;
            if (reply is not { Status: ResponseStatus.Wait, Body.Length: >= 4 })
                throw RefusalOf(reply);
            var seconds = Math.Clamp(BinaryPrimitives.ReadInt32BigEndian(reply.Body.Span), 1, LongestWaitSeconds);
            _deadline.CancelAfter(Timeout.InfiniteTimeSpan);
            await Task.Delay(TimeSpan.FromSeconds(seconds), cancel);
        }
        throw new InvalidDataException("it says again and again that it is not ready");
    }

    public async Task SendAsync(RequestCode code, byte[] parameters, byte[] payload)
    {
        var request = new byte[Request.HeadLength + payload.Length];
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(2), (ushort)code);
        parameters.CopyTo(request, 4);
        BinaryPrimitives.WriteInt32BigEndian(request.AsSpan(20), payload.Length);
        payload.CopyTo(request, Request.HeadLength);
        await _stream.WriteAsync(request, Deadline());
    }

    /// <summary>The head of the next answer, which may be announced first. Its body follows.</summary>
    public async Task<(ResponseStatus Status, int Length)> ReadHeadAsync()
    {
        var head = new byte[ResponseWriter.HeadLength];
        while (true)
        {
            await FillAsync(head);
            var status = (ResponseStatus)BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(2));
            var length = BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(4));
            if (status == ResponseStatus.WaitResponse)
                await ReadBodyAsync(length);
            else if (status == ResponseStatus.Attention && length >= 2 * head.Length)
                await FillAsync(head); // the head of the delayed answer is behind these bytes
            else
                return (status, length);
        }
    }

    public async Task<byte[]> ReadBodyAsync(int length)
    {
        if (length is < 0 or > MaxText)
            throw new InvalidDataException("this is no XRootD server");
        var body = new byte[length];
        await FillAsync(body);
        return body;
    }

    public async Task FillAsync(Memory<byte> into)
    {
        await _stream.ReadExactlyAsync(into, Deadline());
        _deadline.CancelAfter(Timeout.InfiniteTimeSpan); // time that the target takes is not the source's
    }

    /// <summary>An error of the source keeps its errno and its text.</summary>
    public static EosException RefusalOf(Reply reply)
    {
        if (reply is not { Status: ResponseStatus.Error, Body.Length: > 4 })
            return new EosException(Errno.Communication, $"it answers {reply.Status}");
        var (number, text) = NumberAndText(reply);
        return new EosException(RootErrors.ErrnoOf((RootError)number) ?? Errno.Communication, text);
    }

    /// <summary>The body of an error or a redirect.</summary>
    public static (int Number, string Text) NumberAndText(Reply reply) =>
        reply.Body.Length < 4
            ? throw new InvalidDataException("this is no XRootD server")
            : (
                BinaryPrimitives.ReadInt32BigEndian(reply.Body.Span),
                Encoding.UTF8.GetString(reply.Body.Span[4..]).TrimEnd('\0')
            );

    /// <summary>Connects to an address that was checked, and not to the name, which could change its meaning.</summary>
    private async Task<Stream> ConnectAsync(SourceUrl url, CopySources sources)
    {
        Exception failure = new InvalidDataException("no copies are fetched from this address");
        var addresses = IPAddress.TryParse(url.Host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(url.Host, Deadline());
        foreach (
            var place in addresses
                .Select(address => sources.Admit(new IPEndPoint(address, url.Port)))
                .OfType<IPEndPoint>()
        )
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(place, Deadline());
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                socket.Dispose();
                failure = e;
            }
        }
        throw failure;
    }

    /// <summary>When TLS begins, as the URL or the server wants it.</summary>
    private async Task<TlsStart> AgreeOnTlsAsync(SourceUrl url)
    {
        const byte ableTls = 2,
            wantsTls = 4,
            copyFollows = 4;
        const int beforeLogin = 0x44000000,
            afterLogin = 0x08000000;
        var parameters = new byte[16];
        BinaryPrimitives.WriteInt32BigEndian(parameters, RootConnection.Version);
        parameters[4] = (byte)(url.IsSecure ? ableTls | wantsTls : ableTls);
        parameters[5] = copyFollows; // a server may want TLS for third-party copies only
        var answer = (await AskAsync(RequestCode.Protocol, parameters, [])).Body;
        var flags = answer.Length >= 8 ? BinaryPrimitives.ReadInt32BigEndian(answer.Span[4..]) : 0;
        if ((flags & beforeLogin) != 0)
            return TlsStart.BeforeLogin;
        if ((flags & afterLogin) != 0)
            return TlsStart.AfterLogin;
        return url.IsSecure ? throw new InvalidDataException("it has no TLS") : TlsStart.Never;
    }

    private async Task SecureAsync(string host, SourceAuthorities authorities)
    {
        var secure = new SslStream(_stream);
        _stream = secure;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = CertifiedName(host),
            // the source must not make this server fetch from addresses that its certificate names
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
            },
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                authorities.Trust(certificate, chain, errors)
                    ? true
                    : throw new InvalidDataException($"its certificate is not trusted ({errors})"),
        };
        await secure.AuthenticateAsClientAsync(options, Deadline());
    }

    /// <summary>XRootD's library writes addresses of IPv4 as mapped to IPv6, which no certificate does.</summary>
    private static string CertifiedName(string host)
    {
        if (!IPAddress.TryParse(host, out var address))
            return host;
        var plain = CallerCredentials.HostOf(address);
        return plain is "127.0.0.1" or "::1" ? "localhost" : plain;
    }

    private async Task LogInAsync(string token)
    {
        const int sessionLength = 16;
        var login = new byte[16];
        BinaryPrimitives.WriteInt32BigEndian(login, Environment.ProcessId);
        "eos"u8.CopyTo(login.AsSpan(4));
        login[13] = 1; // takes whole URLs in redirects
        login[14] = 0x85; // takes delayed answers, and the newest form of answers
        var answer = (await AskAsync(RequestCode.Login, login, [])).Body;
        if (answer.Length <= sessionLength)
            return;

        var ways = Encoding.ASCII.GetString(answer.Span[sessionLength..]);
        string[] mine = token.Length > 0 && _stream is SslStream ? ["ztn", "unix", "host"] : ["unix", "host"];
        var way = mine.FirstOrDefault(way => ways.Contains($"&P={way}", StringComparison.Ordinal))
            ?? throw new EosException(
                Errno.AccessDenied,
                "it wants a login; only a token (authz) by roots:// can be shown"
            );
        var name = new byte[16];
        Encoding.ASCII.GetBytes(way, name.AsSpan(12));
        await AskAsync(RequestCode.Auth, name, CredentialsOf(way, token));
    }

    private static byte[] CredentialsOf(string way, string token)
    {
        if (way != "ztn")
            return Encoding.UTF8.GetBytes(way == "unix" ? "unix\0eos eos\0" : "host\0");
        var text = Encoding.UTF8.GetBytes(token + "\0");
        return [.. "ztn\0\0T\0\0"u8, (byte)(text.Length >> 8), (byte)text.Length, .. text];
    }

    private async Task<Reply> ReadReplyAsync()
    {
        var (status, length) = await ReadHeadAsync();
        return new Reply(status, await ReadBodyAsync(length));
    }

    /// <summary>Starts the time for the next step.</summary>
    private CancellationToken Deadline()
    {
        _deadline.CancelAfter(timeout);
        return _deadline.Token;
    }
}
