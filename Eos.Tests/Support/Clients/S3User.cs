using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>The AWS SDK's S3 client with a user's key and with retries disabled.</summary>
/// <param name="authority">The authority to trust at a TLS port, or null for a port without TLS.</param>
internal sealed class S3User(string place, AWSCredentials key, X509Certificate2? authority = null)
    : Cli.Sync.ExactKeyS3Client(
        key,
        new AmazonS3Config
        {
            ServiceURL = authority is null ? $"http://{place}" : $"https://{place}",
            HttpClientFactory = authority is null
                ? null
                : new Cli.Sync.S3HttpClientFactory(Eventually.Timeout) { IsOwn = true, Authority = authority },
            ForcePathStyle = true,
            MaxErrorRetry = 0,
            AuthenticationRegion = "us-east-1",
        }
    )
{
    private readonly AWSCredentials _key = key;

    public string Id { get; } = key is BasicAWSCredentials ? key.GetCredentials().AccessKey : "";

    public string Secret { get; } = key is BasicAWSCredentials ? key.GetCredentials().SecretKey : "";

    public static S3User Nobody(EosProcess node) => new(node.Status.S3, new AnonymousAWSCredentials());

    public static async Task<S3User> CreateAsync(EosProcess node, uint uid)
    {
        var made = await node.CliAsync("s3", "key", "add", "--user", $"{uid}", "--group", $"{uid}");
        var lines = made.MustBe(Errno.None, "").Output.Split('\n', '=');
        return new(node.Status.S3, new BasicAWSCredentials(lines[1], lines[3]));
    }

    public static async Task RefusedAsync(string code, Task request) =>
        Assert.Equal(code, (await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => request)).ErrorCode);

    public Task<PutObjectResponse> PutAsync(
        string bucket,
        string name,
        string text,
        Action<PutObjectRequest>? more = null
    )
    {
        var request = new PutObjectRequest
        {
            BucketName = bucket,
            Key = name,
            ContentBody = text,
        };
        more?.Invoke(request);
        return PutObjectAsync(request);
    }

    /// <summary>Presigns a request for a bucket with parameters that the SDK does not offer.</summary>
    /// <param name="query">Parameters that a version 2 signature does not cover.</param>
    public string PresignBucket(string method, string bucket, string query)
    {
        var (signer, end) = (_key.GetCredentials(), DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds());
        var token = signer.UseToken ? $"x-amz-security-token:{signer.Token}\n" : "";
        var signature = Host.Http.SignatureV2.Sign(signer.SecretKey, $"{method}\n\n\n{end}\n{token}/{bucket}");
        return $"{Config.ServiceURL.TrimEnd('/')}/{bucket}?{query}&AWSAccessKeyId={signer.AccessKey}&Expires={end}"
            + $"&Signature={Uri.EscapeDataString(signature)}"
            + (signer.UseToken ? $"&x-amz-security-token={signer.Token}" : "");
    }

    public Task BlockAsync(string bucket, PublicAccessBlockConfiguration flags) =>
        PutPublicAccessBlockAsync(new() { BucketName = bucket, PublicAccessBlockConfiguration = flags });

    public async Task<string> ReadAsync(string bucket, string name, string? version = null) =>
        System.Text.Encoding.UTF8.GetString(await ReadBytesAsync(bucket, name, version));

    public async Task<byte[]> ReadBytesAsync(string bucket, string name, string? version = null)
    {
        using var answer = await GetObjectAsync(bucket, name, version);
        using var bytes = new MemoryStream();
        await answer.ResponseStream.CopyToAsync(bytes);
        return bytes.ToArray();
    }

    public async Task<IEnumerable<string>> KeysAsync(string bucket) =>
        (await ListObjectsV2Async(new() { BucketName = bucket })).S3Objects?.Select(one => one.Key) ?? [];

    /// <summary>Uploads the parts in reverse order.</summary>
    /// <returns>The request that completes the upload.</returns>
    public async Task<CompleteMultipartUploadRequest> PutPartsAsync(
        string bucket,
        string name,
        byte[] bytes,
        int partSize = 5 << 20
    )
    {
        var upload = await InitiateMultipartUploadAsync(bucket, name);
        var completion = new CompleteMultipartUploadRequest
        {
            BucketName = bucket,
            Key = name,
            UploadId = upload.UploadId,
        };
        foreach (var (index, part) in bytes.Chunk(partSize).Index().Reverse())
        {
            var request = new UploadPartRequest
            {
                BucketName = bucket,
                Key = name,
                UploadId = upload.UploadId,
                PartNumber = index + 1,
                InputStream = new MemoryStream(part),
            };
            completion.AddPartETags(await UploadPartAsync(request));
        }

        return completion;
    }
}
