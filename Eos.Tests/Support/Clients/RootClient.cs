using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A response from a <c>root://</c> server.</summary>
/// <param name="Data">The trailing data that is not included in the body length.</param>
internal sealed record RootAnswer(ushort Stream, int Status, byte[] Body, byte[] Data)
{
    public const int Ok = 0,
        OkSoFar = 4000,
        Attention = 4001,
        Error = 4003,
        Redirect = 4004,
        Wait = 4005,
        WaitResponse = 4006,
        StatusOf = 4007;

    /// <summary>The error number, or the port of a redirect.</summary>
    public int Number => BinaryPrimitives.ReadInt32BigEndian(Body);

    public string Text => Encoding.UTF8.GetString(Body).TrimEnd('\0');

    /// <summary>The text that follows the error number or port.</summary>
    public string WholeMessage => Encoding.UTF8.GetString(Body.AsSpan(4)).TrimEnd('\0');

    /// <summary>The message without the trailing <c>strerror</c> text.</summary>
    public string Message =>
        Enum.GetValues<Errno>()
            .Select(errno => $"; {errno.Text().ToLowerInvariant()}")
            .Append("; bad file descriptor")
            .FirstOrDefault(WholeMessage.EndsWith)
            is { } args
            ? WholeMessage[..^args.Length]
            : WholeMessage;

    /// <summary>The deferred response contained in an attention message.</summary>
    public RootAnswer Inner =>
        new(
            BinaryPrimitives.ReadUInt16BigEndian(Body.AsSpan(8)),
            BinaryPrimitives.ReadUInt16BigEndian(Body.AsSpan(10)),
            Body[16..],
            Data
        );
}

/// <summary>A low-level <c>root://</c> client that sends any request and reads responses one by one.</summary>
internal sealed class RootClient : IDisposable
{
    private const int Auth = 3000,
        Login = 3007,
        Protocol = 3006;
    private const byte TlsFollows = 0x40;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private readonly TcpClient _tcp = new() { NoDelay = true };
    private SslStream? _secure;

    /// <summary>The session id, set at login.</summary>
    public byte[] Id { get; private set; } = [];

    /// <summary>The authentication methods that the server offers.</summary>
    public string AuthenticationMethods { get; private set; } = "";

    /// <summary>The local endpoint of the connection.</summary>
    public IPEndPoint LocalEndPoint => (IPEndPoint)_tcp.Client.LocalEndPoint!;

    private Stream Wire => _secure ?? (Stream)_tcp.GetStream();

    public static async Task<RootClient> ConnectAsync(int port)
    {
        var client = new RootClient();
        await client._tcp.ConnectAsync(IPAddress.Loopback, port);
        return client;
    }

    /// <summary>Connects, performs the handshake and logs in, like a real client.</summary>
    /// <param name="isSecure">Whether to use TLS, as for <c>roots://</c>.</param>
    /// <param name="told">The program information to send with the login.</param>
    public static async Task<RootClient> OpenedAsync(int port, bool isSecure = false, string told = "xrd.appname=test")
    {
        var client = await BeginSessionAsync(port, isSecure, told);
        if (client.AuthenticationMethods.Contains("&P=host", StringComparison.Ordinal))
            Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Auth, "", "host\0")).Status);
        return client;
    }

    private static async Task<RootClient> BeginSessionAsync(int port, bool isSecure, string told)
    {
        var client = await ConnectAsync(port);
        await client.SendAsync(Convert.FromHexString("00000000000000000000000000000004000007dc"));
        await client.ReadAsync();
        var flags = (await client.AskAsync(Protocol, isSecure ? "00000511 0f 03" : "00000511 0b 03")).Body[4];
        Assert.Equal(isSecure, (flags & TlsFollows) != 0);
        if (isSecure)
            await client.SecureAsync();
        var login = await client.AskAsync(
            Login,
            "00004113 726f6f7400000000 00 d5 85 00",
            Encoding.ASCII.GetBytes(told)
        );
        Assert.Equal(RootAnswer.Ok, login.Status);
        client.Id = login.Body[..16];
        client.AuthenticationMethods = Encoding.ASCII.GetString(login.Body.AsSpan(16));
        return client;
    }

    /// <summary>Opens a session on a namespace port as the <see cref="TestUser"/>.</summary>
    public static async Task<RootClient> LoggedInAsync(
        int port,
        string told = "xrd.appname=test",
        bool isSecure = false
    )
    {
        var client = await BeginSessionAsync(port, isSecure, told);
        var credentials = TestUser.SssKey.CreateCredentials(
            SystemClock.Instance.Now,
            SssClient.At(client.LocalEndPoint)
        );
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Auth, "", credentials)).Status);
        return client;
    }

    /// <summary>Encodes a request on stream 1.</summary>
    /// <param name="parameters">The parameter bytes in hexadecimal; padded with zeros to 16 bytes.</param>
    public static byte[] Request(int code, string parameters = "", byte[]? payload = null, int? length = null)
    {
        var bytes = new byte[24 + (payload?.Length ?? 0)];
        bytes[0] = 1;
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(2), (ushort)code);
        Convert.FromHexString(parameters.Replace(" ", "", StringComparison.Ordinal)).CopyTo(bytes, 4);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(20), length ?? payload?.Length ?? 0);
        payload?.CopyTo(bytes, 24);
        return bytes;
    }

    public async Task<RootAnswer> AskAsync(int code, string parameters = "", byte[]? payload = null)
    {
        await SendAsync(Request(code, parameters, payload));
        return await ReadAsync();
    }

    public Task<RootAnswer> AskAsync(int code, string parameters, string payload) =>
        AskAsync(code, parameters, Encoding.UTF8.GetBytes(payload));

    public async Task SendAsync(byte[] bytes) => await Wire.WriteAsync(bytes);

    public async Task<RootAnswer> ReadAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        var head = new byte[8];
        await Wire.ReadExactlyAsync(head, limit.Token);
        var status = BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(2));
        var body = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(4))];
        await Wire.ReadExactlyAsync(body, limit.Token);
        var data = new byte[status == RootAnswer.StatusOf ? BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(12)) : 0];
        await Wire.ReadExactlyAsync(data, limit.Token);
        return new RootAnswer(BinaryPrimitives.ReadUInt16BigEndian(head), status, body, data);
    }

    /// <summary>Checks whether the server closes the connection without sending more data.</summary>
    public async Task<bool> IsClosedAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            return await Wire.ReadAsync(new byte[1], limit.Token) == 0;
        }
        catch (IOException)
        {
            return true;
        }
    }

    public void Dispose()
    {
        _secure?.Dispose();
        _tcp.Dispose();
    }

    private async Task SecureAsync()
    {
        var secure = new SslStream(_tcp.GetStream(), false, (_, _, _, _) => true);
        await secure.AuthenticateAsClientAsync("localhost").WaitAsync(Limit);
        _secure = secure;
    }
}
