using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;

namespace Eos.Kernel;

/// <summary>
/// A TLS stream that moves many records with one system call. <see cref="SslStream"/> alone sends and receives each
/// record of 16 KiB by itself, which wakes the other side each time. An idle connection holds no buffer.
/// </summary>
internal sealed class BatchingTlsStream(Stream connection) : SslStream(new RecordStream(connection))
{
    private const int RecordBytes = 16 << 10;
    private const int BufferBytes = 256 << 10;

    /// <summary>The data whose records fit into one buffer.</summary>
    private const int BatchBytes = BufferBytes - RecordBytes;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        buffer.Length > RecordBytes
            ? WriteBatchesAsync(buffer, cancellationToken)
            : base.WriteAsync(buffer, cancellationToken);

    private async ValueTask WriteBatchesAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        var records = (RecordStream)InnerStream;
        for (var at = 0; at < bytes.Length; at += BatchBytes)
        {
            var batch = bytes.Slice(at, Math.Min(BatchBytes, bytes.Length - at));
            records.BeginBatch();
            await base.WriteAsync(batch, cancel).ConfigureAwait(false);
            await records.SendBatchAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>The connection below TLS. It reads all that has arrived, and collects the writes of a batch.</summary>
    private sealed class RecordStream(Stream connection) : ForwardStream
    {
        private readonly Stream _input = PipeReader
            .Create(connection, new StreamPipeReaderOptions(bufferSize: BufferBytes, useZeroByteReads: true))
            .AsStream();
        private readonly PipeWriter _batch = PipeWriter.Create(connection, new(minimumBufferSize: BufferBytes));
        private bool _isCollecting;

        public override bool CanWrite => true;

        /// <remarks>If the batch fails, TLS has lost records, and the connection is of no further use.</remarks>
        public void BeginBatch() => _isCollecting = true;

        public ValueTask<FlushResult> SendBatchAsync(CancellationToken cancel)
        {
            _isCollecting = false;
            return _batch.FlushAsync(cancel);
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!_isCollecting)
                return connection.WriteAsync(buffer, cancellationToken);

            _batch.Write(buffer.Span);
            return default;
        }

        public override Task FlushAsync(CancellationToken cancellationToken) =>
            connection.FlushAsync(cancellationToken);

        public override void Flush() => connection.Flush();

        public override async ValueTask DisposeAsync()
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            await base.DisposeAsync().ConfigureAwait(false);
        }

        /// <remarks>The pipes are not completed, because a running call may still use their buffers.</remarks>
        protected override void Dispose(bool disposing)
        {
            if (disposing)
                connection.Dispose();
            base.Dispose(disposing);
        }
    }
}
