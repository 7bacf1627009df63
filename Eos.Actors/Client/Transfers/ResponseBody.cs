using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Reads the body of a data port's response. Server failures throw <see cref="TransferFault"/>.</summary>
/// <param name="timeout">The timeout of each read. The time between reads does not count.</param>
internal sealed class ResponseBody(
    Redirect from,
    HttpResponseMessage response,
    Stream body,
    TimeSpan timeout,
    DataPortWatchdog watchdog
) : IDisposable
{
    private readonly CancellationTokenSource _limit = new();

    private FsId Server => from.Locations.FirstOrDefault();

    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
    {
        using var forwarded = cancel.UnsafeRegister(limit => ((CancellationTokenSource)limit!).Cancel(), _limit);
        DataPortWatchdog.Wait? wait = null;
        try
        {
            var reading = body.ReadAsync(into, _limit.Token);
            if (reading.IsCompleted)
                return await reading;
            wait = watchdog.Watch(from.Host, from.Port, Server, _limit);
            _limit.CancelAfter(timeout);
            var read = await reading;
            _limit.CancelAfter(Timeout.InfiniteTimeSpan);
            return read;
        }
        catch (Exception broken) when (broken is IOException or HttpRequestException)
        {
            throw Fault(Errno.InputOutput, $"the transfer broke off: {ErrorText.Of(broken)}");
        }
        catch (OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            // The errno of a broken connection would let the mount take this for an idle download that was closed.
            var text = wait?.Loss is { } loss ? $": {loss.Text}" : $" sent no data for {timeout.TotalSeconds:0} s";
            throw Fault(Errno.TimedOut, $"{from.Host}:{from.Port}{text}");
        }
        finally
        {
            wait?.Dispose();
        }
    }

    public void Dispose()
    {
        response.Dispose();
        _limit.Dispose();
    }

    private TransferFault Fault(Errno why, string text) => new(Server, why, text);
}
