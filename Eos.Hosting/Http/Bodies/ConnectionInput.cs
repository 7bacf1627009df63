using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;

namespace Eos.Host.Http;

/// <summary>
/// Presents a reset connection or a truncated TLS record as the end of the input. Kestrel then rejects the incomplete
/// request. An exception would leave its body reader in an invalid state, which it logs as a fault of the server.
/// </summary>
internal sealed class ConnectionInput(PipeReader input) : PipeReader
{
    private static readonly ReadResult End = new(ReadOnlySequence<byte>.Empty, isCanceled: false, isCompleted: true);

    private bool _isCut;

    /// <summary>Whether the last bytes were read without an advance, as Kestrel does with an incomplete body.</summary>
    private bool _holdsLastBytes;

    /// <summary>The connection middleware. Runs after TLS.</summary>
    public static Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Transport = new Transport(
            new ConnectionInput(connection.Transport.Input),
            connection.Transport.Output
        );
        return next(connection);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_isCut || _holdsLastBytes)
            return Cut();
        try
        {
            var result = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
            _holdsLastBytes = result.IsCompleted;
            return result;
        }
        catch (IOException)
        {
            return Cut();
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        if (_isCut || _holdsLastBytes)
        {
            result = Cut();
            return true;
        }

        try
        {
            var hasResult = input.TryRead(out result);
            _holdsLastBytes = result.IsCompleted;
            return hasResult;
        }
        catch (IOException)
        {
            result = Cut();
            return true;
        }
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _holdsLastBytes = false;
        if (!_isCut)
            input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => input.Complete(exception);

    private ReadResult Cut()
    {
        _isCut = true;
        return End;
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
