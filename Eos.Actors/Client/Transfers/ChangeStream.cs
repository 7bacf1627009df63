using System.IO.Pipelines;
using Eos.Transfers;

namespace Eos.Client;

/// <summary>Changes of one file on their way to its server, as one request. Not thread-safe.</summary>
internal sealed class ChangeStream
{
    /// <summary>Well within the time that servers wait for a client.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    /// <summary>Held while a change, or what keeps the connection, is written.</summary>
    private readonly SemaphoreSlim _writing = new(1);
    private readonly Pipe _changes = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly Task<string?> _sent;
    private bool _isComplete;

    public ChangeStream(Transfer transfer, Gateway.GatewayProtocol.Redirect redirect)
    {
        _sent = SendAsync(transfer, redirect);
        _ = KeepAliveAsync();
    }

    /// <summary>Nothing more is taken; <see cref="CommitAsync"/> throws why.</summary>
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

    /// <summary>Returns when all changes count; of a new file, with the capability by which it is held.</summary>
    /// <exception cref="TransferFault">The server has refused them, or is gone.</exception>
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

    /// <summary>Breaks the request off, so that the server drops the changes unless they are committed.</summary>
    public async Task AbortAsync()
    {
        await _abort.CancelAsync();
        await Task.WhenAny(_sent);
    }

    /// <summary>A server gives up a client that is silent: between changes it gets some of no bytes.</summary>
    private async Task KeepAliveAsync()
    {
        while (await Task.WhenAny(_sent, Task.Delay(KeepAliveInterval)) != _sent)
            await WriteAsync(to => UpdateFrames.WriteAsync(to, 0, default, default), default);
    }

    private async Task<string?> SendAsync(Transfer transfer, Gateway.GatewayProtocol.Redirect redirect)
    {
        try
        {
            return await transfer.PatchAsync(redirect, _changes.Reader.AsStream(leaveOpen: true), _abort.Token);
        }
        finally
        {
            await _changes.Reader.CompleteAsync();
        }
    }
}
