using System.Net;
using System.Xml.Linq;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Tests.Support;
using static Eos.Tests.Support.StsUser;

namespace Eos.Tests.Processes;

/// <summary>Tests that no spelling of a request gets it past a policy that is meant to deny it.</summary>
[Collection(nameof(S3Test))]
public sealed class S3ConditionTests(OneNode one) : S3Test(one)
{
    private static readonly string[] Selectors = "acl cors policy tagging uploads versionId versions".Split(' ');

    /// <param name="obeying">A request that obeys the parameter, which is appended to its query.</param>
    /// <param name="ignoring">The requests that ignore it, separated by commas.</param>
    [Theory]
    [InlineData("prefix", "prefix=a/", "GET ?", "DELETE ?policy,HEAD ?,GET ?acl,DELETE ?cors,DELETE ?")]
    [InlineData("prefix", "prefix=", "GET ?", "DELETE ?policy,DELETE ?cors,DELETE ?")]
    [InlineData("delimiter", "delimiter=/", "GET ?", "GET ?events=s3:ObjectCreated:*,GET f?,GET ?acl")]
    [InlineData("max-keys", "max-keys=1", "GET ?", "GET ?uploads,GET ?events=s3:ObjectCreated:*,GET f?")]
    [InlineData("VersionId", "versionId=null", "GET f?", "GET ?,GET ?versions")]
    [InlineData("x-amz-acl", "x-amz-acl=private", "PUT g?", "GET f?,DELETE f?,GET ?")]
    [InlineData("x-amz-tagging", "x-amz-tagging=a", "PUT g?", "GET f?,DELETE f?,DELETE f?tagging")]
    [InlineData("x-amz-storage-class", "x-amz-storage-class=STANDARD", "PUT g?", "GET f?,DELETE f?")]
    [InlineData("x-amz-copy-source", "x-amz-copy-source=BUCKET/f", "PUT g?", "GET f?,DELETE f?")]
    public async Task A_parameter_meets_a_condition_only_in_a_request_that_obeys_it(
        string key,
        string parameter,
        string obeying,
        string ignoring
    )
    {
        parameter = parameter.Replace("BUCKET", B);
        var statement = AllowIf(key, parameter.Split('=')[1]);
        await Ann.PutAsync(B, "f", "text");
        await Ann.PutBucketPolicyAsync(B, PolicyOf($"'Principal':{{'AWS':'2002'}},{statement}"));
        using var guest = await S3User.CreateAsync(Node, 2002);
        await CheckAsync(guest);

        await Ann.DeleteBucketPolicyAsync(B);
        using var narrowed = new S3User(
            Node.Status.S3,
            await AddKeyAsync(Node, "--user=2001", $"--policy-text={PolicyOf(statement)}")
        );
        await CheckAsync(narrowed);

        async Task CheckAsync(S3User s3)
        {
            Assert.Equal("OK", await SendAsync(s3, $"{obeying}&{parameter}"));
            foreach (var request in ignoring.Split(','))
                Assert.Equal(
                    (request, request is "HEAD ?" ? "Forbidden" : "AccessDenied"),
                    (request, await SendAsync(s3, $"{request}&{parameter}"))
                );
        }
    }

    [Theory]
    [InlineData("x-amz-copy-source")]
    [InlineData("x-amz-metadata-directive")]
    [InlineData("x-amz-content-sha256")]
    public async Task A_field_that_a_form_ignores_meets_no_condition(string field)
    {
        await Node.AllowAnonymousAsync();
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf($"'Principal':'*',{AllowIf(field, "x")}", $"'Principal':'*',{AllowIf("x-amz-acl", "private")}")
        );

        Assert.Equal(HttpStatusCode.NoContent, await PostAsync("acl", "private"));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(field, "x"));
    }

    [Fact]
    public async Task Only_the_tags_that_an_object_gets_meet_a_condition()
    {
        await Ann.PutAsync(B, "f", "text");
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf($"'Principal':{{'AWS':'2002'}},{AllowIf("RequestObjectTag/a", "b")}")
        );
        using var guest = await S3User.CreateAsync(Node, 2002);

        Assert.Equal("OK", await SendAsync(guest, "PUT g?x-amz-tagging=a=b"));
        Assert.Equal("AccessDenied", await SendAsync(guest, "GET f?x-amz-tagging=a=b"));
        Assert.Equal("AccessDenied", await SendAsync(guest, "DELETE f?x-amz-tagging=a=b"));
    }

    [Theory]
    [InlineData("GetObject", "GET f?versionId=null")]
    [InlineData("DeleteObject", "DELETE f?versionId=null")]
    [InlineData("DeleteObjectTagging", "DELETE f?tagging&versionId=null")]
    [InlineData("ListBucket", "GET ?versions")]
    public async Task Asking_for_versions_in_a_bucket_without_any_does_not_avoid_a_Deny(string action, string request)
    {
        await Ann.PutAsync(B, "f", "text");
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf($"'Effect':'Deny','Principal':'*','Action':'s3:{action}','Resource':'*'")
        );

        Assert.Equal("AccessDenied", await SendAsync(Ann, request));
    }

    [Fact]
    public async Task No_other_spelling_of_a_key_or_marker_reaches_what_a_policy_closes()
    {
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        foreach (var key in (string[])["closed/f", "closed/f", "open/f", "zone/f"])
            await Ann.PutAsync(B, key, "text");
        var policy = PolicyOf(
            "'Effect':'Allow','Action':'s3:*','Resource':'*'",
            $"'Effect':'Deny','Action':'s3:*','Resource':'arn:aws:s3:::{B}/closed/f'"
        );
        using var s3 = new S3User(Node.Status.S3, await AddKeyAsync(Node, "--user=2001", $"--policy-text={policy}"));
        using var prefixed = new S3User(
            Node.Status.S3,
            await AddKeyAsync(Node, "--user=2001", $"--bucket={B}", "--prefix=open/")
        );
        var entries = (await MustAsync("ls", "-a", $"{Folder}/closed")).Split('\n');
        var hidden = entries.Except(["", ".", "..", "f"]).Select(name => $"closed/{name}").ToList();
        Assert.NotEmpty(hidden);
        string[] spellings =
        [
            .. "/closed/f closed//f ./closed/f closed/./f open/../closed/f closed/f/ closed%2Ff".Split(' '),
            .. hidden,
        ];

        foreach (var key in spellings)
        {
            Assert.NotEqual("", await ErrorOfAsync(s3.ReadAsync(B, key)));
            Assert.NotEqual("", await ErrorOfAsync(s3.CopyObjectAsync(B, key, B, "copy")));
            await ErrorOfAsync(s3.DeleteObjectsAsync(new() { BucketName = B, Objects = [new() { Key = key }] }));
        }

        Assert.Equal("text", await Ann.ReadAsync(B, "closed/f"));
        Assert.Equal(2, (await Ann.ListVersionsAsync(B, "closed/f")).Versions.Count(row => row.IsDeleteMarker != true));
        Assert.Equal(["open/f"], await ListAsync("open/", "closed/"));
        Assert.Empty(await ListAsync("open/", "open/f"));
        Assert.Empty(await ListAsync("open/../", ""));

        async Task<IEnumerable<string>> ListAsync(string prefix, string marker)
        {
            var request = new ListObjectsRequest
            {
                BucketName = B,
                Prefix = prefix,
                Marker = marker,
            };
            return (await prefixed.ListObjectsAsync(request)).S3Objects?.Select(row => row.Key) ?? [];
        }
    }

    private string AllowIf(string key, string value) =>
        $"'Effect':'Allow','Action':'s3:*','Resource':['arn:aws:s3:::{B}','arn:aws:s3:::{B}/*'],"
        + $"'Condition':{{'StringEquals':{{'s3:{key}':'{value}'}}}}";

    /// <summary>Presigns a request with version 2. Returns its error code, or else its status.</summary>
    /// <param name="request">The method, a space, the key and the query.</param>
    private async Task<string> SendAsync(S3User s3, string request)
    {
        var parts = request.Split(' ', '?');
        var parameters = parts[2].Split('&', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal);
        var headers = parameters
            .Where(pair => pair.StartsWith("x-amz-", StringComparison.Ordinal))
            .Select(pair => $"{string.Join(':', pair.Split('=', 2))}\n");
        var selectors = string.Join('&', parameters.Where(pair => Selectors.Contains(pair.Split('=')[0])));
        var (path, end) = ($"/{B}/{parts[1]}", DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds());
        var signature = Host.Http.SignatureV2.Sign(
            s3.Secret,
            $"{parts[0]}\n\n\n{end}\n{string.Concat(headers)}{path}?{selectors}".TrimEnd('?')
        );

        using var message = new HttpRequestMessage(
            new(parts[0]),
            $"http://{Node.Status.S3}{path}?{parts[2]}&AWSAccessKeyId={s3.Id}&Expires={end}"
                + $"&Signature={Uri.EscapeDataString(signature)}"
        );
        using var response = await Http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
        var error = response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync();
        return error.Length > 0 ? (string)XElement.Parse(error).Element("Code")! : $"{response.StatusCode}";
    }

    private async Task<HttpStatusCode> PostAsync(string field, string value)
    {
        using var form = new MultipartFormDataContent();
        foreach (var (name, text) in new[] { ("key", "f"), (field, value), ("file", "text") })
            form.Add(new StringContent(text), name);
        using var response = await Http.PostAsync($"http://{Node.Status.S3}/{B}", form);
        return response.StatusCode;
    }
}
