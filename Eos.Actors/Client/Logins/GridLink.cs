using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Authenticates with a token or a proxy, and only to nodes that use TLS. A node closes the connection when the
/// credential expires, and the link then continues with the renewed one from the same file. It is connected only while
/// it is in use, so it need not be disposed. This class is thread-safe.
/// </summary>
/// <param name="read">Reads the credential's file, or returns null. It may block.</param>
internal sealed class GridLink(IReadOnlyList<Uri> nodes, GridCredential credential, Func<string, byte[]?> read)
    : IRoutedLink
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1),
        ReadTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a rejected credential is not presented again.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private static readonly TransferSettings DefaultTransfer = ClientSettings
        .From(new Settings(Settings.Reference, "eos.client"))
        .Transfer;

    private readonly Lock _lock = new();
    private GridCredential _credential = credential;
    private GatewayLink? _connection;
    private (EosException Error, Instant At)? _rejection;
    private int _runningCalls;
    private bool _wasUsed;
    private bool _isDisposed;

    /// <summary>A certificate authority to trust in addition to the system's, or null.</summary>
    public X509Certificate2? Authority { get; init; }

    /// <inheritdoc cref="GatewayLink.Notices"/>
    public Action<string>? Notices { get; init; }

    public TransferSettings Transfer => DefaultTransfer;

    /// <summary>The credential that is presented now.</summary>
    public GridCredential Credential => Volatile.Read(ref _credential);

    /// <summary>Whether the link is in use, and no node has rejected its credential.</summary>
    public bool IsConnected => Volatile.Read(ref _connection) is { IsClosed: false };

    public bool IsAnswering => Volatile.Read(ref _connection) is IRoutedLink { IsAnswering: true };

    public static bool UsesTls(Uri node) => node.Scheme == Uri.UriSchemeHttps;

    public void Notify(string text) => Notices?.Invoke(text);

    public async ValueTask<Claim> ProveAsync(Claim claim, CancellationToken cancel)
    {
        var presented = Credential;
        try
        {
            return await ProveOnceAsync(claim, cancel);
        }
        catch (EosException rejected) when (rejected.RejectsCredentials)
        {
            if (!await TryRenewAsync(presented, cancel))
                throw;
        }

        return await ProveOnceAsync(claim, cancel);
    }

    /// <summary>Sends a request, and sends it again if the credential is renewed before the response.</summary>
    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        var (isAnswered, hasParts) = (false, false);
        while (!isAnswered && await CanConnectAsync(request.Head.Claim, cancel))
        {
            var connection = BeginCall();
            try
            {
                // The gateway would continue the walk in the middle, but a new connection needs its first part.
                if (hasParts)
                    connection.CancelWalk(request.Head.Op);
                await foreach (var reply in connection.AskAsync(request, cancel))
                {
                    hasParts |= reply is TreePart;
                    isAnswered = reply is IFinal or Stalled;
                    yield return reply;
                }
            }
            finally
            {
                EndCall();
            }
        }
    }

    public async ValueTask<Stream> ConnectAsync(DnsEndPoint dataPort, CancellationToken cancel)
    {
        // Only a connected link knows whether a reverse proxy is in between.
        await ProveAsync(Claim.Nobody, cancel);
        var connection = BeginCall();
        try
        {
            return await ((IRoutedLink)connection).ConnectAsync(dataPort, cancel);
        }
        finally
        {
            EndCall();
        }
    }

    public ValueTask DisposeAsync()
    {
        GatewayLink? connection;
        lock (_lock)
        {
            _isDisposed = true;
            connection = _connection;
            _connection = null;
        }

        return connection?.DisposeAsync() ?? default;
    }

    private async ValueTask<Claim> ProveOnceAsync(Claim claim, CancellationToken cancel)
    {
        var connection = BeginCall();
        var current = Credential;
        try
        {
            var proved = await connection.ProveAsync(claim, cancel);
            var hasOtherToken = claim.Token.Length > 0 && claim.Token != current.Text;
            return hasOtherToken ? proved : proved with { Token = current.IsEosToken ? current.Text : "" };
        }
        catch (EosException error)
        {
            // The connection has ended for good.
            lock (_lock)
            {
                if (_connection == connection)
                {
                    _connection = null;
                    _rejection = (error, SystemClock.Instance.Now);
                }
            }

            throw;
        }
        finally
        {
            EndCall();
        }
    }

    /// <summary>Hides a rejection, because it would wrongly say that an earlier attempt has changed nothing.</summary>
    private async ValueTask<bool> CanConnectAsync(Claim claim, CancellationToken cancel)
    {
        try
        {
            await ProveAsync(claim, cancel);
            return true;
        }
        catch (EosException)
        {
            return false;
        }
    }

    /// <summary>Replaces a rejected credential. Returns false if its file has no other.</summary>
    private async Task<bool> TryRenewAsync(GridCredential rejected, CancellationToken cancel)
    {
        var reading = Task.Run(() => rejected.ReadRenewed(read), cancel);
        await ((Task)reading.WaitAsync(ReadTimeout, cancel)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        var renewed = reading.IsCompleted ? await reading : null;
        lock (_lock)
        {
            if (_credential == rejected && renewed is not null && _connection is null)
            {
                _credential = renewed;
                _rejection = null;
            }

            return _credential != rejected;
        }
    }

    /// <summary>Returns the connection, which stays open until <see cref="EndCall"/>.</summary>
    private GatewayLink BeginCall()
    {
        lock (_lock)
        {
            if (_isDisposed)
                throw new EosException(Errno.NoNetwork, "the connection to Eos is closed");
            if (_rejection is var (error, at) && SystemClock.Instance.Now - at < RetryDelay)
                throw new EosException(error.Why, error.Message) { RejectsCredentials = error.RejectsCredentials };

            if (_connection is null)
            {
                List<Uri> secure = [.. nodes.Where(UsesTls)];
                _connection =
                    secure.Count > 0
                        ? _credential.Connect(secure, Authority, Notices)
                        : throw new EosException(Errno.AccessDenied, $"{_credential} is sent only to https:// nodes");
                _ = CloseWhenIdleAsync(_connection);
            }

            _runningCalls++;
            return _connection;
        }
    }

    private void EndCall()
    {
        lock (_lock)
        {
            _runningCalls--;
            _wasUsed = true;
        }
    }

    private async Task CloseWhenIdleAsync(GatewayLink connection)
    {
        do await Task.Delay(IdleTimeout).ConfigureAwait(false);
        while (!TryDetach(connection));
        await connection.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Gives up a connection unless it was used since the last call of this method.</summary>
    private bool TryDetach(GatewayLink connection)
    {
        lock (_lock)
        {
            if (_connection != connection)
                return true;
            if (_runningCalls == 0 && !_wasUsed)
                _connection = null;
            _wasUsed = false;
            return _connection is null;
        }
    }
}
