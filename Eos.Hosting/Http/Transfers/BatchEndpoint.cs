using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Handles the POST of a <see cref="ReplicaBatch"/> at the data port.</summary>
internal static class BatchEndpoint
{
    public static bool Serves(HttpRequest request) =>
        HttpMethods.IsPost(request.Method) && request.ContentType == ReplicaBatch.MediaType;

    /// <exception cref="EosException">EINVAL: the body is not a valid batch.</exception>
    public static async Task RunAsync(HttpContext http, DataServer server)
    {
        if (http.Request.ContentLength is not (> 0 and <= ReplicaBatch.MaxBytes and var length))
            throw new EosException(
                Errno.Invalid,
                $"a batch needs a Content-Length of 1 to {ReplicaBatch.MaxBytes} bytes"
            );
        var body = GC.AllocateUninitializedArray<byte>((int)length);
        await http.Request.Body.ReadExactlyAsync(body, http.RequestAborted);
        var outcomes = await ReplicaBatch.RunAsync(server, ReplicaBatch.Read(body), http.RequestAborted);
        var answer = ReplicaBatch.Outcomes.Encode(outcomes);
        http.Response.ContentLength = answer.Length;
        await http.Response.Body.WriteAsync(answer, http.RequestAborted);
    }
}
