using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Eos.Tests.Support;
using static Eos.Tests.Processes.EarlierFolderTests;
using static Eos.Tests.Support.StsUser;

namespace Eos.Tests.Processes;

/// <summary>Runs the program of the last release and this build in turn on one data folder with S3 keys.</summary>
public sealed class KeyUpgradeTests
{
    private static readonly string[][] Limits =
    [
        [],
        ["--read-only"],
        ["--bucket=one"],
        ["--bucket=one", "--read-only"],
        ["--bucket=one", "--prefix=a/"],
        ["--bucket=one", "--prefix=a/", "--read-only"],
        ["--bucket=one", "--prefix=*"],
        ["--write-only"],
    ];

    private static readonly string[] Buckets = ["one", "two"],
        Folders = ["a/", "*/", "b/"];

    private static readonly string Reading = PolicyOf("'Effect':'Allow','Action':'s3:GetObject','Resource':'*'");

    [Fact]
    public async Task Keys_keep_their_rights_and_sessions_through_an_upgrade_and_a_rollback()
    {
        var release = await ReleaseTests.RunAsync("./eos build --last-release");
        await using var node = new EosProcess { Program = release };
        await node.StartAsync();
        var keys = await PrepareAsync(node);
        var rights = await FindRightsAsync(node, keys);
        Assert.Equal(keys.Count, rights.Distinct().Count());

        await RestartAsync(node, EosProcess.ThisBuild);
        Assert.Equal(rights, await FindRightsAsync(node, keys));
        var session = await AssumeAsync(node.Status.S3, keys[0], Reading);
        Assert.Equal("", await ReadWithAsync(node, session));

        await RestartAsync(node, release);
        Assert.Equal("", await ReadWithAsync(node, session));
        Assert.Equal("", await ReadWithAsync(node, keys[0]));

        await RestartAsync(node, EosProcess.ThisBuild);
        await MustAsync(node, "upgrade finish");
        Assert.Equal(rights, await FindRightsAsync(node, keys));
        Assert.Equal("", await ReadWithAsync(node, await AddKeyAsync(node, "--user=2001", $"--policy-text={Reading}")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => RestartAsync(node, release));
        await Eventually.True(() => node.Log.Contains("has format 10"), "the release names the format");
    }

    private static async Task<List<BasicAWSCredentials>> PrepareAsync(EosProcess node)
    {
        var keys = new List<BasicAWSCredentials>();
        foreach (var options in Limits)
            keys.Add(await AddKeyAsync(node, ["--user=2001", .. options]));
        using var owner = new S3User(node.Status.S3, keys[0]);
        foreach (var bucket in Buckets)
        {
            await owner.PutBucketAsync(bucket);
            foreach (var folder in Folders)
                await owner.PutAsync(bucket, folder + "f", "text");
        }

        return keys;
    }

    private static async Task RestartAsync(EosProcess node, string program)
    {
        await node.StopAsync();
        node.Program = program;
        await node.StartAsync("--set", $"akka.remote.dot-netty.tcp.port={node.Status.Remoting.Split(':')[^1]}");
    }

    private static async Task<string> ReadWithAsync(EosProcess node, AWSCredentials key)
    {
        using var s3 = new S3User(node.Status.S3, key);
        return await ErrorOfAsync(s3.ReadAsync("one", "a/f"));
    }

    /// <summary>Returns for each key the requests that are not denied.</summary>
    private static async Task<List<string>> FindRightsAsync(EosProcess node, List<BasicAWSCredentials> keys)
    {
        var rights = new List<string>();
        foreach (var key in keys)
        {
            using var s3 = new S3User(node.Status.S3, key);
            var allowed = (await s3.ListBucketsAsync()).Buckets.ConvertAll(row => row.BucketName);
            foreach (var (name, send) in Buckets.SelectMany(bucket => RequestsOf(s3, bucket)))
            {
                if (
                    await Record.ExceptionAsync(send)
                    is not (DeleteObjectsException or AmazonS3Exception { StatusCode: HttpStatusCode.Forbidden })
                )
                    allowed.Add(name);
            }

            rights.Add(string.Join(", ", allowed));
        }

        return rights;
    }

    private static IEnumerable<(string Name, Func<Task> Send)> RequestsOf(S3User s3, string bucket)
    {
        yield return ($"head {bucket}", () => s3.HeadBucketAsync(new() { BucketName = bucket }));
        yield return ($"create {bucket}", () => s3.PutBucketAsync(bucket));
        yield return ($"remove {bucket}", () => s3.DeleteBucketAsync(bucket));
        yield return ($"list {bucket}", () => s3.KeysAsync(bucket));
        yield return ($"read policy {bucket}", () => s3.GetBucketPolicyAsync(bucket));
        yield return ($"remove policy {bucket}", () => s3.DeleteBucketPolicyAsync(bucket));
        yield return ($"remove rules {bucket}", () => s3.DeleteLifecycleConfigurationAsync(bucket));
        foreach (var folder in Folders)
        {
            var (file, other, at) = (folder + "f", folder + "w", $"{bucket}/{folder}");
            yield return ($"get {at}", () => s3.ReadAsync(bucket, file));
            yield return ($"list {at}", () => s3.ListObjectsAsync(bucket, folder));
            yield return ($"versions {at}", () => s3.ListVersionsAsync(bucket, folder));
            yield return ($"uploads {at}", () => s3.ListMultipartUploadsAsync(bucket, folder));
            yield return ($"begin {at}", () => s3.InitiateMultipartUploadAsync(bucket, other));
            yield return ($"copy {at}", () => s3.CopyObjectAsync(bucket, file, "one", "a/copy"));
            yield return ($"put {at}", () => s3.PutAsync(bucket, other, ""));
            yield return ($"share {at}", () =>
                s3.PutAsync(bucket, other, "", put => put.CannedACL = S3CannedACL.PublicRead)
            );
            yield return ($"delete {at}", () => s3.DeleteObjectAsync(bucket, other));
            yield return ($"batch {at}", () =>
                s3.DeleteObjectsAsync(new() { BucketName = bucket, Objects = [new() { Key = other }] })
            );
        }
    }
}
