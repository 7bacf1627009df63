using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Host.Callers;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>A connection to the source of a third-party copy. It handles one request at a time.</summary>
/// <remarks>No client-supplied data is sent until the peer has completed the XRootD handshake.</remarks>
internal sealed class SourceConnection(TimeSpan timeout, CancellationToken cancel) : IDisposable
{
    private const int MaxText = 64 << 10;
    private const int MaxWaits = 30;
    private const int MaxWaitSeconds = 10;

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
    /// <exception cref="EosException">The server returned an error.</exception>
    /// <exception cref="InvalidDataException">The address is not allowed, or does not speak XRootD.</exception>
    public async Task OpenAsync(SourceUrl url, CopySourcePolicy sources, SourceAuthorities authorities)
    {
        var socket = await sources.ConnectAsync(url.Host, url.Port, RestartTimeout())
            ?? throw new InvalidDataException("copying from this address is not allowed");
        _stream = new NetworkStream(socket, ownsSocket: true);
        await _stream.WriteAsync(RootConnection.Handshake.ToArray(), RestartTimeout());
        if (await ReadReplyAsync() is not { Status: ResponseStatus.Ok, Body.Length: 8 })
            throw new InvalidDataException("the peer is not an XRootD server");
        var tls = await NegotiateTlsAsync(url);
        if (tls == TlsStart.BeforeLogin)
            await SecureAsync(url.Host, authorities);
        await LogInAsync(url.Token);
        if (tls == TlsStart.AfterLogin)
            await SecureAsync(url.Host, authorities);
    }

    /// <summary>Sends a request, and returns its short response or a redirect. Retries on a "wait" response.</summary>
    public async Task<Reply> RequestAsync(RequestCode code, byte[] parameters, byte[] payload)
    {
        for (var waits = 0; waits < MaxWaits; waits++)
        {
            await SendAsync(code, parameters, payload);
            var reply = await ReadReplyAsync();
            if (reply.Status is ResponseStatus.Ok or ResponseStatus.Redirect)
                return reply;
            if (reply is not { Status: ResponseStatus.Wait, Body.Length: >= 4 })
                throw ToException(reply);
            var seconds = Math.Clamp(BinaryPrimitives.ReadInt32BigEndian(reply.Body.Span), 1, MaxWaitSeconds);
            _deadline.CancelAfter(Timeout.InfiniteTimeSpan);
            await Task.Delay(TimeSpan.FromSeconds(seconds), cancel);
        }
        throw new InvalidDataException($"the server is still not ready after {MaxWaits} attempts");
    }

    public async Task SendAsync(RequestCode code, byte[] parameters, byte[] payload)
    {
        var request = new byte[Request.HeaderLength + payload.Length];
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(2), (ushort)code);
        parameters.CopyTo(request, 4);
        BinaryPrimitives.WriteInt32BigEndian(request.AsSpan(20), payload.Length);
        payload.CopyTo(request, Request.HeaderLength);
        await _stream.WriteAsync(request, RestartTimeout());
    }

    /// <summary>Reads the next response header, skipping any notice of a delayed response. The body follows.</summary>
    /// <exception cref="InvalidDataException">The server keeps the request alive without making progress.</exception>
    public async Task<(ResponseStatus Status, int Length)> ReadHeaderAsync()
    {
        var head = new byte[ResponseWriter.HeaderLength];
        for (var skipped = 0; skipped < MaxWaits; skipped++)
        {
            await FillAsync(head);
            var status = (ResponseStatus)BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(2));
            var length = BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(4));
            if (status == ResponseStatus.WaitResponse)
                await ReadBodyAsync(length);
            else if (status == ResponseStatus.Attention && length >= 2 * head.Length)
                await FillAsync(head); // The delayed response's header follows these bytes.
            else if (status != ResponseStatus.OkSoFar || length != 0)
                return (status, length);
        }

        throw new InvalidDataException($"the server has postponed its response {MaxWaits} times");
    }

    public async Task<byte[]> ReadBodyAsync(int length)
    {
        if (length is < 0 or > MaxText)
            throw new InvalidDataException("the peer is not an XRootD server");
        var body = new byte[length];
        await FillAsync(body);
        return body;
    }

    /// <summary>Fills the buffer. The timeout applies to each pause, so a slow source is not cut off.</summary>
    public async Task FillAsync(Memory<byte> into)
    {
        while (!into.IsEmpty)
            into = into[await _stream.ReadAtLeastAsync(into, 1, throwOnEndOfStream: true, RestartTimeout())..];
        _deadline.CancelAfter(Timeout.InfiniteTimeSpan); // Time spent on the target must not time out the source.
    }

    /// <summary>Converts an error response to an exception with the source's errno and message.</summary>
    public static EosException ToException(Reply reply)
    {
        if (reply is not { Status: ResponseStatus.Error, Body.Length: > 4 })
            return new EosException(Errno.Communication, $"unexpected response {reply.Status}");
        var (number, text) = NumberAndText(reply);
        return new EosException(RootErrors.ErrnoOf((RootError)number) ?? Errno.Communication, text);
    }

    /// <summary>Parses the body of an error or redirect response.</summary>
    public static (int Number, string Text) NumberAndText(Reply reply) =>
        reply.Body.Length < 4
            ? throw new InvalidDataException("the peer is not an XRootD server")
            : (
                BinaryPrimitives.ReadInt32BigEndian(reply.Body.Span),
                Encoding.UTF8.GetString(reply.Body.Span[4..]).TrimEnd('\0')
            );

    /// <summary>Negotiates whether and when TLS starts, as required by the URL or the server.</summary>
    private async Task<TlsStart> NegotiateTlsAsync(SourceUrl url)
    {
        const byte ableTls = 2,
            wantsTls = 4,
            copyFollows = 4;
        const int beforeLogin = 0x44000000,
            afterLogin = 0x08000000;
        var parameters = new byte[16];
        BinaryPrimitives.WriteInt32BigEndian(parameters, RootConnection.Version);
        parameters[4] = (byte)(url.IsSecure ? ableTls | wantsTls : ableTls);
        parameters[5] = copyFollows; // A server may require TLS only for third-party copies.
        var answer = (await RequestAsync(RequestCode.Protocol, parameters, [])).Body;
        var flags = answer.Length >= 8 ? BinaryPrimitives.ReadInt32BigEndian(answer.Span[4..]) : 0;
        if ((flags & beforeLogin) != 0)
            return TlsStart.BeforeLogin;
        if ((flags & afterLogin) != 0)
            return TlsStart.AfterLogin;
        return url.IsSecure ? throw new InvalidDataException("the server does not support TLS") : TlsStart.Never;
    }

    private async Task SecureAsync(string host, SourceAuthorities authorities)
    {
        var secure = new SslStream(_stream);
        _stream = secure;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = CertifiedName(host),
            // The source must not be able to make this server fetch URLs named in its certificate.
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
            },
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                authorities.IsTrusted(certificate, chain, errors)
                    ? true
                    : throw new InvalidDataException($"the server's certificate is not trusted ({errors})"),
        };
        await secure.AuthenticateAsClientAsync(options, RestartTimeout());
    }

    /// <summary>Returns the name to verify. XRootD uses IPv4-mapped addresses, but certificates do not.</summary>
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
        login[13] = 1; // Accepts full URLs in redirects.
        login[14] = 0x85; // Accepts delayed responses and the newest response format.
        var answer = (await RequestAsync(RequestCode.Login, login, [])).Body;
        if (answer.Length <= sessionLength)
            return;

        var ways = Encoding.ASCII.GetString(answer.Span[sessionLength..]);
        string[] mine = token.Length > 0 && _stream is SslStream ? ["ztn", "unix", "host"] : ["unix", "host"];
        var way = mine.FirstOrDefault(way => ways.Contains($"&P={way}", StringComparison.Ordinal))
            ?? throw new EosException(
                Errno.AccessDenied,
                "the server requires authentication; only a token (authz) over roots:// is supported"
            );
        var name = new byte[16];
        Encoding.ASCII.GetBytes(way, name.AsSpan(12));
        await RequestAsync(RequestCode.Auth, name, CredentialsOf(way, token));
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
        var (status, length) = await ReadHeaderAsync();
        return new Reply(status, await ReadBodyAsync(length));
    }

    /// <summary>Restarts the timeout for the next operation.</summary>
    private CancellationToken RestartTimeout()
    {
        _deadline.CancelAfter(timeout);
        return _deadline.Token;
    }
}
