using System.Net;
using System.Net.Sockets;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>A port that listens on loopback, and on all interfaces only while plain traffic is allowed.</summary>
/// <param name="allInterfaces">The wildcard address of IPv4 or IPv6.</param>
internal sealed class PlainEndPoint(DefaultEndPoint loopback, IPAddress allInterfaces)
    : IPEndPoint(loopback.Address, loopback.Port)
{
    public DefaultEndPoint Loopback => loopback;

    public IPAddress AllInterfaces => allInterfaces;
}

/// <summary>Creates Kestrel's listener for a <see cref="PlainEndPoint"/>.</summary>
internal sealed class PlainPortListeners(IConnectionListenerFactory sockets, NetworkGuard network, ILogger log)
    : IConnectionListenerFactory,
        IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => endpoint is PlainEndPoint;

    public async ValueTask<IConnectionListener> BindAsync(
        EndPoint endpoint,
        CancellationToken cancellationToken = default
    )
    {
        var port = (PlainEndPoint)endpoint;
        var first = await sockets.BindAsync(port.Loopback, cancellationToken);
        return new Listener(first, port.AllInterfaces, sockets, network, log);
    }

    private sealed class Listener(
        IConnectionListener first,
        IPAddress allInterfaces,
        IConnectionListenerFactory sockets,
        NetworkGuard network,
        ILogger log
    ) : IConnectionListener
    {
        /// <summary>The last listener is the current one. Earlier ones own the buffers of their connections.</summary>
        private readonly List<IConnectionListener> _listeners = [first];
        private readonly SemaphoreSlim _binding = new(1);
        private bool _allowsPlain;
        private bool _isUnbound;

        public EndPoint EndPoint { get; } = first.EndPoint;

        /// <summary>Kestrel calls this from a single loop, which it ends by <see cref="UnbindAsync"/>.</summary>
        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                var changed = network.PlainChanged;
                if (_allowsPlain != network.AllowsPlain)
                    await RebindAsync();
                try
                {
                    return await _listeners[^1].AcceptAsync(changed);
                }
                catch (OperationCanceledException) when (changed.IsCancellationRequested)
                {
                    // The next round moves the port.
                }
            }
        }

        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            await _binding.WaitAsync(CancellationToken.None);
            _isUnbound = true;
            _binding.Release();
            await _listeners[^1].UnbindAsync(cancellationToken);
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var listener in _listeners)
                await listener.DisposeAsync();
        }

        private async Task RebindAsync()
        {
            var loopback = (IPEndPoint)EndPoint;
            _allowsPlain = !_allowsPlain;
            await _binding.WaitAsync();
            try
            {
                if (_isUnbound)
                    return;
                await _listeners[^1].UnbindAsync();
                _listeners.Add(await sockets.BindAsync(_allowsPlain ? new(allInterfaces, loopback.Port) : loopback));
            }
            catch (Exception e) when (_allowsPlain && e is AddressInUseException or SocketException)
            {
                log.LogWarning("port {Port} stays on loopback: {Text}", loopback.Port, ErrorText.Of(e));
                _listeners.Add(await sockets.BindAsync(loopback));
            }
            finally
            {
                _binding.Release();
            }
        }
    }
}
