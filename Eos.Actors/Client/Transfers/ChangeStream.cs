using System.IO.Pipelines;
using Eos.Fst;
using Eos.Transfers;

namespace Eos.Client;

/// <summary>Streams the changes to one file to its data server in a single request. Not thread-safe.</summary>
internal sealed class ChangeStream
{
    /// <summary>The keep-alive interval, well below the servers' idle timeout.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    /// <summary>Held while a change or a keep-alive is written.</summary>
    private readonly SemaphoreSlim _writing = new(1);
    private readonly Pipe _changes = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly Task<string?> _sent;
    private bool _isComplete;

    public ChangeStream(Transfer transfer, Gateway.GatewayProtocol.Redirect redirect)
    {
        Open = redirect;
        MinOffset = SignedCapability.Peek(redirect.Capability)?.Lineage is null ? 0 : (long)redirect.Size;
        _sent = SendAsync(transfer, redirect);
        _ = KeepAliveAsync();
    }

    /// <summary>The lowest offset that the server lets this request change.</summary>
    public long MinOffset { get; }

    /// <summary>The update or new file that this request commits.</summary>
    public Gateway.GatewayProtocol.Redirect Open { get; }

    /// <summary>Whether the request has failed. If so, <see cref="CommitAsync"/> throws the error.</summary>
    public bool HasFailed => _sent.IsFaulted;

    public async Task WriteAsync(Func<Stream, ValueTask> write, CancellationToken cancel)
    {
        await _writing.WaitAsync(cancel);
        try
        {
            if (!_isComplete)
                await write(_changes.Writer.AsStream(leaveOpen: true));
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Commits all changes. For a new file, returns the capability that keeps it open.</summary>
    /// <exception cref="TransferFault">The server rejected the changes or is unreachable.</exception>
    public async Task<string?> CommitAsync(CancellationToken cancel)
    {
        await WriteAsync(
            _ =>
            {
                _isComplete = true;
                return _changes.Writer.CompleteAsync();
            },
            cancel
        );
        return await _sent.WaitAsync(cancel);
    }

    /// <summary>Aborts the request, so that the server discards uncommitted changes.</summary>
    public async Task AbortAsync()
    {
        await _abort.CancelAsync();
        await Task.WhenAny(_sent);
    }

    /// <summary>Sends empty writes periodically, because servers disconnect idle clients.</summary>
    private async Task KeepAliveAsync()
    {
        while (await Task.WhenAny(_sent, Task.Delay(KeepAliveInterval)) != _sent)
            await WriteAsync(to => UpdateFrames.WriteAsync(to, 0, default, default), default);
    }

    private async Task<string?> SendAsync(Transfer transfer, Gateway.GatewayProtocol.Redirect redirect)
    {
        try
        {
            var patched = await transfer.PatchAsync(redirect, _changes.Reader.AsStream(leaveOpen: true), _abort.Token);
            return patched.Handle;
        }
        finally
        {
            await _changes.Reader.CompleteAsync();
        }
    }
}
