using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Represents an S3 error response, with its HTTP status and error code.</summary>
internal sealed class S3Error(int status, string code, string text) : Exception(text)
{
    public int Status => status;

    public string Code => code;

    /// <summary>Additional response headers.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>The header whose precondition has failed, or null for other errors.</summary>
    public string? Condition { get; private init; }

    public static S3Error Denied(string text) => new(403, "AccessDenied", text);

    public static S3Error Argument(string text) => new(400, "InvalidArgument", text);

    public static S3Error Request(string text) => new(400, "InvalidRequest", text);

    public static S3Error Malformed(string text) => new(400, "MalformedXML", text);

    public static S3Error Incomplete(string text) => new(400, "IncompleteBody", text);

    public static S3Error NotImplemented(string what) => new(501, "NotImplemented", $"{what} is not implemented");

    public static S3Error NoSuchKey() => new(404, "NoSuchKey", "there is no such key");

    public static S3Error NoSuchUpload() => new(404, "NoSuchUpload", "there is no such upload");

    /// <remarks>s3fs recognizes a replaced object by the spelling "pre-conditions" in the message.</remarks>
    public static S3Error Precondition(string header) =>
        new(412, "PreconditionFailed", $"one of the request's pre-conditions failed: {header}") { Condition = header };

    public static S3Error Mismatch() =>
        new(403, "SignatureDoesNotMatch", "the signature does not match the request and access key");

    public static S3Error From(EosException refusal)
    {
        var (status, code) = refusal.Why switch
        {
            Errno.NoEntry => (404, "NoSuchKey"),
            Errno.NotPermitted or Errno.AccessDenied or Errno.KeyExpired => (403, "AccessDenied"),
            Errno.ReadOnly when refusal.Reason == ErrorReason.ReadOnlyTree => (403, "AccessDenied"),
            Errno.QuotaExceeded => (403, "QuotaExceeded"),
            Errno.NoMedium => (403, "InvalidObjectState"),
            Errno.Invalid => (400, "InvalidArgument"),
            Errno.BadMessage => (400, "MalformedXML"),
            Errno.TooBig => (400, "InvalidRequest"),
            Errno.NameTooLong => (400, "KeyTooLongError"),
            Errno.FileTooLarge => (400, "EntityTooLarge"),
            Errno.NoSpace => (507, "InsufficientStorage"),
            _ => HttpFailure.StatusOf(refusal.Why) switch
            {
                409 or 412 => (409, "OperationAborted"),
                421 => (421, "MisdirectedRequest"),
                501 => (501, "NotImplemented"),
                408 or 503 => (503, "ServiceUnavailable"),
                _ => (500, "InternalError"),
            },
        };

        // The temporary name of an upload means nothing to the client.
        var text = Regex.Replace(
            refusal.Message,
            $@"({Regex.Escape(ObjectNames.Unpublished)}|{Regex.Escape(UploadNames.Part)}\w+-)\w+",
            "(upload)"
        );
        return new(status, code, $"{text} (errc={(int)refusal.Why})");
    }
}
