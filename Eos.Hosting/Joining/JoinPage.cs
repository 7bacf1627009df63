using Eos.Host.Http;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host;

/// <summary>Serves <c>POST /join</c> at the HTTP port.</summary>
internal static class JoinPage
{
    private const int MaxRequestBytes = 4096;

    /// <param name="invitations">Null while the node is starting.</param>
    public static async Task AnswerAsync(HttpContext http, Invitations? invitations)
    {
        try
        {
            if (
                !HttpMethods.IsPost(http.Request.Method)
                || http.Request.ContentLength is not (> 0 and <= MaxRequestBytes)
            )
                throw new EosException(Errno.Invalid, "this endpoint is only for 'eos server --join'");
            if (invitations is null)
                throw new EosException(Errno.TryAgain, "the node is starting");
            var message = new byte[http.Request.ContentLength.Value];
            await http.Request.Body.ReadExactlyAsync(message, http.RequestAborted);
            await http.Response.Body.WriteAsync(await invitations.AdmitAsync(message), http.RequestAborted);
        }
        catch (EosException refusal)
        {
            await HttpFailure.WriteRawErrorAsync(http, refusal.Why, refusal.Message);
        }
    }
}
