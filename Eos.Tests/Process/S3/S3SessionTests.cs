using System.Net;
using System.Text;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.SecurityToken.Model;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;
using static Eos.Tests.Support.StsUser;

namespace Eos.Tests.Processes;

/// <summary>Tests limited keys, keys of teams and temporary credentials with the AWS SDK for .NET.</summary>
[Collection(nameof(S3Test))]
public sealed class S3SessionTests(OneNode one) : S3Test(one)
{
    private string Place => Node.Status.S3;

    private BasicAWSCredentials AnnsKey => new(Ann.Id, Ann.Secret);

    private string Name => $"n{B[1..9]}";

    [Fact]
    public async Task A_session_is_its_key_narrowed_and_cannot_extend_itself()
    {
        var key = await AddKeyAsync(Node, "--user=2001", $"--bucket={B}", "--expires=30min");
        var policy = PolicyOf("'Effect':'Allow','Action':['s3:PutObject','s3:CreateBucket'],'Resource':'*'");

        var session = await AssumeAsync(Place, key, policy, seconds: 7 * 86_400);

        using var s3 = new S3User(Place, session);
        await s3.PutAsync(B, "f", "text");
        var denied = await Assert.ThrowsAsync<AmazonS3Exception>(() => s3.ReadAsync(B, "f"));
        Assert.Equal($"the session policy does not allow s3:GetObject on arn:aws:s3:::{B}/f", denied.Message);
        await RefusedAsync("AccessDenied", s3.PutBucketAsync($"{B}-other"));
        Assert.True(session.Expiration!.Value.ToUniversalTime() <= DateTime.UtcNow.AddMinutes(30));
        Assert.Equal("AccessDenied", await ErrorOfAsync(AssumeAsync(Place, session)));
        using var sts = new StsUser(Place, session);
        Assert.Equal("arn:aws:sts::000000002001:assumed-role/2001/test", (await sts.GetCallerIdentityAsync(new())).Arn);
    }

    [Theory]
    [InlineData("s3 key rm KEY")]
    [InlineData("s3 key rotate KEY")]
    [InlineData("user disable USER")]
    [InlineData("user revoke USER --all")]
    [InlineData("user rm USER")]
    public async Task A_session_ends_with_its_key_or_user(string command)
    {
        await MustAsync("user", "add", Name);
        var key = await AddKeyAsync(Node, $"--user={Name}");
        using var s3 = new S3User(Place, await AssumeAsync(Place, key));
        await s3.ListBucketsAsync();

        await MustAsync(command.Replace("KEY", key.GetCredentials().AccessKey).Replace("USER", Name).Split(' '));

        await EndsAsync(s3);
    }

    [Fact]
    public async Task A_session_and_its_presigned_URLs_expire()
    {
        using var s3 = new S3User(
            Place,
            await AssumeAsync(Place, await AddKeyAsync(Node, "--user=2001", "--expires=10s"))
        );
        var url = s3.PresignBucket("GET", B, "prefix=");

        await Eventually.Is(() => ErrorOfAsync(s3.KeysAsync(B)), error => error == "ExpiredToken", "it has expired");

        using var response = await Http.GetAsync(url);
        Assert.Contains("ExpiredToken", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_token_counts_only_with_its_own_key()
    {
        var (limited, open) = (await AssumeAsync(Place, AnnsKey, PolicyOf(Reading)), await AssumeAsync(Place, AnnsKey));
        (AWSCredentials Key, string Error)[] cases =
        [
            (
                new SessionAWSCredentials(limited.AccessKeyId, limited.SecretAccessKey, open.SessionToken),
                "InvalidToken"
            ),
            (
                new SessionAWSCredentials(open.AccessKeyId, limited.SecretAccessKey, open.SessionToken),
                "SignatureDoesNotMatch"
            ),
            (new SessionAWSCredentials(Ann.Id, Ann.Secret, "other"), "InvalidToken"),
            (new BasicAWSCredentials(open.AccessKeyId, open.SecretAccessKey), "InvalidAccessKeyId"),
        ];

        foreach (var (key, error) in cases)
        {
            using var s3 = new S3User(Place, key);
            await RefusedAsync(error, s3.ListBucketsAsync());
        }
    }

    [Fact]
    public async Task An_empty_session_token_is_ignored()
    {
        await Node.AllowAnonymousAsync();
        using var request = new HttpRequestMessage(HttpMethod.Put, $"http://{Place}/{B}/f");
        await Ann.PutBucketPolicyAsync(B, PolicyOf("'Effect':'Allow','Principal':'*','Action':'s3:*','Resource':'*'"));
        request.Content = new StringContent("text");
        request.Headers.Add("x-amz-security-token", "");

        using var response = await Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task Wrong_requests_to_STS_get_its_errors()
    {
        using var sts = new StsUser(Place, AnnsKey);
        var managed = new AssumeRoleRequest
        {
            RoleArn = AnyRole,
            RoleSessionName = "test",
            PolicyArns = [new() { Arn = "arn:aws:iam::aws:policy/ReadOnlyAccess" }],
        };

        Assert.Equal("ValidationError", await ErrorOfAsync(sts.AssumeRoleAsync(managed)));
        Assert.Equal("ValidationError", await ErrorOfAsync(AssumeAsync(Place, AnnsKey, seconds: 7 * 86_400 + 1)));
        await Assert.ThrowsAsync<MalformedPolicyDocumentException>(() => AssumeAsync(Place, AnnsKey, "{}"));
        Assert.Equal(
            "SignatureDoesNotMatch",
            await ErrorOfAsync(AssumeAsync(Place, new BasicAWSCredentials(Ann.Id, "x")))
        );
        Assert.Equal("InvalidClientTokenId", await ErrorOfAsync(AssumeAsync(Place, new BasicAWSCredentials(B, "x"))));
        using var form = new FormUrlEncodedContent([new("Action", "AssumeRole")]);
        using var unsigned = await Http.PostAsync($"http://{Place}/", form);
        Assert.Equal(HttpStatusCode.Forbidden, unsigned.StatusCode);
    }

    [Fact]
    public async Task A_page_of_any_origin_exchanges_a_web_identity_without_a_role()
    {
        await using var web = await WebServer.StartAsync();
        var issuer = await TrustAsync(web, "--user=2001");
        using var preflight = new HttpRequestMessage(HttpMethod.Options, $"http://{Place}/");
        preflight.Headers.Add("Origin", "https://app.example.org");
        preflight.Headers.Add("Access-Control-Request-Method", "POST");
        preflight.Headers.Add("Access-Control-Request-Headers", "amz-sdk-request");
        var query = $"Action=AssumeRoleWithWebIdentity&DurationSeconds=604800&WebIdentityToken={Token(issuer)}";

        using var allowed = await Http.SendAsync(preflight);
        using var response = await Http.PostAsync($"http://{Place}/?{query}", null);

        Assert.Equal(["amz-sdk-request"], allowed.Headers.GetValues("Access-Control-Allow-Headers"));
        Assert.Equal(["*"], response.Headers.GetValues("Access-Control-Allow-Origin"));
        Assert.Contains("<SessionToken>", await response.Content.ReadAsStringAsync());
        Assert.Empty(web.Requests);
    }

    [Fact]
    public async Task A_web_identity_needs_a_rule_a_signature_and_a_lifetime()
    {
        await using var web = await WebServer.StartAsync();
        var issuer = await TrustAsync(web, "--user=2001", $"--bucket={B}", "--read-only");
        var (now, good) = (DateTimeOffset.UtcNow.ToUnixTimeSeconds(), Token(issuer));
        await Ann.PutAsync(B, "f", "text");

        using var s3 = new S3User(Place, await ExchangeAsync(good));

        Assert.Equal("text", await s3.ReadAsync(B, "f"));
        await RefusedAsync("AccessDenied", s3.PutAsync(B, "f", "other"));
        await Assert.ThrowsAsync<ExpiredTokenException>(() => ExchangeAsync(Token(issuer, ("exp", now - 5))));
        await Assert.ThrowsAsync<ExpiredTokenException>(() => ExchangeAsync(Token(issuer, ("exp", null))));
        List<string> invalid =
        [
            Token(issuer, ("aud", "other")),
            Token(issuer, ("sub", "bob")),
            Token(issuer, ("sub", null)),
            Token(issuer, ("nbf", now + 600)),
            $"{MockIssuer.Part(new { alg = "none" })}.{good.Split('.')[1]}.",
            "not a token",
        ];
        issuer.ChangeKey();
        foreach (var token in invalid.Append(Token(issuer)))
            await Assert.ThrowsAsync<InvalidIdentityTokenException>(() => ExchangeAsync(token));
    }

    [Theory]
    [InlineData("s3 trust rm NAME")]
    [InlineData("user disable NAME")]
    [InlineData("user revoke NAME --all")]
    [InlineData("vid set membership NAME +sudo")]
    public async Task The_session_of_a_web_identity_ends_with_its_rule_or_user(string command)
    {
        await MustAsync("user", "add", Name);
        await using var web = await WebServer.StartAsync();
        using var s3 = new S3User(Place, await ExchangeAsync(Token(await TrustAsync(web, $"--user={Name}"))));
        await s3.ListBucketsAsync();

        await MustAsync(command.Replace("NAME", Name).Split(' '));

        await EndsAsync(s3);
    }

    [Fact]
    public async Task A_team_key_is_a_plain_member_that_is_charged_to_the_team_and_ends_with_it()
    {
        var (member, bucket) = ($"{Name}m", $"{B}-team");
        var folder = $"/eos/dev/teams/{Name}/{bucket}";
        await MustAsync("user", "add", member, "--uid=2953");
        await MustAsync("team", "add", Name, member, "--quota=1M");
        await MustAsync("s3", "bucket", "add", bucket, "--team", Name);
        var key = KeyIn(await MustAsync("-r", "2953", "2953", "s3", "key", "add", "--team", Name));
        using var probe = new S3User(Place, key);
        using var person = new S3User(Place, await AddKeyAsync(Node, $"--user={member}"));
        await person.PutAsync(bucket, "shared", "text");
        await person.PutAsync(bucket, "private", "text");
        await MustAsync("chmod", "600", $"{folder}/private");

        await probe.PutBucketAsync(bucket);
        await probe.PutAsync(bucket, "run/1", "data");
        Assert.Equal("data", await person.ReadAsync(bucket, "run/1"));
        await person.DeleteObjectAsync(bucket, "run/1");
        Assert.Equal("text", await probe.ReadAsync(bucket, "shared"));
        Assert.Equal([bucket], (await probe.ListBucketsAsync()).Buckets.Select(row => row.BucketName).Where(IsOwn));
        await RefusedAsync("AccessDenied", probe.ReadAsync(bucket, "private"));
        await RefusedAsync("AccessDenied", probe.PutAsync(B, "f", "text"));
        await RefusedAsync("AccessDenied", probe.PutBucketAsync($"{B}-new"));
        await RefusedAsync("QuotaExceeded", probe.PutAsync(bucket, "large", new string('x', 1_100_000)));

        await MustAsync("user", "rm", member);
        using var session = new S3User(Place, await AssumeAsync(Place, key));
        await session.PutAsync(bucket, "run/2", "data");
        await Eventually.Is(() => MustAsync("s3", "key", "ls"), IsListedAsUsed, "the use is recorded");
        await MustAsync("team", "rm", Name);
        await EndsAsync(probe);
        await EndsAsync(session);

        bool IsOwn(string name) => name.StartsWith(B, StringComparison.Ordinal);

        bool IsListedAsUsed(string listing) =>
            listing.Split('\n').Any(line => line.Contains($"{Name}(team)") && line.Contains("last used"));
    }

    [Fact]
    public async Task Every_credential_of_a_member_loses_the_teams_data_when_the_member_leaves()
    {
        var (member, bucket) = ($"{Name}m", $"{B}-team");
        await MustAsync("user", "add", member);
        await MustAsync("team", "add", Name, member);
        await MustAsync("s3", "bucket", "add", bucket, "--team", Name);
        await using var web = await WebServer.StartAsync();
        var key = await AddKeyAsync(Node, $"--user={member}", $"--policy-text={PolicyOf(Reading)}");
        var ofGroup = await AddKeyAsync(Node, $"--user={member}", $"--group={Name}");
        using var ofTeam = new S3User(Place, await AddKeyAsync(Node, $"--team={Name}"));
        await ofTeam.PutAsync(bucket, "f", "text");
        AWSCredentials[] credentials =
        [
            key,
            ofGroup,
            await AssumeAsync(Place, key),
            await AssumeAsync(Place, ofGroup, PolicyOf(Reading)),
            await ExchangeAsync(Token(await TrustAsync(web, $"--user={member}"))),
        ];
        foreach (var credential in credentials)
            Assert.Equal("", await ReadAsync(credential));

        await MustAsync("team", "leave", Name, member);

        foreach (var credential in credentials)
            await Eventually.Is(() => ReadAsync(credential), error => error == "AccessDenied", "the data is closed");
        Assert.Equal("text", await ofTeam.ReadAsync(bucket, "f"));

        async Task<string> ReadAsync(AWSCredentials credential)
        {
            using var s3 = new S3User(Place, credential);
            return await ErrorOfAsync(s3.ReadAsync(bucket, "f"));
        }
    }

    [Fact]
    public async Task A_write_only_key_uploads_and_does_nothing_else()
    {
        using var s3 = new S3User(
            Place,
            await AddKeyAsync(Node, "--user=2001", $"--bucket={B}", "--prefix=in/", "--write-only")
        );

        await s3.HeadBucketAsync(new() { BucketName = B });
        await s3.PutAsync(B, "in/f", "text");
        await s3.CompleteMultipartUploadAsync(await s3.PutPartsAsync(B, "in/parts", Encoding.UTF8.GetBytes("text")));

        Assert.Equal(["in/f", "in/parts"], await Ann.KeysAsync(B));
        await RefusedAsync("AccessDenied", s3.PutAsync(B, "f", "text"));
        await RefusedAsync("AccessDenied", s3.ReadAsync(B, "in/f"));
        await RefusedAsync("AccessDenied", s3.KeysAsync(B));
        await RefusedAsync("AccessDenied", s3.ListObjectsAsync(B, "in/"));
        await RefusedAsync("AccessDenied", s3.DeleteObjectAsync(B, "in/f"));
        await RefusedAsync("AccessDenied", s3.CopyObjectAsync(B, "in/f", B, "in/copy"));
        await RefusedAsync(
            "AccessDenied",
            s3.PutAsync(B, "in/f", "text", put => put.CannedACL = S3CannedACL.PublicRead)
        );
    }

    [Fact]
    public async Task A_prefix_opens_neither_the_bucket_nor_its_neighbors()
    {
        var policy = PolicyOf(
            $"'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::{B}',"
                + "'Condition':{'StringLike':{'s3:prefix':'a/*'}}",
            $"'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::{B}/a/*'"
        );
        using var s3 = new S3User(Place, await AddKeyAsync(Node, "--user=2001", $"--policy-text={policy}"));
        await Ann.PutBucketAsync($"{B}-other");
        await Ann.PutAsync(B, "a/f", "text");
        await Ann.PutAsync(B, "closed", "text");
        var upload = await Ann.InitiateMultipartUploadAsync(B, "closed");

        using var response = await Http.DeleteAsync(s3.PresignBucket("DELETE", B, "prefix=a/"));

        Assert.Contains("does not allow s3:DeleteBucket", await response.Content.ReadAsStringAsync());
        Assert.Equal([B], (await s3.ListBucketsAsync()).Buckets.Select(row => row.BucketName));
        Assert.NotEqual("", await ErrorOfAsync(s3.ReadAsync(B, "a/../closed")));
        await RefusedAsync("NoSuchUpload", s3.ListPartsAsync(B, "a/closed", upload.UploadId));
    }

    [Fact]
    public async Task No_other_protocol_accepts_an_access_key_or_a_session_token()
    {
        await Ann.PutAsync(B, "f", "text");
        var session = await AssumeAsync(Place, AnnsKey);
        var basic = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Ann.Id}:{Ann.Secret}"));
        var presigned = new Uri(await UrlAsync(HttpVerb.GET, "f")).Query;

        foreach (
            var (header, query) in new[]
            {
                ($"Basic {basic}", ""),
                ($"Bearer {session.SessionToken}", ""),
                ("", presigned),
            }
        )
        foreach (var url in new[] { Node.Status.Values["http"], Node.Status.Values["dav"] })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{url}{Folder}/f{query}");
            if (header.Length > 0)
                request.Headers.TryAddWithoutValidation("Authorization", header);
            using var response = await Http.SendAsync(request);
            Assert.InRange((int)response.StatusCode, 400, 403);
        }
    }

    private static string Reading => "'Effect':'Allow','Action':'s3:Get*','Resource':'*'";

    private static Task<string> EndsAsync(S3User s3) =>
        Eventually.Is(
            () => ErrorOfAsync(s3.ListBucketsAsync()),
            error => error is "InvalidAccessKeyId" or "AccessDenied",
            "the credential has ended"
        );

    private static string Token(MockIssuer issuer, params (string, object?)[] claims) =>
        issuer.Sign("", [("aud", "eos"), .. claims]);

    private async Task<MockIssuer> TrustAsync(WebServer web, params string[] options)
    {
        var issuer = new MockIssuer(web, $"/{Name}");
        await File.WriteAllBytesAsync(Node.Scratch(Name), web.Files[$"/{Name}/keys"]);
        string[] rule = [$"--issuer={issuer.Url}", "--audience=eos", "--subject=ann", $"--keys={Node.Scratch(Name)}"];
        await MustAsync(["s3", "trust", "add", Name, .. rule, .. options]);
        return issuer;
    }

    private async Task<Credentials> ExchangeAsync(string token)
    {
        using var sts = new StsUser(Place, new AnonymousAWSCredentials());
        var request = new AssumeRoleWithWebIdentityRequest
        {
            RoleArn = $"arn:aws:iam:::role/{Name}",
            RoleSessionName = "test",
            WebIdentityToken = token,
        };
        return (await sts.AssumeRoleWithWebIdentityAsync(request)).Credentials;
    }
}
