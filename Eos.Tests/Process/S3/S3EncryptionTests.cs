using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests SSE-S3 against one node whose data folder is declared to be encrypted.</summary>
public sealed class S3EncryptionTests : IAsyncLifetime
{
    private const string B = "bucket",
        NoDefault = "ServerSideEncryptionConfigurationNotFoundError";

    private static readonly ServerSideEncryptionMethod Aes = ServerSideEncryptionMethod.AES256;

    private readonly EosProcess _node = new();
    private S3User _ann = null!;

    private string DeclaredLink => _node.Scratch("declared");

    public async Task InitializeAsync()
    {
        await _node.StartAsync("--set", $"eos.node.encrypted-paths=[\"{_node.Data}\",\"{DeclaredLink}\"]");
        _ann = await CreateAsync(_node, 2001);
        await _ann.PutBucketAsync(B);
    }

    public async Task DisposeAsync()
    {
        _ann.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task SSE_S3_is_accepted_and_reported_only_while_encryption_is_required()
    {
        await AssertNotOfferedAsync();
        (await _node.CliAsync("encryption", "require")).MustBe(Errno.None, "success");

        await AssertUploadsAndCopiesAreMarkedAsync();
        await AssertFormsAreMarkedAsync();
        await AssertPoliciesTestTheHeaderAsync();
        await AssertTheDefaultAppliesAsync();
        await AssertAnUnencryptedDiskEndsTheClaimAsync();

        (await _node.CliAsync("encryption", "lift")).MustBe(Errno.None, "success");
        await AssertNotOfferedAsync();
        AssertUnmarked(await MethodOfAsync("marked"));
        AssertUnmarked((await _ann.PutAsync(B, "after", "text")).ServerSideEncryptionMethod);
    }

    private async Task AssertAnUnencryptedDiskEndsTheClaimAsync()
    {
        var disk = Directory.CreateDirectory(_node.Scratch("disk")).FullName;
        Directory.CreateSymbolicLink(DeclaredLink, disk);
        (await _node.CliAsync("fs", "add", "node1", disk)).MustBe(Errno.None, "");

        File.Delete(DeclaredLink);
        await Eventually.Is(() => MethodOfAsync("marked"), method => method != Aes, "the claim ends");
        Directory.CreateSymbolicLink(DeclaredLink, disk);
        await Eventually.Is(() => MethodOfAsync("marked"), method => method == Aes, "the claim returns");
    }

    private async Task AssertNotOfferedAsync()
    {
        await RefusedAsync("NotImplemented", PutAsync("refused", Aes));
        await RefusedAsync("NotImplemented", PutDefaultAsync(Aes));
        await RefusedAsync("NotImplemented", _ann.DeleteBucketEncryptionAsync(new() { BucketName = B }));
        using var nobody = DirectHttp.Client(Eventually.Timeout);
        using var form = await PostFormAsync(nobody, "AES256");
        Assert.Equal(501, (int)form.StatusCode);
        Assert.Null(await DefaultAsync());
    }

    private async Task AssertUploadsAndCopiesAreMarkedAsync()
    {
        Assert.Equal(Aes, (await PutAsync("marked", Aes)).ServerSideEncryptionMethod);
        AssertUnmarked((await _ann.PutAsync(B, "plain", "text")).ServerSideEncryptionMethod);
        Assert.Equal(Aes, await MethodOfAsync("marked"));
        AssertUnmarked(await MethodOfAsync("plain"));
        await RefusedAsync("NotImplemented", PutAsync("refused", ServerSideEncryptionMethod.AWSKMS));

        await _ann.CopyObjectAsync(B, "marked", B, "copy");
        AssertUnmarked(await MethodOfAsync("copy"));
        var ontoItself = new CopyObjectRequest
        {
            SourceBucket = B,
            SourceKey = "plain",
            DestinationBucket = B,
            DestinationKey = "plain",
            ServerSideEncryptionMethod = Aes,
        };
        Assert.Equal(Aes, (await _ann.CopyObjectAsync(ontoItself)).ServerSideEncryptionMethod);
        Assert.Equal(Aes, await MethodOfAsync("plain"));
    }

    private async Task AssertFormsAreMarkedAsync()
    {
        await _node.AllowAnonymousAsync();
        await _ann.PutBucketAclAsync(new() { BucketName = B, ACL = S3CannedACL.PublicReadWrite });
        using var nobody = DirectHttp.Client(Eventually.Timeout);
        using var refused = await PostFormAsync(nobody, "aws:kms");
        using var stored = await PostFormAsync(nobody, "AES256");

        Assert.Equal(501, (int)refused.StatusCode);
        Assert.Equal(["AES256"], stored.Headers.GetValues("x-amz-server-side-encryption"));
        Assert.Equal(Aes, await MethodOfAsync("form"));
    }

    private async Task AssertPoliciesTestTheHeaderAsync()
    {
        await _ann.PutBucketPolicyAsync(
            B,
            $$"""
            { "Statement": [ {
              "Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::{{B}}/*",
              "Condition": { "StringNotEquals": { "s3:x-amz-server-side-encryption": "AES256" } } } ] }
            """
        );
        await RefusedAsync("AccessDenied", PutAsync("refused", ServerSideEncryptionMethod.AWSKMS));
        await RefusedAsync("AccessDenied", _ann.PutAsync(B, "refused", "text"));
        await RefusedAsync("AccessDenied", _ann.InitiateMultipartUploadAsync(B, "refused"));

        var begun = await _ann.InitiateMultipartUploadAsync(
            new()
            {
                BucketName = B,
                Key = "parts",
                ServerSideEncryptionMethod = Aes,
            }
        );
        var part = await _ann.UploadPartAsync(
            new()
            {
                BucketName = B,
                Key = "parts",
                UploadId = begun.UploadId,
                PartNumber = 1,
                InputStream = new MemoryStream([1, 2, 3]),
            }
        );
        var completed = await _ann.CompleteMultipartUploadAsync(
            new()
            {
                BucketName = B,
                Key = "parts",
                UploadId = begun.UploadId,
                PartETags = [new(1, part.ETag)],
            }
        );
        Assert.Equal(Aes, begun.ServerSideEncryptionMethod);
        Assert.Equal(Aes, part.ServerSideEncryptionMethod);
        Assert.Equal(Aes, completed.ServerSideEncryptionMethod);
        Assert.Equal(Aes, await MethodOfAsync("parts"));
        await _ann.DeleteBucketPolicyAsync(B);
    }

    /// <summary>Tests the bucket's default encryption, which remains set afterward.</summary>
    private async Task AssertTheDefaultAppliesAsync()
    {
        await RefusedAsync("NotImplemented", PutDefaultAsync(ServerSideEncryptionMethod.AWSKMS));
        await PutDefaultAsync(Aes);
        Assert.Equal(Aes, await DefaultAsync());
        Assert.Equal(Aes, (await _ann.PutAsync(B, "by-default", "text")).ServerSideEncryptionMethod);

        await _ann.DeleteBucketEncryptionAsync(new() { BucketName = B });
        Assert.Null(await DefaultAsync());
        AssertUnmarked((await _ann.PutAsync(B, "by-default", "text")).ServerSideEncryptionMethod);
        await PutDefaultAsync(Aes);
    }

    /// <summary>The SDK returns an empty method if a response has no header.</summary>
    private static void AssertUnmarked(ServerSideEncryptionMethod? method) => Assert.Equal("", method?.Value ?? "");

    private Task<PutObjectResponse> PutAsync(string key, ServerSideEncryptionMethod method) =>
        _ann.PutAsync(B, key, "text", request => request.ServerSideEncryptionMethod = method);

    private async Task<HttpResponseMessage> PostFormAsync(HttpClient http, string algorithm)
    {
        using var form = new MultipartFormDataContent
        {
            { new StringContent("form"), "key" },
            { new StringContent(algorithm), "x-amz-server-side-encryption" },
            { new StringContent("text"), "file", "name" },
        };
        return await http.PostAsync($"http://{_node.Status.S3}/{B}", form);
    }

    private Task<PutBucketEncryptionResponse> PutDefaultAsync(ServerSideEncryptionMethod method)
    {
        var rule = new ServerSideEncryptionRule
        {
            ServerSideEncryptionByDefault = new() { ServerSideEncryptionAlgorithm = method },
        };
        return _ann.PutBucketEncryptionAsync(
            new()
            {
                BucketName = B,
                ServerSideEncryptionConfiguration = new() { ServerSideEncryptionRules = [rule] },
            }
        );
    }

    private async Task<ServerSideEncryptionMethod?> DefaultAsync()
    {
        try
        {
            var found = await _ann.GetBucketEncryptionAsync(new() { BucketName = B });
            var rule = found.ServerSideEncryptionConfiguration?.ServerSideEncryptionRules?.Single();
            return rule?.ServerSideEncryptionByDefault.ServerSideEncryptionAlgorithm;
        }
        catch (AmazonS3Exception missing) when (missing.ErrorCode == NoDefault)
        {
            return null;
        }
    }

    private async Task<ServerSideEncryptionMethod?> MethodOfAsync(string key) =>
        (await _ann.GetObjectMetadataAsync(B, key)).ServerSideEncryptionMethod;
}
