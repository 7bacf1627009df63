using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>The AWS SDK's STS client for an explicit endpoint, with retries disabled.</summary>
internal sealed class StsUser(string place, AWSCredentials key)
    : AmazonSecurityTokenServiceClient(
        key,
        new AmazonSecurityTokenServiceConfig
        {
            ServiceURL = $"http://{place}",
            MaxErrorRetry = 0,
            AuthenticationRegion = "us-east-1",
        }
    )
{
    public const string AnyRole = "arn:aws:iam:::role/any";

    /// <summary>Creates a stored key with the options of <c>s3 key add</c>.</summary>
    public static async Task<BasicAWSCredentials> AddKeyAsync(EosProcess node, params string[] options) =>
        KeyIn((await node.CliAsync(["s3", "key", "add", .. options])).MustBe(Errno.None, "").Output);

    public static BasicAWSCredentials KeyIn(string output)
    {
        var parts = output.Split('\n', '=');
        return new(parts[1], parts[3]);
    }

    /// <summary>Builds a policy from the JSON fields of its statements, in which ' stands for ".</summary>
    public static string PolicyOf(params IEnumerable<string> statements) =>
        $"{{'Version':'2012-10-17','Statement':[{{{string.Join("},{", statements)}}}]}}".Replace('\'', '"');

    public static async Task<Credentials> AssumeAsync(
        string place,
        AWSCredentials key,
        string? policy = null,
        int seconds = 900
    )
    {
        using var sts = new StsUser(place, key);
        var request = new AssumeRoleRequest
        {
            RoleArn = AnyRole,
            RoleSessionName = "test",
            Policy = policy,
            DurationSeconds = seconds,
            ExternalId = "catalog",
            Tags = [new() { Key = "table", Value = "runs" }],
        };
        return (await sts.AssumeRoleAsync(request)).Credentials;
    }

    /// <summary>Returns the error code of an S3 or STS request, or an empty string if it succeeds.</summary>
    public static async Task<string> ErrorOfAsync(Task request)
    {
        try
        {
            await request;
            return "";
        }
        catch (AmazonServiceException error)
        {
            return error.ErrorCode;
        }
    }
}
