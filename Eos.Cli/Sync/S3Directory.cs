using System.Collections.Concurrent;
using System.Net;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Api;
using Eos.Kernel;
using ObjectAttributes = Eos.Api.ObjectAttributes;

namespace Eos.Cli.Sync;

/// <summary>A sync source that presents the keys under a prefix of an S3 bucket as a directory.</summary>
/// <param name="prefix">The key prefix, which is empty or ends with a slash.</param>
internal sealed class S3Directory(AmazonS3Client client, string bucket, string prefix, DefaultEntryFactory entryFactory)
    : ISyncSource
{
    public const string Scheme = "s3://";

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The ETags from the listing, which each download must match.</summary>
    private readonly ConcurrentDictionary<string, string> _etags = [];

    private bool OwnsClient { get; init; }

    /// <summary>Opens a URL as the entry with the empty name. Credentials never come from a metadata service.</summary>
    public static S3Directory Connect(string url, string? endpoint, DefaultEntryFactory bare)
    {
        endpoint ??= Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL");
        if (!Uri.TryCreate(endpoint, UriKind.Absolute, out var parsed) || parsed.Scheme is not ("http" or "https"))
            throw new EosException(
                Errno.Invalid,
                $"{url}: specify --endpoint or AWS_ENDPOINT_URL, such as https://s3.example.org"
            );
        if (url[Scheme.Length..].Split('/', 2) is not [{ Length: > 0 } bucket, .. var rest])
            throw new EosException(Errno.Invalid, $"{url}: the URL has no bucket name");
        var config = new AmazonS3Config
        {
            ServiceURL = endpoint,
            AuthenticationRegion = Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? "us-east-1",
            ForcePathStyle = true,
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            Timeout = ReadTimeout,
        };
        var prefix = rest is [{ Length: > 0 } given] ? given.TrimEnd('/') + "/" : "";
        return new(new AmazonS3Client(FindCredentials(), config), bucket, prefix, bare) { OwnsClient = true };
    }

    public string PathOf(string name) => $"{Scheme}{bucket}/{prefix}{name}";

    public Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel) =>
        Task.FromResult<SyncEntry?>(entryFactory.Directory(name));

    public ISyncSource Open(SyncEntry directory) =>
        new S3Directory(
            client,
            bucket,
            directory.Name.Length == 0 ? prefix : $"{prefix}{directory.Name}/",
            entryFactory
        );

    public async Task<List<SyncEntry>> ListAsync(CancellationToken cancel)
    {
        var (folders, objects) = (new List<string>(), new List<(string Name, S3Object Object)>());
        var request = new ListObjectsV2Request
        {
            BucketName = bucket,
            Prefix = prefix,
            Delimiter = "/",
            Encoding = EncodingType.Url,
        };
        do
        {
            var page = await CallAsync("", () => client.ListObjectsV2Async(request, cancel), cancel);
            folders.AddRange((page.CommonPrefixes ?? []).Select(folder => NameOf(folder)[..^1]));
            objects.AddRange((page.S3Objects ?? []).Select(one => (NameOf(one.Key), one)));
            request.ContinuationToken =
                page.IsTruncated == true
                    ? page.NextContinuationToken
                        ?? throw new EosException(Errno.BadMessage, $"{PathOf("")}: the listing is truncated")
                    : null;

            string NameOf(string key) =>
                (page.Encoding == EncodingType.Url ? WebUtility.UrlDecode(key) : key)[prefix.Length..];
        } while (request.ContinuationToken is not null);

        if (prefix.Length > 0 && folders.Count + objects.Count == 0)
            throw new EosException(Errno.NoEntry, $"{PathOf("")}: no key has this prefix");
        var taken = folders.ToHashSet();
        objects.ForEach(one => _etags[one.Name] = one.Object.ETag);
        return
        [
            .. folders
                .Distinct()
                .Select(name => RejectInvalidName(name, isTaken: false) ?? entryFactory.Directory(name)),
            .. from one in objects
            where one is not { Name: "", Object.Size: 0 }
            select RejectInvalidName(one.Name, taken.Contains(one.Name))
                ?? entryFactory.File(
                    one.Name,
                    one.Object.Size ?? 0,
                    one.Object.LastModified?.ToUniversalTime() ?? DateTime.UnixEpoch
                ),
        ];
    }

    public async Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel)
    {
        var key = prefix + file.Name;
        var response = await CallAsync(
            file.Name,
            () =>
                client.GetObjectAsync(
                    new()
                    {
                        BucketName = bucket,
                        Key = key,
                        EtagToMatch = _etags[file.Name],
                    },
                    cancel
                ),
            cancel
        );
        try
        {
            var tags =
                response.TagCount > 0
                    ? (
                        await CallAsync(
                            file.Name,
                            () => client.GetObjectTaggingAsync(new() { BucketName = bucket, Key = key }, cancel),
                            cancel
                        )
                    ).Tagging
                    : null;
            return new CheckedStream(PathOf(file.Name), (long)file.Size, ReadSomeAsync, response.Dispose)
            {
                Attributes = Gateway.GatewayProtocol.NoOptions.SetItems(
                    AttributesOf(response, tags ?? []).Where(one => !string.IsNullOrEmpty(one.Value))
                ),
            };
        }
        catch
        {
            response.Dispose();
            throw;
        }

        async ValueTask<int> ReadSomeAsync(long offset, Memory<byte> into, CancellationToken stop)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
            limit.CancelAfter(ReadTimeout);
            return await CallAsync(
                file.Name,
                () => response.ResponseStream.ReadAsync(into, limit.Token).AsTask(),
                stop
            );
        }
    }

    public void Dispose()
    {
        if (OwnsClient)
            client.Dispose();
    }

    private static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private static AWSCredentials FindCredentials()
    {
        if ((Variable("AWS_ACCESS_KEY_ID"), Variable("AWS_SECRET_ACCESS_KEY")) is ({ } id, { } secret))
            return Variable("AWS_SESSION_TOKEN") is { } token
                ? new SessionAWSCredentials(id, secret, token)
                : new BasicAWSCredentials(id, secret);
        var name = Variable("AWS_PROFILE");
        if (
            new SharedCredentialsFile(Variable("AWS_SHARED_CREDENTIALS_FILE")).TryGetProfile(
                name ?? "default",
                out var profile
            ) && profile.Options is { AccessKey: { } key, SecretKey: { } hidden } options
        )
            return options.Token is { } session
                ? new SessionAWSCredentials(key, hidden, session)
                : new BasicAWSCredentials(key, hidden);
        return name is null
            ? new AnonymousAWSCredentials()
            : throw new EosException(Errno.AccessDenied, $"the profile '{name}' has no access key");
    }

    private static Dictionary<string, string> AttributesOf(GetObjectResponse response, List<Tag> tags)
    {
        string[] headers =
        [
            "Content-Type",
            "Cache-Control",
            "Content-Disposition",
            "Content-Encoding",
            "Content-Language",
        ];
        var attributes = headers.ToDictionary(
            name => ObjectAttributes.Header + name.ToLowerInvariant(),
            name => response.Headers[name]
        );
        foreach (var name in response.Metadata.Keys)
            attributes[ObjectAttributes.Header + name.ToLowerInvariant()] = response.Metadata[name];
        attributes[ObjectAttributes.Header + "expires"] = response.ExpiresString;
        attributes[ObjectAttributes.ETag] = response.ETag.Trim('"');
        attributes[ObjectAttributes.Tags] = string.Join(
            '&',
            tags.Select(tag => $"{Uri.EscapeDataString(tag.Key)}={Uri.EscapeDataString(tag.Value)}")
        );
        return attributes;
    }

    /// <summary>Returns a failed entry if the name cannot be used for a file or directory, otherwise null.</summary>
    private SyncEntry? RejectInvalidName(string name, bool isTaken) =>
        isTaken || name is "" or "." or ".." || name.Contains('\0', StringComparison.Ordinal)
            ? DefaultEntryFactory.Failed(
                name,
                new EosException(
                    Errno.Invalid,
                    $"{PathOf(name)}: skipped because "
                        + (isTaken ? "a directory has the same name" : "its name is not a valid file name")
                )
            )
            : null;

    private async Task<T> CallAsync<T>(string name, Func<Task<T>> request, CancellationToken cancel)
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
                HttpStatusCode.PreconditionFailed => Errno.TryAgain,
                _ => Errno.InputOutput,
            };
            throw new EosException(
                why,
                $"{PathOf(name)}: {(why == Errno.TryAgain ? "has changed while it was copied" : refusal.Message)}"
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
            throw new EosException(Errno.InputOutput, $"{PathOf(name)}: {ErrorText.Of(failure)}");
        }
    }
}
