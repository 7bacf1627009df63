using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Eos.Benchmarks;

/// <summary>A relay that delays all bytes equally in both directions. Connection setup is not delayed.</summary>
internal sealed class SlowLink : IAsyncDisposable
{
    private readonly TimeSpan _oneWayDelay;
    private readonly Socket _listener;
    private readonly CancellationTokenSource _shutdown = new();
    private readonly Task _accepting;
    private readonly (byte[] Old, byte[] New)[] _swaps;
    private readonly NetworkNamespace? _farNetwork;

    /// <param name="swaps">Byte sequences and their replacements, used to point redirects at other relays.</param>
    public SlowLink(EndPoint near, EndPoint far, TimeSpan roundTrip, params (byte[] Old, byte[] New)[] swaps)
        : this(CreateSocket(near), near, far, roundTrip, farNetwork: null, swaps) { }

    /// <param name="listener">An unbound socket, which may belong to another network.</param>
    /// <param name="farNetwork">The network of the far end, or null for that of this process.</param>
    public SlowLink(
        Socket listener,
        EndPoint near,
        EndPoint far,
        TimeSpan roundTrip,
        NetworkNamespace? farNetwork,
        params (byte[] Old, byte[] New)[] swaps
    )
    {
        _oneWayDelay = roundTrip / 2;
        _swaps = swaps;
        _farNetwork = farNetwork;
        _listener = listener;
        _listener.Bind(near);
        _listener.Listen();
        _accepting = AcceptAsync(far);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    public static SlowLink To(int port, TimeSpan roundTrip) =>
        new(new IPEndPoint(IPAddress.Loopback, 0), new IPEndPoint(IPAddress.Loopback, port), roundTrip);

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _shutdown.Dispose();
    }

    private static Socket CreateSocket(EndPoint endpoint) =>
        new(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);

    private async Task RelayAsync(Socket near, EndPoint place)
    {
        using (near)
        {
            using var far = _farNetwork is null ? CreateSocket(place) : await _farNetwork.CreateSocketAsync(place);
            await far.ConnectAsync(place);
            if (place is IPEndPoint)
                near.NoDelay = far.NoDelay = true;
            await Task.WhenAny(ForwardAsync(near, far), ForwardAsync(far, near));
        }
    }

    private Task ForwardAsync(Socket from, Socket to)
    {
        var onTheWay = Channel.CreateBounded<(long Left, byte[] Bytes)>(1024);
        return Task.WhenAll(ReceiveAsync(), DeliverAsync());

        async Task ReceiveAsync()
        {
            var buffer = new byte[64 << 10];
            try
            {
                while (await from.ReceiveAsync(buffer) is > 0 and var length)
                    await onTheWay.Writer.WriteAsync(
                        (Stopwatch.GetTimestamp(), _swaps.Aggregate(buffer[..length], Swap))
                    );
            }
            finally
            {
                onTheWay.Writer.Complete();
            }
        }

        async Task DeliverAsync()
        {
            await foreach (var (left, bytes) in onTheWay.Reader.ReadAllAsync())
            {
                if (_oneWayDelay - Stopwatch.GetElapsedTime(left) is { Ticks: > 0 } rest)
                    await Task.Delay(rest);
                await to.SendAsync(bytes);
            }
        }
    }

    private static byte[] Swap(byte[] bytes, (byte[] Old, byte[] New) swap)
    {
        var (old, wanted) = swap;
        if (bytes.AsSpan().IndexOf(old) is not (>= 0 and var at))
            return bytes;
        return old.Length == wanted.Length
            ? [.. bytes[..at], .. wanted, .. Swap(bytes[(at + old.Length)..], swap)]
            : throw new InvalidOperationException(
                "the replacement bytes must have the same length as the original bytes"
            );
    }

    private async Task AcceptAsync(EndPoint far)
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptAsync(_shutdown.Token), far);
    }
}
