using Eos.Client;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.XRootD;

/// <summary>Runs a request handler and sends its response, either directly or as a delayed response.</summary>
/// <param name="blocks">Checks whether handling a request may block the thread.</param>
internal sealed class RequestRunner(RootPort port, Func<Request, bool> blocks)
{
    private const int DelayedResponseSeconds = 1800;

    private const ConfigureAwaitOptions SuppressThrowing =
        ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    /// <summary>
    /// Runs a handler and announces a delayed response if it is slow. A client that receives nothing for a minute
    /// reconnects and resends its request, which would then run twice.
    /// </summary>
    public async Task AnswerAsync(Request request, ResponseWriter writer, Func<Task<Reply?>> work)
    {
        var answering = RunHandlerAsync(request, work);
        var timeout = HasChunkedResponse(request.Code) ? Timeout.InfiniteTimeSpan : port.Settings.AnnounceAfter;
        await ((Task)answering).WaitAsync(timeout).ConfigureAwait(SuppressThrowing);
        if (answering.IsCompleted)
        {
            if (await answering is { } reply && !IsWithheld(request, reply))
                await writer.SendAsync(request.StreamId, reply);
            return;
        }
        await Task.WhenAll(
            writer.SendAsync(request.StreamId, Reply.WaitForResponse(DelayedResponseSeconds)),
            answering
        );
        if (await answering is { } late && !IsWithheld(request, late))
            await writer.SendAsync(0, late.AsAttention(request.StreamId));
    }

    /// <summary>Runs a handler and converts its exceptions to error or redirect responses.</summary>
    public async Task<Reply?> RunHandlerAsync(Request request, Func<Task<Reply?>> work)
    {
        using var span = Traces.AreCollected ? Traces.BeginRequest($"root {request.Code}") : null;
        try
        {
            // Disk I/O and logins block, so yield to let the caller announce a delayed response.
            if (blocks(request))
                await Task.Yield();
            return await work();
        }
        catch (RoutedException routed)
        {
            return Reply.Redirect(RootHost.Format(routed.To.Host), routed.To.Port);
        }
        catch (EosException refusal)
        {
            return Reply.Error(refusal.Why, refusal.Message);
        }
        catch (RootException refusal)
        {
            return Reply.Error(refusal.Number, refusal.Message);
        }
        catch (Exception fault) when (fault is not (InvalidDataException or IOException or OperationCanceledException))
        {
            port.Log.LogError(fault, "root:// request {Code} failed", request.Code);
            return Reply.Error(RootError.Server, "internal server error; see the server log");
        }
    }

    /// <summary>
    /// Checks whether a reply is the error of a change to an open file on a stopping node. The connection is about to
    /// end, and after that the client library reports a successful close without sending it. Without a reply, the
    /// library instead reopens the file and resends the request, or else fails the close too.
    /// </summary>
    private bool IsWithheld(Request request, Reply reply) =>
        port.Stopping.IsCancellationRequested
        && reply.Status == ResponseStatus.Error
        && request.Code
            is RequestCode.Sync
                or RequestCode.Write
                or RequestCode.PageWrite
                or RequestCode.WriteVector
                or RequestCode.Truncate
                or RequestCode.Checkpoint;

    /// <summary>Checks whether a request has a chunked response or can be resent safely.</summary>
    private static bool HasChunkedResponse(RequestCode code) =>
        code is RequestCode.Read or RequestCode.PageRead or RequestCode.ReadVector or RequestCode.List;
}
