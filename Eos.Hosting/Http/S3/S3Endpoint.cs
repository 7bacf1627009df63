using System.Security.Cryptography;
using System.Text.Json;
using System.Xml.Linq;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>Serves the S3 ports: resolves the bucket, authenticates the caller and sends error responses.</summary>
internal sealed class S3Endpoint(
    S3Dependencies dependencies,
    WebIdentityVerifier identities,
    HttpMeter meter,
    ILogger log
)
{
    public const string RequestId = "x-amz-request-id";

    private readonly AccessKeys _keys = new(dependencies);

    public async Task RunAsync(HttpContext http)
    {
        using var measured = meter.Begin("s3", http);
        http.Response.Headers[RequestId] = RandomNumberGenerator.GetHexString(16);

        // No "100 Continue" precedes the response to an empty body, so botocore would misread the next one.
        if (http.Request is { ContentLength: 0, Headers.Expect.Count: > 0 })
            http.Response.Headers.Connection = "close";
        try
        {
            await ServeAsync(http);
        }
        catch (Exception) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort(); // The client has disconnected.
        }
        catch (Exception failure) when (ToS3Error(failure) is { } error)
        {
            log.LogDebug(
                "{Method} {Path}: {Code}: {Text}",
                http.Request.Method,
                http.Request.Path,
                error.Code,
                error.Message
            );
            await WriteErrorAsync(http, error);
        }
    }

    private static S3Error? ToS3Error(Exception failure) =>
        failure switch
        {
            S3Error error => error,
            EosException refusal => S3Error.From(refusal),
            BadHttpRequestException { StatusCode: 408 } => new(400, "RequestTimeout", "the client sends too slowly"),
            BadHttpRequestException => S3Error.Incomplete("the request is malformed or ended early"),
            _ => null,
        };

    private async Task ServeAsync(HttpContext http)
    {
        var request = new S3Request(
            http.Request.Method,
            http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget,
            http.Request.Headers.Select(header => (header.Key, header.Value.ToString())),
            dependencies.Settings.Domains
        );
        if (StsRequest.IsOne(request))
        {
            await ServeStsAsync(http, request);
            return;
        }

        if (UnsupportedRequests.IsForMinioAdmin(request))
        {
            await RejectMinioAdminAsync(http);
            return;
        }

        // Probes are unsigned, and must not depend on a bucket that any user can create.
        var isProbe = IsHealthCheck(request) && request.Header("authorization") is null && !HasSignedUrl(request);
        if (!isProbe && dependencies.Buckets.GetCached(request) is { } guess)
        {
            try
            {
                await ServeAsync(http, request, guess);
                return;
            }
            catch (StaleBucketException)
            {
                // No response has been written yet, so retry with a fresh lookup.
            }
        }

        var bucket =
            isProbe || request.Bucket.Length == 0
                ? null
                : await dependencies.Buckets.FindAsync(request.Bucket, http.RequestAborted);
        if (bucket is null && IsHealthCheck(request))
            await dependencies.RootClient.StatAsync("/eos", http.RequestAborted);
        else
            await ServeAsync(http, request, bucket);
    }

    /// <summary>Checks for the MinIO health probes of <c>mc ready</c> and Helm charts, which get 200 or 503.</summary>
    private static bool IsHealthCheck(S3Request request) =>
        request
            is {
                Method: "GET" or "HEAD",
                Bucket: "minio",
                Key: "health/live" or "health/ready" or "health/cluster" or "health/cluster/read"
            };

    /// <summary>Responds to errors in the format of STS and IAM, whose clients cannot read that of S3.</summary>
    private async Task ServeStsAsync(HttpContext http, S3Request request)
    {
        try
        {
            var call = new S3Call(http, request, dependencies, null, await dependencies.Names.ReadAsync());
            await new StsActions(call, _keys, identities, log).RunAsync();
        }
        catch (Exception failure) when (ToS3Error(failure) is { } error)
        {
            SetErrorHeaders(http, error);
            await StsXml.AnswerErrorAsync(http.Response, error);
        }
    }

    /// <summary>Responds in JSON, the error format of MinIO's admin API.</summary>
    private static Task RejectMinioAdminAsync(HttpContext http)
    {
        var error = new S3Error(501, "NotImplemented", "Eos does not support MinIO's admin API; use the 'eos' command");
        SetErrorHeaders(http, error);
        http.Response.ContentType = "application/json";
        return http.Response.WriteAsync(
            JsonSerializer.Serialize(new { error.Code, error.Message }),
            http.RequestAborted
        );
    }

    private static bool HasSignedUrl(S3Request request) => request.Has("X-Amz-Signature") || request.Has("Signature");

    private async Task ServeAsync(HttpContext http, S3Request request, Bucket? bucket)
    {
        var call = new S3Call(http, request, dependencies, null, await dependencies.Names.ReadAsync())
        {
            RequestedBucket = bucket,
        };
        if (HttpMethods.IsOptions(request.Method))
        {
            Cors.AnswerPreflight(call);
            return;
        }

        Cors.AddHeaders(call);
        if (request is { Method: "POST", Key: "", Bucket.Length: > 0 } && S3Routes.SubresourceOf(request) == "")
        {
            await FormUpload.RunAsync(call, _keys);
            return;
        }

        var signer = await Signer.CheckAsync(request, call.Now, id => _keys.FindAsync(http, id, request.Headers));
        dependencies.KeyUses.Add(signer, http);
        if (
            request.Header("x-amz-expected-bucket-owner") is { } owner
            && bucket is not null
            && owner != $"{bucket.Owner.Uid}"
        )
            throw S3Error.Denied("the bucket owner does not match x-amz-expected-bucket-owner");
        await S3Routes.Find(request, dependencies.RequiresEncryption())(call with { Signer = signer });
    }

    private static async Task WriteErrorAsync(HttpContext http, S3Error error)
    {
        var response = http.Response;
        if (response.HasStarted && response.ContentLength is not null)
        {
            http.Abort();
            return;
        }

        if (!response.HasStarted)
            SetErrorHeaders(http, error);
        if (HttpMethods.IsHead(http.Request.Method))
            return;
        await S3Xml.AnswerAsync(
            response,
            new XElement(
                "Error",
                new XElement("Code", error.Code),
                new XElement("Message", DavXml.Printable(error.Message)),
                S3Xml.Optional("Condition", error.Condition),
                new XElement("Resource", http.Request.Path.ToUriComponent()),
                new XElement("RequestId", response.Headers[RequestId].ToString())
            )
        );
    }

    private static void SetErrorHeaders(HttpContext http, S3Error error)
    {
        var headers = http.Response.Headers;
        foreach (var name in headers.Keys.Where(name => name != RequestId && !Cors.IsHeader(name)).ToList())
            headers.Remove(name);
        http.Response.StatusCode = error.Status;
        foreach (var (name, value) in error.Headers)
            headers[name] = value;
        if (http.Request.Headers.Expect.Count > 0)
            headers.Connection = "close"; // The request body may never arrive.
    }
}
