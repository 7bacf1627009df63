using System.Net;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>Uses the Unix sockets of local nodes until none responds, then switches to another transport.</summary>
internal sealed class FallbackTransport : IGatewayTransport
{
    private readonly Func<IGatewayTransport> _openFallback;
    private readonly SocketTransport _sockets;
    private readonly TaskCompletionSource _switched = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IGatewayTransport _current;
    private ITransportListener _user = null!;

    /// <param name="open">Opens the fallback transport. It is called only when needed.</param>
    public FallbackTransport(IReadOnlyList<string> paths, TimeSpan silence, Func<IGatewayTransport> open)
    {
        _openFallback = open;
        _current = _sockets = new SocketTransport(paths, silence, SwitchToFallback);
    }

    public void Start(ITransportListener user)
    {
        _user = user;
        _sockets.Start(user);
    }

    public void Send(object message) => _current.Send(message);

    public void SendAgain(object message) => _current.SendAgain(message);

    public async ValueTask<GatewayProtocol.Claim> ProveAsync(GatewayProtocol.Claim claim, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var credentials = _sockets.ProveAsync(claim, either.Token).AsTask();
        if (await Task.WhenAny(credentials, _switched.Task) == credentials)
            return await credentials;
        await either.CancelAsync();
        await _switched.Task;
        return claim;
    }

    public ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel) =>
        _current.ConnectAsync(dataPort, cancel);

    public ValueTask<LinkProblem?> DiagnoseAsync(CancellationToken cancel) => _current.DiagnoseAsync(cancel);

    public async ValueTask DisposeAsync()
    {
        await _sockets.DisposeAsync();
        if (_current != _sockets)
            await _current.DisposeAsync();
    }

    private void SwitchToFallback()
    {
        try
        {
            var other = _openFallback();
            other.Start(_user);
            _current = other;
            _switched.SetResult();
            _user.HandleNewGateway();
        }
        catch (Exception e)
        {
            _switched.TrySetException(new EosException(Errno.NoNetwork, $"no local node responds: {ErrorText.Of(e)}"));
            _user.HandleClosed();
        }
    }
}
