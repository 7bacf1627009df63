using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Eos.Tests.Support;

/// <summary>A low-level Redis client that sends arbitrary bytes at any pace and reads replies one at a time.</summary>
internal sealed class RespClient : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
    };
    private readonly byte[] _buffer = new byte[64 * 1024];
    private byte[] _rest = [];

    public static async Task<RespClient> ConnectAsync(int port)
    {
        var client = new RespClient();
        await client._socket.ConnectAsync(IPAddress.Loopback, port);
        return client;
    }

    /// <summary>Encodes a command in RESP.</summary>
    public static byte[] Command(params string[] args) => Command(args.Select(Encoding.UTF8.GetBytes).ToArray());

    public static byte[] Command(params byte[][] args)
    {
        var bytes = new MemoryStream();
        bytes.Write(Encoding.ASCII.GetBytes($"*{args.Length}\r\n"));
        foreach (var arg in args)
        {
            bytes.Write(Encoding.ASCII.GetBytes($"${arg.Length}\r\n"));
            bytes.Write(arg);
            bytes.Write("\r\n"u8);
        }
        return bytes.ToArray();
    }

    public async Task SendAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
            bytes = bytes[await _socket.SendAsync(bytes)..];
    }

    public Task SendAsync(string text) => SendAsync(Encoding.Latin1.GetBytes(text));

    /// <summary>Sends a space-separated command and returns the reply, formatted as by <see cref="TryShow"/>.</summary>
    public async Task<string> AskAsync(string line)
    {
        await SendAsync(Command(line.Split(' ').Select(w => w == "''" ? "" : w).ToArray()));
        return await ReadAsync();
    }

    /// <summary>Reads the next reply and returns it as text.</summary>
    public async Task<string> ReadAsync()
    {
        while (true)
        {
            var at = 0;
            if (TryShow(_rest, ref at, out var text))
            {
                _rest = _rest[at..];
                return text;
            }
            if (!await FillAsync())
                return "<closed>";
        }
    }

    /// <summary>Checks whether the server closes the connection without sending more data.</summary>
    public async Task<bool> IsClosedAsync()
    {
        while (_rest.Length == 0)
            if (!await FillAsync())
                return true;
        return false;
    }

    /// <summary>Shuts down the sending side of the connection.</summary>
    public void Finish() => _socket.Shutdown(SocketShutdown.Send);

    public void Dispose() => _socket.Dispose();

    private async Task<bool> FillAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        int read;
        try
        {
            read = await _socket.ReceiveAsync(_buffer, limit.Token);
        }
        catch (SocketException)
        {
            return false;
        }
        if (read == 0)
            return false;
        var came = new MemoryStream();
        came.Write(_rest);
        came.Write(_buffer, 0, read);
        for (var i = 0; i < 64 && _socket.Available > 0; i++)
            came.Write(_buffer, 0, _socket.Receive(_buffer));
        _rest = came.ToArray();
        return true;
    }

    /// <summary>
    /// Formats a reply as the state machine's tests do: +OK, -ERR…, :1, $text, nil, [a b], {a b} for a map, ~(a b) for
    /// a set, <c>&gt;(a b)</c> for a push, and =text for a verbatim string.
    /// </summary>
    private static bool TryShow(ReadOnlySpan<byte> bytes, ref int at, out string text)
    {
        text = "";
        var length = bytes[at..].IndexOf("\r\n"u8);
        if (length < 0)
            return false;
        var kind = (char)bytes[at];
        var line = Encoding.Latin1.GetString(bytes.Slice(at + 1, length - 1));
        var next = at + length + 2;
        switch (kind)
        {
            case '$' or '=' when line != "-1":
                var size = int.Parse(line);
                if (bytes.Length < next + size + 2)
                    return false;
                text = kind + Encoding.Latin1.GetString(bytes.Slice(next, size));
                next += size + 2;
                break;
            case '*' or '%' or '~' or '>' when line != "-1":
                var items = new List<string>();
                for (var left = int.Parse(line) * (kind == '%' ? 2 : 1); left > 0; left--)
                {
                    if (!TryShow(bytes, ref next, out var item))
                        return false;
                    items.Add(item);
                }
                var all = string.Join(' ', items);
                text = kind switch
                {
                    '*' => $"[{all}]",
                    '%' => $"{{{all}}}",
                    '~' => $"~({all})",
                    _ => $">({all})",
                };
                break;
            default:
                text = kind == '_' || line == "-1" && kind is '$' or '*' ? "nil" : kind + line;
                break;
        }
        at = next;
        return true;
    }
}
