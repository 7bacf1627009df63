using System.Buffers;
using System.IO.Pipelines;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads a client's data with a timeout on each read, so slow clients are fine but idle ones fail. A limit on the
/// average rate would keep a client that dies after a large transfer connected for hours.
/// </summary>
internal sealed class IdleTimeoutReader(PipeReader bytes, TimeSpan timeout, CancellationToken cancel) : IDisposable
{
    private readonly CancellationTokenSource _limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);

    /// <exception cref="EosException">ETIMEDOUT if no data arrived within the timeout.</exception>
    public async ValueTask<ReadResult> ReadAsync()
    {
        try
        {
            _limit.CancelAfter(timeout);
            var read = await bytes.ReadAsync(_limit.Token);
            _limit.CancelAfter(Timeout.InfiniteTimeSpan);
            return read;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new EosException(Errno.TimedOut, $"the client has sent nothing for {timeout.TotalSeconds:0} s");
        }
    }

    /// <summary>Passes all data of a source on, as it arrives.</summary>
    /// <param name="minBytes">The bytes to collect in the source's buffer before they are passed on.</param>
    public static async Task ReadAllAsync(
        PipeReader source,
        TimeSpan timeout,
        Func<ReadOnlySequence<byte>, Task> take,
        CancellationToken cancel,
        int minBytes = 0
    )
    {
        using var reader = new IdleTimeoutReader(source, timeout, cancel);
        while (true)
        {
            var read = await reader.ReadAsync();
            if (read is { IsCompleted: false, IsCanceled: false } && read.Buffer.Length < minBytes)
            {
                source.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            try
            {
                await take(read.Buffer);
            }
            finally
            {
                // Advance even after a failure: the server drains the rest, so that the client can read the error.
                source.AdvanceTo(read.Buffer.End);
            }

            if (read.IsCompleted)
                return;
            if (read.IsCanceled)
                throw new OperationCanceledException("the transfer was cancelled", cancel);
        }
    }

    public void AdvanceTo(SequencePosition consumed) => bytes.AdvanceTo(consumed);

    public void AdvanceTo(SequencePosition consumed, SequencePosition examined) => bytes.AdvanceTo(consumed, examined);

    public void Dispose() => _limit.Dispose();
}
