using System.Net;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Akka.Actor;
using Amazon.Runtime;
using Amazon.S3;
using Eos.Client;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Cluster;

/// <summary>Tests the uploads that an endpoint runs for its client, inline and direct.</summary>
public sealed class EmbeddedUploadTests : IAsyncLifetime
{
    private static readonly int[] Sizes = [0, 5, 300_000, 2_500_000];

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = DirectHttp.Client(Eventually.Timeout);
    private ActorSystem _system = null!;
    private EmbeddedNode _node = null!;

    public async Task InitializeAsync()
    {
        var options = new EosOptions(_folder.Of("data")) { S3Port = 0, WebDavPort = 0 };
        _system = ActorSystem.Create(
            "application",
            EmbeddedNode.Configuration(options).WithFallback("akka.loglevel = WARNING")
        );
        _node = await EmbeddedNode.StartAsync(_system, options);
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _system.Terminate();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_relayed_PUT_is_verified_and_answered_as_at_a_data_port()
    {
        await Application.RunAsync(_node.Client, "vid anonymous on");
        await _node.Client.MakeDirectoryAsync("/eos/dev/open");
        await Application.RunAsync(_node.Client, "attr set sys.acl=z:rwx /eos/dev/open");
        foreach (var size in Sizes)
        foreach (var header in (string[])["X-Plain: 1", "Expect: 100-continue", "Transfer-Encoding: chunked"])
        {
            var bytes = HttpFiles.Bytes(size + header.Length, size);
            var sum = ChecksumStream.Compute(Kernel.ChecksumType.Adler32, bytes).Hex;
            var sha1 = $"OC-Checksum: SHA1:{Convert.ToHexStringLower(SHA1.HashData(bytes))}";
            using var stored = await PutAsync("", bytes, header, sha1);
            Assert.Equal(HttpStatusCode.Created, stored.StatusCode);
            Assert.Equal([$"ADLER32:{sum}"], stored.Headers.GetValues("OC-Checksum"));

            byte[] other = [.. bytes, 1];
            await RejectAsync(400, PutAsync("", other, header, sha1));
            await RejectAsync(400, PutAsync($"?eos.checksum={sum}", other, header));
            await RejectAsync(400, PutAsync($"?eos.targetsize={size}", other, header));
            await RejectAsync(412, PutAsync("", other, header, "Repr-Digest: adler32=:AAAAAA==:"));
            await RejectAsync(412, PutAsync("", other, header, "If-None-Match: *"));

            using var read = await _http.GetAsync(Url(""));
            Assert.True((await read.Content.ReadAsByteArrayAsync()).AsSpan().SequenceEqual(bytes));
            Assert.Equal(stored.Headers.ETag, read.Headers.ETag);
            Assert.Equal(stored.Content.Headers.LastModified, read.Content.Headers.LastModified);
        }

        static async Task RejectAsync(int status, Task<HttpResponseMessage> put)
        {
            using var response = await put;
            Assert.True(status == (int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task An_object_is_stored_under_the_current_settings_of_a_cached_bucket()
    {
        var key = Regex.Matches(await Application.RunAsync(_node.Client, "s3 key add"), @"AWS_\w+=(\S+)");
        var credentials = new BasicAWSCredentials(key[0].Groups[1].Value, key[1].Groups[1].Value);
        using var s3 = new S3User($"127.0.0.1:{_node.Ports.S3}", credentials);
        foreach (var size in Sizes)
        foreach (var name in (string[])["key", "a/b/key"])
        {
            var (bucket, text) = ($"bucket-{size}-{name.Length}", new string('x', size));
            await s3.PutBucketAsync(bucket);
            await s3.PutAsync(bucket, name, text);
            await s3.DeleteObjectAsync(bucket, name);
            await s3.DeleteBucketAsync(bucket);
            await RefusedAsync("NoSuchBucket", s3.PutAsync(bucket, name, text));

            await s3.PutBucketAsync(bucket);
            await s3.PutAsync(bucket, name, "first");
            await s3.PutBucketVersioningAsync(
                new()
                {
                    BucketName = bucket,
                    VersioningConfig = new() { Status = VersionStatus.Enabled },
                }
            );
            var put = await s3.PutAsync(bucket, name, text);

            Assert.True(text == await s3.ReadAsync(bucket, name, Assert.IsType<string>(put.VersionId)));
            Assert.Equal(put.ETag, (await s3.GetObjectMetadataAsync(bucket, name)).ETag);
            Assert.Equal("first", await s3.ReadAsync(bucket, name, "null"));
        }

        Assert.DoesNotContain(
            Api.ObjectNames.Unpublished,
            await Application.RunAsync(_node.Client, "find /eos/dev/s3")
        );
    }

    private string Url(string query) => $"http://127.0.0.1:{_node.Ports.Dav}/eos/dev/open/f{query}";

    private Task<HttpResponseMessage> PutAsync(string query, byte[] bytes, params string[] headers)
    {
        var request = new HttpRequestMessage(HttpMethod.Put, Url(query)) { Content = new ByteArrayContent(bytes) };
        foreach (var header in headers.Select(line => line.Split(": ")))
            Assert.True(request.Headers.TryAddWithoutValidation(header[0], header[1]));
        return _http.SendAsync(request);
    }
}
