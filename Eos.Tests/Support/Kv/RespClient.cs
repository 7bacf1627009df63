using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Eos.Tests.Support;

/// <summary>A low-level Redis client that sends arbitrary bytes at any pace and reads replies one at a time.</summary>
internal sealed class RespClient : IDisposable
{
    private const int MinFreeBytes = 64 * 1024;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
    };
    private byte[] _buffer = new byte[MinFreeBytes];
    private int _start;
    private int _end;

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

    /// <summary>Sends a space-separated command and returns the reply, formatted as by <see cref="Show"/>.</summary>
    public async Task<string> AskAsync(string line)
    {
        await SendAsync(Command(line.Split(' ').Select(w => w == "''" ? "" : w).ToArray()));
        return await ReadAsync();
    }

    /// <summary>Reads the next reply and returns it as text.</summary>
    public async Task<string> ReadAsync()
    {
        while (!IsComplete(_buffer.AsSpan(_start.._end)))
            if (!await FillAsync())
                return "<closed>";
        return Show(_buffer, ref _start);
    }

    /// <summary>Checks whether the server closes the connection without sending more data.</summary>
    public async Task<bool> IsClosedAsync()
    {
        while (_start == _end)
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
        MakeSpace();
        int read;
        try
        {
            read = await _socket.ReceiveAsync(_buffer.AsMemory(_end), limit.Token);
        }
        catch (SocketException)
        {
            return false;
        }
        _end += read;
        return read > 0;
    }

    /// <summary>Moves the unread bytes to the front of the buffer, and doubles it if they fill half of it.</summary>
    private void MakeSpace()
    {
        if (_buffer.Length - _end >= MinFreeBytes)
            return;

        var unread = _buffer.AsSpan(_start.._end);
        if (unread.Length + MinFreeBytes > _buffer.Length / 2)
            _buffer = new byte[2 * _buffer.Length];
        unread.CopyTo(_buffer);
        _start = 0;
        _end = unread.Length;
    }

    /// <summary>Finds the end of a reply without decoding it. Returns false if some of it has not arrived.</summary>
    private static bool IsComplete(ReadOnlySpan<byte> bytes)
    {
        for (var left = 1; left > 0; left--)
        {
            var length = bytes.IndexOf("\r\n"u8);
            if (length < 0)
                return false;

            var kind = (char)bytes[0];
            var count = kind is '$' or '=' or '*' or '%' or '~' or '>' ? int.Parse(bytes[1..length]) : -1;
            var end = length + 2;
            if (count >= 0 && kind is '$' or '=')
                end += count + 2;
            else if (count > 0)
                left += kind == '%' ? 2 * count : count;
            if (bytes.Length < end)
                return false;
            bytes = bytes[end..];
        }
        return true;
    }

    /// <summary>
    /// Formats a reply as the state machine's tests do: +OK, -ERR…, :1, $text, nil, [a b], {a b} for a map, ~(a b) for
    /// a set, <c>&gt;(a b)</c> for a push, and =text for a verbatim string.
    /// </summary>
    private static string Show(ReadOnlySpan<byte> bytes, ref int at)
    {
        var length = bytes[at..].IndexOf("\r\n"u8);
        var kind = (char)bytes[at];
        var line = Encoding.Latin1.GetString(bytes.Slice(at + 1, length - 1));
        at += length + 2;
        switch (kind)
        {
            case '$' or '=' when line != "-1":
                var value = bytes.Slice(at, int.Parse(line));
                at += value.Length + 2;
                return kind + Encoding.Latin1.GetString(value);
            case '*' or '%' or '~' or '>' when line != "-1":
                var items = new List<string>();
                for (var left = int.Parse(line) * (kind == '%' ? 2 : 1); left > 0; left--)
                    items.Add(Show(bytes, ref at));
                var all = string.Join(' ', items);
                return kind switch
                {
                    '*' => $"[{all}]",
                    '%' => $"{{{all}}}",
                    '~' => $"~({all})",
                    _ => $">({all})",
                };
            default:
                return kind == '_' || line == "-1" && kind is '$' or '*' ? "nil" : kind + line;
        }
    }
}
