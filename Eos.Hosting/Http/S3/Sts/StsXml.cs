using System.Xml.Linq;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Writes the responses of STS.</summary>
internal static class StsXml
{
    private const string Namespace = "https://sts.amazonaws.com/doc/2011-06-15/";

    public static Task AnswerAsync(HttpResponse response, string action, params object?[] result)
    {
        response.Headers.CacheControl = "no-store";
        var root = new XElement(
            $"{action}Response",
            new XElement($"{action}Result", result),
            new XElement("ResponseMetadata", RequestIdOf(response))
        );
        return S3Xml.AnswerAsync(response, root, Namespace);
    }

    public static Task AnswerErrorAsync(HttpResponse response, S3Error error)
    {
        var details = new XElement(
            "Error",
            new XElement("Type", error.Status == StatusCodes.Status503ServiceUnavailable ? "Receiver" : "Sender"),
            new XElement(
                "Code",
                error.Code is "InvalidAccessKeyId" or "InvalidToken" ? "InvalidClientTokenId" : error.Code
            ),
            new XElement("Message", DavXml.Printable(error.Message))
        );
        return S3Xml.AnswerAsync(response, new XElement("ErrorResponse", details, RequestIdOf(response)), Namespace);
    }

    private static XElement RequestIdOf(HttpResponse response) =>
        new("RequestId", response.Headers[S3Endpoint.RequestId].ToString());
}
