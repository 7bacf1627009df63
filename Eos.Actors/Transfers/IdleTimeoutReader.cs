using System.IO.Pipelines;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Bytes of a client that may be slow, but not silent: each single wait for them is limited. A limit of the average
/// rate leaves a client that dies after many bytes connected for hours.
/// </summary>
internal sealed class IdleTimeoutReader(PipeReader bytes, TimeSpan timeout, CancellationToken cancel) : IDisposable
{
    private readonly CancellationTokenSource _limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);

    /// <exception cref="EosException">ETIMEDOUT: nothing has come for too long.</exception>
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
