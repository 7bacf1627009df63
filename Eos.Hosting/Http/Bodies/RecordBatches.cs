using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Eos.Host.Http;

/// <summary>
/// Sends the TLS records of one flush with one system call. Kestrel would send each record of 16 KiB by itself, which
/// wakes the client each time.
/// </summary>
internal static class RecordBatches
{
    /// <summary>The connection middleware that runs before TLS.</summary>
    public static Task CollectAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var records = new RecordOutput(connection.Transport.Output);
        connection.Features.Set(records);
        connection.Transport = new Transport(connection.Transport.Input, records);
        return next(connection);
    }

    /// <summary>The connection middleware that runs after TLS. It does nothing on a plain connection.</summary>
    public static Task SendAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var (input, output) = (connection.Transport.Input, connection.Transport.Output);
        if (connection.Features.Get<RecordOutput>() is { } records && records != output)
            connection.Transport = new Transport(input, new PlainOutput(output, records));
        return next(connection);
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private abstract class ForwardingOutput(PipeWriter inner) : PipeWriter
    {
        public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

        public override long UnflushedBytes => inner.UnflushedBytes;

        protected PipeWriter Inner => inner;

        public override void Advance(int bytes) => inner.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);
    }

    private sealed class RecordOutput(PipeWriter socket) : ForwardingOutput(socket)
    {
        public bool IsCollecting { get; set; }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            IsCollecting ? default : Inner.FlushAsync(cancellationToken);
    }

    private sealed class PlainOutput(PipeWriter tls, RecordOutput records) : ForwardingOutput(tls)
    {
        /// <remarks>The caller waits for the socket as before, so a slow client still limits the memory.</remarks>
        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            FlushResult result;
            records.IsCollecting = true;
            try
            {
                result = await Inner.FlushAsync(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                records.IsCollecting = false;
            }

            await records.FlushAsync(cancellationToken).ConfigureAwait(false);
            return result;
        }
    }
}
