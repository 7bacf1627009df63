using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;

namespace Eos.Tests.Support;

/// <summary>
/// A proxy network between nodes on one machine. Each node advertises its own loopback address and binds another port
/// behind the proxy. A connecting node sends its address first, so each direction between two nodes is a
/// <see cref="Link"/> that can be delayed or cut.
/// </summary>
internal sealed class Links : IDisposable
{
    private sealed record ProxyEndpoint(string Host, TcpListener Listener, int Behind)
    {
        public int Port => ((IPEndPoint)Listener.LocalEndpoint).Port;
    }

    private const int Pieces = 256;
    private readonly List<ProxyEndpoint> _places = [];
    private readonly ConcurrentDictionary<(int From, int To), Link> _links = new();
    private readonly ConcurrentDictionary<Socket, bool> _open = new();
    private readonly CancellationTokenSource _end = new();

    /// <summary>The number of nodes that have joined.</summary>
    public int Count => _places.Count;

    /// <summary>Adds a node, with a proxy in front of the port that it will bind, and returns its index.</summary>
    public int Join(int behind)
    {
        // All host addresses have the same length, so that none is a prefix of another.
        var place = new ProxyEndpoint(
            $"127.0.0.{11 + _places.Count}",
            new TcpListener(IPAddress.Parse($"127.0.0.{11 + _places.Count}"), 0),
            behind
        );
        place.Listener.Start();
        _places.Add(place);
        var node = _places.Count - 1;
        _ = AcceptAsync(node);
        return node;
    }

    /// <summary>Returns a node's advertised address as <c>host:port</c>.</summary>
    public string AddressOf(int node) => $"{_places[node].Host}:{_places[node].Port}";

    /// <summary>Returns the remoting settings that a node needs.</summary>
    public IReadOnlyList<(string Key, string Value)> SettingsOf(int node) =>
        [
            ("akka.remote.dot-netty.tcp.hostname", "127.0.0.1"),
            ("akka.remote.dot-netty.tcp.port", $"{_places[node].Behind}"),
            ("akka.remote.dot-netty.tcp.public-hostname", _places[node].Host),
            ("akka.remote.dot-netty.tcp.public-port", $"{_places[node].Port}"),
        ];

    public Link this[int from, int to] => _links.GetOrAdd((from, to), _ => new Link());

    public IEnumerable<Link> All =>
        from a in Enumerable.Range(0, Count)
        from b in Enumerable.Range(0, Count)
        where a != b
        select this[a, b];

    /// <summary>Cuts the given nodes off from all others; only outbound if <paramref name="oneWay"/>.</summary>
    public void Split(IReadOnlyCollection<int> side, bool oneWay = false)
    {
        foreach (var a in side)
        foreach (var b in Enumerable.Range(0, Count).Except(side))
        {
            this[a, b].Cut();
            if (!oneWay)
                this[b, a].Cut();
        }
    }

    public void Heal()
    {
        foreach (var link in All)
            link.Heal();
    }

    public void Dispose()
    {
        _end.Cancel();
        foreach (var place in _places)
            place.Listener.Stop();
        foreach (var socket in _open.Keys)
            socket.Dispose();
        _end.Dispose();
    }

    private async Task AcceptAsync(int node)
    {
        try
        {
            while (true)
                _ = ServeAsync(node, await _places[node].Listener.AcceptSocketAsync(_end.Token));
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The network was disposed.
        }
    }

    private async Task ServeAsync(int node, Socket near)
    {
        using var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        near.NoDelay = true;
        _open[near] = _open[far] = true;
        try
        {
            var hello = await HelloAsync(near);
            var opener = OpenerOf(hello);
            var (to, back) = opener < 0 ? (new Link(), new Link()) : (this[opener, node], this[node, opener]);
            await to.OpenAsync(_end.Token);
            await back.OpenAsync(_end.Token);
            await far.ConnectAsync(IPAddress.Loopback, _places[node].Behind, _end.Token);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            Task[] ways = [PumpAsync(near, far, to, hello, both.Token), PumpAsync(far, near, back, [], both.Token)];
            await Task.WhenAny(ways);
            await both.CancelAsync();
        }
        catch (Exception e)
            when (e is SocketException or OperationCanceledException or ObjectDisposedException or EndOfStreamException)
        {
            // One side closed, or the node is not listening. The other side is closed too.
        }
        finally
        {
            _open.TryRemove(near, out _);
            _open.TryRemove(far, out _);
            near.Dispose();
        }
    }

    /// <summary>Returns the node named in a TLS hello, or -1 if the hello names no node of this network.</summary>
    private int OpenerOf(byte[] hello) =>
        _places.FindIndex(place => hello.AsSpan().IndexOf(Encoding.ASCII.GetBytes($"p{place.Port}.{place.Host}")) >= 0);

    /// <summary>
    /// Reads the first TLS record, which names the connecting node. Its header has a type, a version and a two-byte
    /// length.
    /// </summary>
    private async Task<byte[]> HelloAsync(Socket from)
    {
        var head = new byte[5];
        await FillAsync(from, head);
        var length = BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(3));
        var rest = new byte[length];
        await FillAsync(from, rest);
        return [.. head, .. rest];
    }

    private async Task FillAsync(Socket from, Memory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var n = await from.ReceiveAsync(bytes, _end.Token);
            if (n == 0)
                throw new EndOfStreamException();
            bytes = bytes[n..];
        }
    }

    private static async Task PumpAsync(Socket from, Socket to, Link link, byte[] first, CancellationToken end)
    {
        var pieces = Channel.CreateBounded<(long Due, byte[] Bytes)>(Pieces);
        await Task.WhenAll(ReadAsync(), WriteAsync());

        async Task ReadAsync()
        {
            try
            {
                if (first.Length > 0)
                    await pieces.Writer.WriteAsync((Due(), first), end);
                var buffer = new byte[64 * 1024];
                while (await from.ReceiveAsync(buffer, end) is > 0 and var n)
                    await pieces.Writer.WriteAsync((Due(), buffer[..n]), end);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The connection was reset. Data in flight is still delivered.
            }
            finally
            {
                pieces.Writer.TryComplete();
            }
        }

        async Task WriteAsync()
        {
            await foreach (var (due, bytes) in pieces.Reader.ReadAllAsync(end))
            {
                var left = due - Environment.TickCount64;
                if (left > 0)
                {
                    using var way = new PeriodicTimer(TimeSpan.FromMilliseconds(left));
                    await way.WaitForNextTickAsync(end);
                }
                await link.OpenAsync(end);
                for (var rest = bytes.AsMemory(); !rest.IsEmpty; )
                    rest = rest[await to.SendAsync(rest, end)..];
            }
        }

        long Due() => Environment.TickCount64 + (long)link.NextDelay().TotalMilliseconds;
    }
}
