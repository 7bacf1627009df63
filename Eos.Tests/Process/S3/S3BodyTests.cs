using System.Net;
using Amazon.S3;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests large and slow XML request bodies against one node.</summary>
[Collection(nameof(S3Test))]
public sealed class S3BodyTests(OneNode one) : S3Test(one)
{
    private static readonly string Attributes =
        $"<Delete><a {string.Concat(Enumerable.Range(0, 380_000).Select(n => $"a{n:x}='' "))}/></Delete>";

    [Theory]
    [InlineData("POST", "?delete")]
    [InlineData("PUT", "?acl")]
    [InlineData("PUT", "?lifecycle")]
    [InlineData("POST", "/key?uploadId=00000000000000000000000000000000")]
    [InlineData("PUT", "/key?tagging")]
    public async Task An_anonymous_caller_is_rejected_before_the_body_is_read(string method, string part)
    {
        await Node.AllowAnonymousAsync();
        var url = new Uri(await UrlAsync(HttpVerb.GET, "key"));
        using var raw = await RawHttp.ConnectAsync(url.Port);
        await raw.SendAsync($"{method} /{B}{part} HTTP/1.1\r\nHost: {url.Authority}\r\nContent-Length: 999\r\n\r\n");

        await raw.ReadAsync("403 Forbidden");
    }

    [Fact]
    public async Task Malicious_bodies_for_a_public_bucket_are_rejected_while_its_owner_is_served()
    {
        await Node.AllowAnonymousAsync();
        await MustAsync("chmod", "777", Folder);
        var url = $"http://{new Uri(await UrlAsync(HttpVerb.GET, "key")).Authority}/{B}?delete";
        var hostile = Enumerable.Range(0, 12).Select(_ => Http.PostAsync(url, new StringContent(Attributes))).ToList();

        var keys = Enumerable.Range(0, 40).Select(n => new Amazon.S3.Model.KeyVersion { Key = $"{n:d200}" });
        var deleted = await Ann.DeleteObjectsAsync(new() { BucketName = B, Objects = [.. keys] });

        Assert.Equal(40, deleted.DeletedObjects.Count);
        Assert.All(await Task.WhenAll(hostile), answer =>
            Assert.Contains(answer.StatusCode, new[] { HttpStatusCode.BadRequest, HttpStatusCode.ServiceUnavailable })
        );
    }
}
