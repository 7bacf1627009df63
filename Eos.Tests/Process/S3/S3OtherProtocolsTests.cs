using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests access to a bucket through other protocols and hand-written requests.</summary>
[Collection(nameof(S3Test))]
public sealed class S3OtherProtocolsTests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task File_protocols_list_only_current_files_and_LRU_keeps_the_versions()
    {
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        var first = await Ann.PutAsync(B, "doc", "first");
        var second = await Ann.PutAsync(B, "doc", "second");
        await Ann.DeleteObjectAsync(B, "deleted");
        await MustAsync("attr", "set", $"sys.acl=u:{TestUser.Uid}:rwx", Folder);

        using var propfind = new HttpRequestMessage(new("PROPFIND"), $"http://{Node.Status.Values["dav"]}{Folder}/");
        propfind.Headers.Add("Depth", "1");
        using var http = TestUser.LogIn(OwnHttp.Client(follows: false));
        using var listing = await http.SendAsync(propfind);
        Assert.Equal(HttpStatusCode.MultiStatus, listing.StatusCode);
        Assert.DoesNotContain(".sys.", await listing.Content.ReadAsStringAsync());
        Assert.Equal("doc\n", await http.GetStringAsync($"http://{Node.Status.Http}{Folder}/"));

        await MustAsync("attr", "set", "sys.lru.expire.match=*:0s", Folder);
        await MustAsync("space", "config", "default", "space.lru.interval=1");
        await MustAsync("space", "config", "default", "space.lru=on");
        await Eventually.Is(() => Ann.KeysAsync(B), keys => !keys.Any(), "LRU has removed the current file");
        await MustAsync("space", "config", "default", "space.lru=off");
        Assert.Equal("first", await Ann.ReadAsync(B, "doc", first.VersionId));
        Assert.Equal("second", await Ann.ReadAsync(B, "doc", second.VersionId));
    }

    [Fact]
    public async Task Each_sync_of_an_XRootD_update_with_an_announced_size_creates_a_version()
    {
        const int open = 3010,
            close = 3003,
            sync = 3016,
            write = 3019;
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await MustAsync("attr", "set", $"sys.acl=u:{TestUser.Uid}:rwx", Folder);
        await Ann.PutAsync(B, "k", "zero");
        var path = $"{Folder}/k?oss.asize=9";
        using var names = await RootClient.LoggedInAsync(int.Parse(Node.Status.Values["root"].Split(':')[^1]));
        var redirect = await names.AskAsync(open, "0000 0020", path);
        using var data = await RootClient.OpenedAsync(redirect.Number);
        var opened = await data.AskAsync(open, "0000 0020", $"{path}&{redirect.WholeMessage.Split('?')[1]}");
        var handle = Convert.ToHexString(opened.Body[..4]);

        foreach (var text in (string[])["first", "second", "the third"])
        {
            await data.AskAsync(write, handle, text);
            await data.AskAsync(sync, handle);
        }
        await data.AskAsync(close, handle);

        var versions = (await Ann.ListVersionsAsync(B)).Versions;
        Assert.Equal(
            ["the third", "second", "first", "zero"],
            await Task.WhenAll(versions.Select(version => Ann.ReadAsync(B, "k", version.VersionId)))
        );
    }

    [Theory]
    [InlineData("dav")]
    [InlineData("http")]
    public async Task HTTP_and_S3_share_the_content_type_and_encoding_and_pages_are_sandboxed(string port)
    {
        await MustAsync("attr", "set", $"sys.acl=u:{TestUser.Uid}:rwx", Folder);
        using var http = TestUser.LogIn(OwnHttp.Client());
        var url = $"http://{Node.Status.Values[port]}{Folder}";
        await Ann.PutAsync(B, "by-s3", "bytes", request =>
        {
            request.ContentType = "text/html";
            request.Headers.ContentEncoding = "br";
        });
        await PutAsync("by-http", new() { ["Content-Type"] = "text/html", ["Content-Encoding"] = "br" });
        await PutAsync("page.html", new() { ["Content-Type"] = "image/png" });
        await PutAsync("page.html", []);

        foreach (var (name, encoding) in new[] { ("by-s3", "br"), ("by-http", "br"), ("page.html", null) })
        {
            var stored = (await Ann.GetObjectMetadataAsync(B, name)).Headers;
            Assert.Equal(("text/html", encoding), (stored.ContentType, stored.ContentEncoding));
            foreach (var method in new[] { HttpMethod.Get, HttpMethod.Head })
            {
                using var answer = await http.SendAsync(new(method, $"{url}/{name}"));
                var sent = answer.Content.Headers;
                Assert.Equal(("text/html", encoding), ($"{sent.ContentType}", sent.ContentEncoding.SingleOrDefault()));
                Assert.StartsWith("sandbox;", answer.Headers.GetValues("Content-Security-Policy").Single());
            }
        }

        using var dav = new DavClient(Node.Status.Dav);
        var listing = await dav.MustAsync(207, "PROPFIND", $"s3/{B}", null, "Depth: 1");
        Assert.Equal(3, listing.Values("getcontenttype").Count(type => type == "text/html"));
        await dav.MustAsync(201, "COPY", $"s3/{B}/by-http", null, $"Destination: {Folder}/copy");
        var copied = (await Ann.GetObjectMetadataAsync(B, "copy")).Headers;
        Assert.Equal(("text/html", "br"), (copied.ContentType, copied.ContentEncoding));
        await PutAsync("code.js", []);
        using var script = await http.GetAsync($"{url}/code.js");
        Assert.Equal("application/octet-stream", $"{script.Content.Headers.ContentType}");

        async Task PutAsync(string name, Dictionary<string, string> headers)
        {
            using var body = new ByteArrayContent("bytes"u8.ToArray());
            foreach (var (key, value) in headers)
                body.Headers.Add(key, value);
            using var answer = await http.PutAsync($"{url}/{name}", body);
            answer.EnsureSuccessStatusCode();
        }
    }

    [Fact]
    public async Task The_storage_resource_report_is_public_once_it_is_enabled()
    {
        var url = $"http://{Node.Status.Http}/api/v1/srr";
        await MustAsync("quota", "set", "-u", "2001", "-v", "5M", "-p", Folder);
        await MustAsync("attr", "set", "sys.accounting.vos=atlas", Folder);
        using var refused = await Http.GetAsync(url);
        Assert.Equal(HttpStatusCode.NotFound, refused.StatusCode);

        await MustAsync("space", "config", "default", "space.srr.status=on");

        var report = JsonNode.Parse(await Http.GetStringAsync(url))!["storageservice"]!;
        var share = report["storageshares"]!.AsArray().Single(one => $"{one!["path"]![0]}" == $"{Folder}/");
        Assert.Equal(2_500_000, (long)share!["totalsize"]!);
        await MustAsync("quota", "rmnode", "--really-want", "-p", Folder);
    }

    [CurlTheory]
    [InlineData("POST", "delete", "<Delete><Object><Key>f</Key><VersionID>1</VersionID></Object></Delete>")]
    [InlineData("POST", "delete", "<Delete><Object VersionId='1'><Key>f</Key></Object></Delete>")]
    [InlineData("POST", "delete", "<Delete><VersionId>1</VersionId><Object><Key>f</Key></Object></Delete>")]
    [InlineData("PUT", "acl", "<AccessControlPolicy><Grants/></AccessControlPolicy>")]
    [InlineData("PUT", "lifecycle", "<LifecycleConfiguration><Prefix>tmp/</Prefix></LifecycleConfiguration>")]
    public async Task An_XML_body_with_content_that_would_be_ignored_is_rejected(string method, string part, string xml)
    {
        await Ann.PutAsync(B, "f", "stays");
        var answer = await Child.RunAsync(
            "curl",
            [
                "-s",
                "--noproxy",
                "*",
                $"-X{method}",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                $"-u{Ann.Id}:{Ann.Secret}",
                "-Hx-amz-content-sha256: UNSIGNED-PAYLOAD",
                $"-d{xml}",
                $"http://{Node.Status.S3}/{B}?{part}=",
            ]
        );

        Assert.Contains("<Code>MalformedXML</Code>", answer.Output);
        Assert.Equal("stays", await Ann.ReadAsync(B, "f"));
    }
}
