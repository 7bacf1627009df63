using System.Security.Cryptography;
using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests S3 objects, multipart uploads and limits against one node.</summary>
[Collection(nameof(S3Test))]
public sealed class S3Tests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task An_object_is_a_file_owned_by_its_user_and_a_file_is_an_object()
    {
        const string key = "dir/a+b %2F;?\u00e4.txt";
        var put = await Ann.PutAsync(B, key, "hello", request => request.Metadata.Add("colour", "blue"));
        await File.WriteAllTextAsync(Node.Scratch("plain"), "from eos");
        await MustAsync("cp", Node.Scratch("plain"), $"{Folder}/dir/plain");

        Assert.Equal("\"5d41402abc4b2a76b9719d911017c592\"", put.ETag);
        Assert.Equal("hello", await MustAsync("-r", "2001", "2001", "cat", $"{Folder}/{key}"));
        (await Node.CliAsync("-r", "2002", "2002", "cat", $"{Folder}/{key}")).MustBe(Errno.AccessDenied, "");
        Assert.Equal([key, "dir/plain"], await Ann.KeysAsync(B));
        Assert.Equal("from eos", await Ann.ReadAsync(B, "dir/plain"));
        await Ann.CopyObjectAsync(B, key, B, "copy");
        Assert.Equal("blue", (await Ann.GetObjectMetadataAsync(B, "copy")).Metadata["colour"]);
        await RefusedAsync("BucketNotEmpty", Ann.DeleteBucketAsync(B));
        await Ann.DeleteObjectsAsync(
            new()
            {
                BucketName = B,
                Objects = [.. (await Ann.KeysAsync(B)).Select(name => new KeyVersion { Key = name })],
            }
        );
        await Ann.DeleteBucketAsync(B);
        await RefusedAsync("NoSuchBucket", Ann.KeysAsync(B));
    }

    [Theory]
    [InlineData("bytes=0-5242879", "0123456789")]
    [InlineData("bytes=2-4", "234")]
    [InlineData("bytes=-3", "789")]
    public async Task A_range_of_a_small_object_has_only_its_bytes(string range, string expected)
    {
        await Ann.PutAsync(B, "dir/f", "0123456789");
        using var response = await Ann.GetObjectAsync(
            new GetObjectRequest
            {
                BucketName = B,
                Key = "dir/f",
                ByteRange = new(range),
            }
        );
        using var body = new StreamReader(response.ResponseStream);

        Assert.Equal(System.Net.HttpStatusCode.PartialContent, response.HttpStatusCode);
        Assert.Equal(expected, await body.ReadToEndAsync());
    }

    [Fact]
    public async Task An_upload_with_a_wrong_checksum_or_a_truncated_body_leaves_nothing_behind()
    {
        await Ann.PutAsync(B, "f", "old");
        await RefusedAsync(
            "BadDigest",
            Ann.PutAsync(B, "f", "new", request => request.MD5Digest = Convert.ToBase64String(new byte[16]))
        );
        await RefusedAsync("BadDigest", Ann.PutAsync(B, "d/f", "new", request => request.ChecksumCRC32C = "AAAAAA=="));
        var url = new Uri(await UrlAsync(HttpVerb.PUT, "e/f"));
        using (var raw = await RawHttp.ConnectAsync(url.Port))
        {
            await raw.SendAsync(
                $"PUT {url.PathAndQuery} HTTP/1.1\r\nHost: {url.Authority}\r\nContent-Length: 9\r\n"
                    + "Expect: 100-continue\r\n\r\n"
            );
            await raw.ReadAsync("100 Continue");
            await raw.SendAsync("half");
        }

        Assert.Equal("old", await Ann.ReadAsync(B, "f"));
        Assert.DoesNotContain(".sys.a#", await MustAsync("find", Folder));
        Assert.Equal(["f"], await Ann.KeysAsync(B));
    }

    [Fact]
    public async Task An_empty_upload_with_Expect_100_continue_closes_its_connection()
    {
        var url = new Uri(await UrlAsync(HttpVerb.PUT, "empty"));
        using var raw = await RawHttp.ConnectAsync(url.Port);
        await raw.SendAsync(
            $"PUT {url.PathAndQuery} HTTP/1.1\r\nHost: {url.Authority}\r\nContent-Length: 0\r\n"
                + "Expect: 100-continue\r\n\r\n"
        );

        Assert.Matches("(?s)^HTTP/1.1 200 .*Connection: close", await raw.ReadAsync("\r\n\r\n"));
    }

    [Fact]
    public async Task A_small_object_is_stored_the_same_way_for_a_new_key_and_an_overwrite()
    {
        foreach (var text in (string[])["first", "second"])
        {
            var put = await Ann.PutAsync(B, "d/f", text, request => request.Metadata.Add("colour", text));
            var head = await Ann.GetObjectMetadataAsync(B, "d/f");
            Assert.Equal((put.ETag, text), (head.ETag, head.Metadata["colour"]));
            Assert.Equal(text, await Ann.ReadAsync(B, "d/f"));
        }
        await Ann.PutAsync(B, "d", "beside a directory");
        await Ann.PutAsync(B, "long", "text", request => request.Metadata.Add("much", new string('x', 1500)));

        Assert.Equal(1500, (await Ann.GetObjectMetadataAsync(B, "long")).Metadata["much"].Length);
        Assert.Equal(["d", "d/f", "long"], await Ann.KeysAsync(B));
    }

    [Fact]
    public async Task Only_one_concurrent_conditional_write_wins_and_all_unconditional_writes_succeed()
    {
        async Task<int> WinnersAsync(Action<PutObjectRequest>? condition)
        {
            var writers = Enumerable
                .Range(0, 8)
                .Select(n => Ann.PutAsync(B, "f", $"{Guid.NewGuid()}", condition))
                .ToList();
            await Task.WhenAll(writers).ContinueWith(_ => { }, TaskScheduler.Default);
            foreach (var loser in writers.Where(writer => writer.IsFaulted))
                await RefusedAsync("PreconditionFailed", loser);
            return writers.Count(writer => !writer.IsFaulted);
        }

        Assert.Equal(1, await WinnersAsync(request => request.IfNoneMatch = "*"));
        var tag = (await Ann.GetObjectMetadataAsync(B, "f")).ETag;
        Assert.Equal(1, await WinnersAsync(request => request.IfMatch = tag));
        Assert.Equal(8, await WinnersAsync(null));
        Assert.DoesNotContain(".sys.a#", await MustAsync("find", Folder));
    }

    [Fact]
    public async Task Parts_uploaded_in_any_order_form_one_file_and_completion_is_idempotent()
    {
        var bytes = HttpFiles.Bytes(1, (10 << 20) + 77);
        var completion = await Ann.PutPartsAsync(B, "d/big", bytes);
        Assert.Empty(await Ann.KeysAsync(B));
        Assert.Equal("d/big", Assert.Single((await Ann.ListMultipartUploadsAsync(B)).MultipartUploads).Key);

        var done = await Ann.CompleteMultipartUploadAsync(completion);

        var tags = MD5.HashData([.. bytes.Chunk(5 << 20).SelectMany(MD5.HashData)]);
        Assert.Equal($"\"{Convert.ToHexStringLower(tags)}-3\"", done.ETag);
        Assert.Equal(done.ETag, (await Ann.CompleteMultipartUploadAsync(completion)).ETag);
        Assert.True((await Ann.ReadBytesAsync(B, "d/big")).AsSpan().SequenceEqual(bytes));
        Assert.Equal(
            77,
            (
                await Ann.GetObjectMetadataAsync(
                    new()
                    {
                        BucketName = B,
                        Key = "d/big",
                        PartNumber = 3,
                    }
                )
            ).ContentLength
        );
        Assert.DoesNotContain(".sys.a#", await MustAsync("find", Folder));
    }

    [Fact]
    public async Task An_unfinished_upload_uses_quota_until_it_is_aborted()
    {
        await MustAsync("quota", "set", "-u", "2001", "-v", "6M", "-p", Folder);
        await MustAsync("space", "quota", "default", "on");
        try
        {
            await Eventually.Is(
                () => CodeOfAsync(Ann.PutAsync(B, "large", new string('x', 4_000_000))),
                code => code == "QuotaExceeded",
                "the quota counts"
            );
            await Ann.DeleteObjectAsync(B, "large");
            CompleteMultipartUploadRequest? parts = null;
            await Eventually.Is(() => CodeOfAsync(PutPartsAsync()), code => code == "", "the parts fit");
            await RefusedAsync("EntityTooSmall", Ann.CompleteMultipartUploadAsync(parts));
            await Eventually.Is(
                () => MustAsync("quota", "ls", "-m", Folder),
                text => text.Contains("usedbytes=4000000"),
                "the parts count"
            );
            await RefusedAsync("QuotaExceeded", Ann.PutAsync(B, "more", new string('x', 2_000_000)));

            await Ann.AbortMultipartUploadAsync(B, "big", parts!.UploadId);

            await Eventually.Is(
                () => CodeOfAsync(Ann.PutAsync(B, "more", new string('x', 2_000_000))),
                code => code == "",
                "there is room"
            );
            await RefusedAsync("NoSuchUpload", Ann.ListPartsAsync(B, "big", parts.UploadId));

            async Task PutPartsAsync() => parts = await Ann.PutPartsAsync(B, "big", new byte[2_000_000], 1_999_999);
        }
        finally
        {
            await MustAsync("space", "quota", "default", "off");
        }
    }

    [Fact]
    public async Task Lifecycle_rules_work_on_a_new_instance_and_otherwise_only_with_LRU()
    {
        await Ann.PutAsync(B, "tmp/f", "");
        await Ann.PutAsync(B, "stays", "");
        var rule = new LifecycleRule
        {
            Status = LifecycleRuleStatus.Enabled,
            Filter = new() { LifecycleFilterPredicate = new LifecyclePrefixPredicate { Prefix = "tmp/" } },
            Expiration = new() { Date = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc) },
        };
        await Ann.PutLifecycleConfigurationAsync(B, new() { Rules = [rule] });
        await MustAsync("attr", "set", "sys.lru.expire.match=stays:0s", Folder);
        await MustAsync("space", "config", "default", "space.lru.interval=1");
        await Eventually.Is(
            () => Ann.KeysAsync(B),
            keys => keys.SequenceEqual(["stays"]),
            "only the lifecycle rule acts"
        );
        await MustAsync("attr", "rm", "sys.lru.expire.match", Folder);

        // An instance of an earlier release does not have the switch.
        await MustAsync("space", "config", "default", "space.lifecycle=remove");
        await Eventually.Is(
            () => CodeOfAsync(Ann.PutLifecycleConfigurationAsync(B, new() { Rules = [rule] })),
            code => code == "InvalidRequest",
            "it is rejected"
        );
        await Ann.PutAsync(B, "tmp/g", "");
        await MustAsync("space", "config", "default", "space.lru=on");

        await Eventually.Is(
            () => CodeOfAsync(Ann.PutLifecycleConfigurationAsync(B, new() { Rules = [rule] })),
            code => code == "",
            "it is taken"
        );
        await Eventually.Is(() => Ann.KeysAsync(B), keys => keys.SequenceEqual(["stays"]), "it has expired");
        await MustAsync("space", "config", "default", "space.lru=off");
        await MustAsync("space", "config", "default", "space.lifecycle=on");
    }

    [Fact]
    public async Task Unsupported_features_and_requests_over_a_limit_are_rejected()
    {
        await RefusedAsync(
            "NotImplemented",
            Ann.PutAsync(B, "f", "", request => request.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AES256)
        );
        await RefusedAsync(
            "InvalidStorageClass",
            Ann.PutAsync(B, "f", "", request => request.StorageClass = new S3StorageClass("NO_SUCH_CLASS"))
        );
        await RefusedAsync("MalformedPolicy", Ann.PutBucketPolicyAsync(B, "{}"));
        await RefusedAsync("KeyTooLongError", Ann.PutAsync(B, new string('x', 256), ""));
        await RefusedAsync("KeyTooLongError", Ann.PutAsync(B, string.Concat(Enumerable.Repeat("abcd/", 205)), ""));
        await RefusedAsync("InvalidBucketName", Ann.PutBucketAsync("Not_A_Name"));
        Assert.Empty(await Ann.KeysAsync(B));

        await Node.AllowAnonymousAsync();
        await Ann.PutBucketAclAsync(new() { BucketName = B, ACL = S3CannedACL.PublicReadWrite });
        string[] bodies =
        [
            "<!DOCTYPE d [<!ENTITY e 'x'>]><Delete><Object><Key>&e;</Key></Object></Delete>",
            $"<Delete>{string.Concat(Enumerable.Repeat("<a>", 100_000))}",
            $"<Delete>{new string(' ', 4 << 20)}</Delete>",
        ];
        foreach (var body in bodies)
        {
            using var answer = await Http.PostAsync(
                $"http://{Node.Status.S3}/{B}?delete",
                new StringContent(body, Encoding.UTF8)
            );
            Assert.Matches("<Code>(MalformedXML|EntityTooLarge)</Code>", await answer.Content.ReadAsStringAsync());
        }
    }
}
