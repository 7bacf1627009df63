using System.Net;
using Amazon.Runtime;
using Amazon.S3.Model;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A bucket on an S3 server. Translates the errors of its requests.</summary>
internal sealed record S3Bucket(ExactKeyS3Client Client, string Name)
{
    public const string Scheme = "s3://";

    private const string InvalidResponse = "the server's response is not valid";

    /// <summary>Whether an ETag that looks like a digest may be something else.</summary>
    public bool HasOpaqueETags { get; init; }

    public string UrlOf(string key) => $"{Scheme}{Name}/{key}";

    /// <summary>Throws if the bucket is missing or closed, or if the server does not answer.</summary>
    public Task<ListObjectsV2Response> RequireAsync(CancellationToken cancel)
    {
        var request = new ListObjectsV2Request { BucketName = Name, MaxKeys = 1 };
        return CallAsync("", () => Client.ListObjectsV2Async(request, cancel), cancel);
    }

    /// <summary>Requests a setting. Returns null if it is not set, or if the server has no such feature.</summary>
    public Task<T?> FindAsync<T>(string key, Func<Task<T>> request, CancellationToken cancel)
        where T : class =>
        CallAsync(
            key,
            async () =>
            {
                try
                {
                    return await request();
                }
                catch (AmazonServiceException refusal) when (IsUnset(refusal))
                {
                    return (T?)null;
                }
            },
            cancel
        );

    public async Task<T> CallAsync<T>(string key, Func<Task<T>> request, CancellationToken cancel)
    {
        try
        {
            return await request();
        }
        catch (AmazonServiceException refusal)
        {
            var why = refusal.StatusCode switch
            {
                HttpStatusCode.NotFound => Errno.NoEntry,
                HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized => Errno.AccessDenied,
                _ => Errno.InputOutput,
            };
            var text =
                refusal.StatusCode >= HttpStatusCode.Ambiguous ? refusal.Message
                : refusal.InnerException is HttpRequestException or IOException ? ErrorText.Of(refusal.InnerException)
                : InvalidResponse;
            throw new EosException(why, $"{UrlOf(key)}: {text}");
        }
        catch (ProcessAWSCredentialException)
        {
            throw new EosException(
                Errno.AccessDenied,
                $"{UrlOf(key)}: the profile's credential_process returned no credentials"
            );
        }
        catch (Exception failure)
            when (failure
                    is AmazonClientException
                        or HttpRequestException
                        or IOException
                        or TimeoutException
                        or OperationCanceledException
                && !cancel.IsCancellationRequested
            )
        {
            var text = failure is AmazonClientException ? InvalidResponse : ErrorText.Of(failure);
            throw new EosException(Errno.InputOutput, $"{UrlOf(key)}: {text}");
        }
    }

    private static bool IsUnset(AmazonServiceException refusal) =>
        refusal.StatusCode == HttpStatusCode.NotImplemented
        || refusal.ErrorCode is "NoSuchObjectLockConfiguration"
        || refusal
            is {
                StatusCode: HttpStatusCode.NotFound,
                ErrorCode: not ("NoSuchBucket" or "NoSuchKey" or "NoSuchVersion")
            };
}
