using System.Buffers;
using System.Globalization;
using Eos.Client;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Handles the body and the response of a small PUT that the gateway stores itself.</summary>
internal static class InlinePut
{
    /// <summary>Checks for a small body that is sent at once, and that no data server must verify.</summary>
    /// <remarks>Its memory is charged by address, because the uid would cost a request.</remarks>
    public static bool Accepts(HttpRequest request, UploadSender sender) =>
        request is { ContentLength: > 0, Headers.Expect.Count: 0 }
        && UploadPlan.WantsData(request.ContentLength, sender)
        && UpdateRange.Find(request) is null
        && !UploadChecks.OptionKeys.Any(request.Query.ContainsKey)
        && UploadHeaders.FileSums(request).Count + UploadHeaders.BodySums(request).Count == 0
        && BufferedBody.TryReserveUpload(request.HttpContext, VirtualIdentity.NobodyId, request.ContentLength.Value);

    /// <summary>Returns a copy of the body, which stays unread in case it must be relayed after all.</summary>
    /// <exception cref="EosException">The client is idle, too slow or gone.</exception>
    public static async Task<byte[]> PeekAsync(HttpContext http, TimeSpan timeout)
    {
        using var body = new IdleTimeoutReader(http.Request.BodyReader, timeout, http.RequestAborted);
        try
        {
            while (true)
            {
                var read = await body.ReadAsync();
                var bytes = read.IsCompleted ? read.Buffer.ToArray() : null;
                body.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (bytes is not null)
                    return bytes;
            }
        }
        catch (BadHttpRequestException failure)
        {
            var error = DataEndpoint.ToTransferError(failure, http)!;
            throw new EosException(error.Why, error.Text);
        }
    }

    /// <summary>Responds as a data port does to an upload.</summary>
    public static void Answer(HttpResponse response, IFinal stored)
    {
        if (stored is Status { Entry: var file })
        {
            FileHeaders.Write(response, new FileId(file.Id), file.Checksum, file.Attributes.Times.Modified);
            FileHeaders.WriteOwnCloudSum(response);
            response.Headers[UploadEndpoint.FileIdHeader] = file.Id.ToString(CultureInfo.InvariantCulture);
            response.Headers[FstProtocol.SizeHeader] = file.Size.ToString(CultureInfo.InvariantCulture);
        }

        UploadHeaders.Acknowledge(response);
        response.StatusCode = StatusCodes.Status201Created;
        response.ContentLength = 0;
    }
}
