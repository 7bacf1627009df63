using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.XRootD;

/// <summary>Runs the work of a request and sends its answer, at once or after announcing it.</summary>
/// <param name="blocks">Whether the work of a request may block its thread.</param>
internal sealed class RequestRunner(RootPort port, Func<Request, bool> blocks)
{
    private const int LateAnswerSeconds = 1800;

    private const ConfigureAwaitOptions Quietly =
        ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    /// <summary>
    /// A client that hears nothing for a minute connects again and repeats its request, which would then happen twice.
    /// So an answer that takes long is announced.
    /// </summary>
    public async Task AnswerAsync(Request request, ResponseWriter writer, Func<Task<Reply?>> work)
    {
        var answering = ExplainAsync(request, work);
        var timeout = IsAnsweredInParts(request.Code) ? Timeout.InfiniteTimeSpan : port.Settings.AnnounceAfter;
        await ((Task)answering).WaitAsync(timeout).ConfigureAwait(Quietly);
        if (answering.IsCompleted)
        {
            if (await answering is { } reply)
                await writer.SendAsync(request.Stream, reply);
            return;
        }
        await Task.WhenAll(writer.SendAsync(request.Stream, Reply.WaitForAnswer(LateAnswerSeconds)), answering);
        if (await answering is { } late)
            await writer.SendAsync(0, late.AsAttention(request.Stream));
    }

    /// <summary>Does the work, and turns its refusal or fault into an answer.</summary>
    public async Task<Reply?> ExplainAsync(Request request, Func<Task<Reply?>> work)
    {
        using var span = Traces.AreCollected ? Traces.BeginRequest($"root {request.Code}") : null;
        try
        {
            // Disks and logins block their thread, and the client may have to be told.
            if (blocks(request))
                await Task.Yield();
            return await work();
        }
        catch (RoutedException routed)
        {
            return Reply.Redirect(RootHost.Write(routed.To.Host), routed.To.Port);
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
            port.Log.LogError(fault, "root:// {Code} has failed", request.Code);
            return Reply.Error(RootError.Server, "an error of the server, which its log explains");
        }
    }

    /// <summary>These send their answer in parts, or are asked again without harm.</summary>
    private static bool IsAnsweredInParts(RequestCode code) =>
        code is RequestCode.Read or RequestCode.PageRead or RequestCode.ReadVector or RequestCode.List;
}
