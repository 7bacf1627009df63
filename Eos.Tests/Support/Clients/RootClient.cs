using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>One answer of a server that speaks `root://`.</summary>
/// <param name="Data">What the body's length does not count.</param>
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

    /// <summary>The number of an error, or the port of a redirect.</summary>
    public int Number => BinaryPrimitives.ReadInt32BigEndian(Body);

    public string Text => Encoding.UTF8.GetString(Body).TrimEnd('\0');

    /// <summary>Behind the number.</summary>
    public string WholeMessage => Encoding.UTF8.GetString(Body.AsSpan(4)).TrimEnd('\0');

    /// <summary>The same without the C library's words at the end of an error.</summary>
    public string Message =>
        Enum.GetValues<Errno>()
            .Select(errno => $"; {errno.Text().ToLowerInvariant()}")
            .Append("; bad file descriptor")
            .FirstOrDefault(WholeMessage.EndsWith)
            is { } args
            ? WholeMessage[..^args.Length]
            : WholeMessage;

    /// <summary>The delayed answer that an "attention" holds.</summary>
    public RootAnswer Inner =>
        new(
            BinaryPrimitives.ReadUInt16BigEndian(Body.AsSpan(8)),
            BinaryPrimitives.ReadUInt16BigEndian(Body.AsSpan(10)),
            Body[16..],
            Data
        );
}

/// <summary>A client of `root://` that says what a test wants, and reads answers one by one.</summary>
internal sealed class RootClient : IDisposable
{
    private const int Auth = 3000,
        Login = 3007,
        Protocol = 3006;
    private const byte TlsFollows = 0x40;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private readonly TcpClient _tcp = new() { NoDelay = true };
    private SslStream? _secure;

    /// <summary>Of the session, once it has logged in.</summary>
    public byte[] Id { get; private set; } = [];

    /// <summary>How one may authenticate.</summary>
    public string Ways { get; private set; } = "";

    /// <summary>This end of the connection.</summary>
    public IPEndPoint Here => (IPEndPoint)_tcp.Client.LocalEndPoint!;

    private Stream Wire => _secure ?? (Stream)_tcp.GetStream();

    public static async Task<RootClient> ConnectAsync(int port)
    {
        var client = new RootClient();
        await client._tcp.ConnectAsync(IPAddress.Loopback, port);
        return client;
    }

    /// <summary>Connects, shakes hands and logs in, as clients do.</summary>
    /// <param name="isSecure">As clients of `roots://`.</param>
    /// <param name="told">What the login says of the program.</param>
    public static async Task<RootClient> OpenedAsync(int port, bool isSecure = false, string told = "xrd.appname=test")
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
        client.Ways = Encoding.ASCII.GetString(login.Body.AsSpan(16));
        if (client.Ways.Contains("&P=host", StringComparison.Ordinal))
            Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Auth, "", "host\0")).Status);
        return client;
    }

    /// <summary>The bytes of a request on stream 1.</summary>
    /// <param name="parameters">Hexadecimal; the rest of the 16 bytes are zero.</param>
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

    /// <summary>Whether the server closes the connection without a further word.</summary>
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
