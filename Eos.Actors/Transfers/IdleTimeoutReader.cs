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

    public void AdvanceTo(SequencePosition consumed) => bytes.AdvanceTo(consumed);

    public void AdvanceTo(SequencePosition consumed, SequencePosition examined) => bytes.AdvanceTo(consumed, examined);

    public void Dispose() => _limit.Dispose();
}
