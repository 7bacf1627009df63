using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Tests.Support;
using static Eos.Tests.Support.StsUser;

namespace Eos.Tests.Processes;

/// <summary>
/// Sends the same request with an owner's key and with a credential that random policies narrow. The second must
/// succeed exactly if the first does and a simple model of the policies allows it.
/// </summary>
[Collection(nameof(S3Test))]
public sealed class S3NarrowingTests(OneNode one) : S3Test(one)
{
    private static readonly string[] Folders = ["a/", "b/"];

    private static readonly string[] ObjectActions =
        "* Get* GetObject GetObjectVersion PutObject Put* DeleteObject Delete* AbortMultipartUpload".Split(' ');

    /// <summary>A folder of a bucket, which has the object <c>f</c> and an open upload of <c>u</c>.</summary>
    /// <param name="Creator">The key that has stored both.</param>
    private sealed record Target(string Bucket, string Folder, string Version, string Upload, AWSCredentials Creator)
    {
        public string File => Folder + "f";
    }

    /// <param name="Bucket">The bucket's name, or <c>*</c>.</param>
    /// <param name="Folder">The prefix, or empty.</param>
    private sealed record Statement(bool Allows, bool IsListing, string Action, string Bucket, string Folder)
    {
        public override string ToString() =>
            $"'Effect':'{(Allows ? "Allow" : "Deny")}','Action':'s3:{Action}','Resource':'arn:aws:s3:::{Bucket}"
            + (IsListing ? $"','Condition':{{'StringLike':{{'s3:prefix':'{Folder}*'}}}}" : $"/{Folder}*'");

        public bool Applies(string action, Target target) =>
            IsListing == action.StartsWith("ListBucket", StringComparison.Ordinal)
            && (Names(action) || (!Allows && Names(action.Split("Version")[0])))
            && (Bucket == "*" || Bucket == target.Bucket)
            && (target.Folder.StartsWith(Folder, StringComparison.Ordinal) || MatchesDeeper(target));

        /// <summary>The wildcard for the bucket also matches <c>BUCKET/.snap/s</c>.</summary>
        private bool MatchesDeeper(Target target) =>
            !IsListing && Bucket == "*" && target.Folder.EndsWith($"/{Folder}", StringComparison.Ordinal);

        private bool Names(string action) =>
            Action.EndsWith('*') ? action.StartsWith(Action[..^1], StringComparison.Ordinal) : action == Action;
    }

    /// <param name="Send">Sends the request for a target, with the source of a copy.</param>
    private sealed record Route(string Name, string Action, Func<S3User, Target, Target, Task> Send)
    {
        public bool ReadsSource => Name.StartsWith("copy", StringComparison.Ordinal);

        public bool IsInSnapshot => Name.StartsWith("snapshot", StringComparison.Ordinal);
    }

    private Route[] Routes =>
        [
            new("get", "GetObject", (s3, at, _) => s3.ReadAsync(at.Bucket, at.File)),
            new("head", "GetObject", (s3, at, _) => s3.GetObjectMetadataAsync(at.Bucket, at.File)),
            new("version", "GetObjectVersion", (s3, at, _) => s3.ReadAsync(at.Bucket, at.File, at.Version)),
            new("tags", "GetObjectTagging", (s3, at, _) =>
                s3.GetObjectTaggingAsync(new() { BucketName = at.Bucket, Key = at.File })
            ),
            new("presigned", "GetObject", (s3, at, _) => SendPresignedAsync(s3, HttpVerb.GET, at.Bucket, at.File)),
            new("presigned put", "PutObject", (s3, at, _) =>
                SendPresignedAsync(s3, HttpVerb.PUT, at.Bucket, at.Folder + "w")
            ),
            new("snapshot", "GetObject", (s3, at, _) => s3.ReadAsync(at.Bucket, $".snap/s/{at.File}")),
            new("snapshot list", "ListBucket", (s3, at, _) => s3.ListObjectsAsync(at.Bucket, $".snap/s/{at.Folder}")),
            new("abort", "AbortMultipartUpload", (s3, at, _) => AbortNewUploadAsync(s3, at)),
            new("purge", "DeleteObjectVersion", (s3, at, _) =>
                s3.DeleteObjectAsync(at.Bucket, at.Folder + "w", "null")
            ),
            new("put", "PutObject", (s3, at, _) => s3.PutAsync(at.Bucket, at.Folder + "w", "text")),
            new("form", "PutObject", (s3, at, _) => PostAsync(s3, at)),
            new("multipart", "PutObject", async (s3, at, _) =>
                await s3.CompleteMultipartUploadAsync(await s3.PutPartsAsync(at.Bucket, at.Folder + "w", [1]))
            ),
            new("part", "PutObject", (s3, at, _) => s3.UploadPartAsync(
                    new()
                    {
                        BucketName = at.Bucket,
                        Key = at.Folder + "u",
                        UploadId = at.Upload,
                        PartNumber = 1,
                        InputStream = new MemoryStream([1]),
                    }
                )),
            new("parts", "ListMultipartUploadParts", (s3, at, _) =>
                s3.ListPartsAsync(at.Bucket, at.Folder + "u", at.Upload)
            ),
            new("copy", "PutObject", (s3, at, source) =>
                s3.CopyObjectAsync(source.Bucket, source.File, at.Bucket, at.Folder + "w")
            ),
            new("copy part", "PutObject", (s3, at, source) =>
                s3.CopyPartAsync(source.Bucket, source.File, at.Bucket, at.Folder + "u", at.Upload, 2)
            ),
            new("delete", "DeleteObject", (s3, at, _) => s3.DeleteObjectAsync(at.Bucket, at.Folder + "w")),
            new("batch", "DeleteObject", (s3, at, _) => DeleteInBatchAsync(s3, at)),
            new("list", "ListBucket", (s3, at, _) => s3.ListObjectsAsync(at.Bucket, at.Folder)),
            new("versions", "ListBucketVersions", (s3, at, _) => s3.ListVersionsAsync(at.Bucket, at.Folder)),
            new("uploads", "ListBucketMultipartUploads", (s3, at, _) =>
                s3.ListMultipartUploadsAsync(at.Bucket, at.Folder)
            ),
            new("events", "ListBucket", (s3, at, _) =>
                SendAsync("GET", s3.PresignBucket("GET", at.Bucket, $"events=s3:ObjectCreated:*&prefix={at.Folder}"))
            ),
        ];

    [Fact]
    public async Task A_narrowed_credential_gets_a_subset_of_its_owners_answers_by_every_route()
    {
        var (owners, targets) = await PrepareAsync();
        var keys = await Task.WhenAll(owners.Select(owner => AddKeyAsync(Node, owner)));
        var outcomes = new HashSet<(string Route, bool IsAllowed)>();

        await Seeds.ForAllAsync(48, async seed =>
        {
            var random = new Random(seed);
            var owner = owners[random.Next(owners.Length)];
            var policies = Enumerable
                .Range(0, random.Next(4) == 0 ? 2 : 1)
                .Select(_ => RandomPolicy(random, targets))
                .ToList();
            using var whole = new S3User(Node.Status.S3, keys[Array.IndexOf(owners, owner)]);
            using var narrowed = new S3User(Node.Status.S3, await NarrowAsync(owner, policies, random.Next(2) == 0));
            foreach (var route in Routes)
            {
                var (at, source) = (targets[random.Next(targets.Count)], targets[random.Next(targets.Count)]);
                var isWithin = policies.TrueForAll(policy =>
                    Allows(policy, route.Action, at)
                    && (!route.ReadsSource || Allows(policy, "GetObject", source))
                    && (
                        !route.IsInSnapshot || Allows(policy, route.Action, at with { Folder = $".snap/s/{at.Folder}" })
                    )
                );

                var ofOwner = await SucceedsAsync(route.Send(whole, at, source));
                var isAllowed = await SucceedsAsync(route.Send(narrowed, at, source));

                Assert.True(
                    isAllowed == (ofOwner && isWithin),
                    $"{route.Name} {at} from {source} by {owner}: {isAllowed}, but the owner {ofOwner}, under "
                        + string.Join(" and ", policies.Select(JsonOf))
                );
                if (ofOwner)
                    outcomes.Add((route.Name, isAllowed));
            }
        });

        // The default seeds must reach both outcomes of each route. Others may miss one.
        if (Environment.GetEnvironmentVariable("EOS_SEED") is null)
            Assert.All(Routes, route =>
                Assert.Equal((route.Name, 2), (route.Name, outcomes.Count(one => one.Route == route.Name)))
            );
    }

    [Fact]
    public async Task A_policy_holds_in_snapshots()
    {
        await Ann.PutAsync(B, "open/f", "text");
        await Ann.PutAsync(B, "closed/f", "text");
        await MustAsync("snapshot", "create", "/eos/dev", "narrowed");
        var policy = PolicyOf($"'Effect':'Allow','Action':'s3:GetObject','NotResource':'arn:aws:s3:::{B}/closed/*'");
        using var s3 = new S3User(
            Node.Status.S3,
            await AssumeAsync(Node.Status.S3, new BasicAWSCredentials(Ann.Id, Ann.Secret), policy)
        );

        Assert.Equal("text", await Ann.ReadAsync(B, ".snap/narrowed/closed/f"));
        Assert.Equal("text", await s3.ReadAsync(B, ".snap/narrowed/open/f"));
        await S3User.RefusedAsync("AccessDenied", s3.ReadAsync(B, ".snap/narrowed/closed/f"));
    }

    private static List<Statement> RandomPolicy(Random random, List<Target> targets)
    {
        List<Statement> policy = [Random(allows: true, isListing: false), Random(allows: true, isListing: true)];
        for (var count = random.Next(4); count > 0; count--)
            policy.Add(Random(random.Next(3) > 0, random.Next(3) == 0));
        return policy;

        Statement Random(bool allows, bool isListing)
        {
            string[] actions = isListing ? ["ListBucket", "ListBucket*"] : ObjectActions;
            return new(
                allows,
                isListing,
                allows && !isListing && random.Next(2) == 0 ? "*" : actions[random.Next(actions.Length)],
                random.Next(3) > 0 ? "*" : targets[random.Next(targets.Count)].Bucket,
                random.Next(2) == 0 ? "" : Folders[random.Next(Folders.Length)]
            );
        }
    }

    private static string JsonOf(List<Statement> policy) => PolicyOf(policy.Select(one => $"{one}"));

    private static bool Allows(List<Statement> policy, string action, Target target) =>
        policy.FindAll(one => one.Applies(action, target)) is [_, ..] applying
        && applying.TrueForAll(one => one.Allows);

    /// <summary>Returns false if the request is denied, or the upload is hidden. Throws for other errors.</summary>
    private static async Task<bool> SucceedsAsync(Task request)
    {
        try
        {
            await request;
            return true;
        }
        catch (DeleteObjectsException partial)
            when (partial.Response.DeleteErrors.TrueForAll(one => one.Code == "AccessDenied"))
        {
            return !partial.Response.DeleteErrors.Exists(one => one.Key.EndsWith('w'));
        }
        catch (Exception denied)
            when (denied
                    is AmazonS3Exception { StatusCode: HttpStatusCode.Forbidden }
                        or AmazonS3Exception { ErrorCode: "NoSuchUpload" }
                        or HttpRequestException { StatusCode: HttpStatusCode.Forbidden }
            )
        {
            return false;
        }
    }

    /// <summary>The first key is in the other folder, so that its outcome could be taken for the second's.</summary>
    private static Task<DeleteObjectsResponse> DeleteInBatchAsync(S3User s3, Target at) =>
        s3.DeleteObjectsAsync(
            new()
            {
                BucketName = at.Bucket,
                Objects =
                [
                    new() { Key = Folders.Single(other => other != at.Folder) + "x" },
                    new() { Key = at.Folder + "w" },
                ],
            }
        );

    /// <summary>Returns a key with the first policy, or a session with the last.</summary>
    private async Task<AWSCredentials> NarrowAsync(string owner, List<List<Statement>> policies, bool isSession)
    {
        var key =
            isSession && policies.Count == 1
                ? await AddKeyAsync(Node, owner)
                : await AddKeyAsync(Node, owner, $"--policy-text={JsonOf(policies[0])}");
        return isSession || policies.Count == 2 ? await AssumeAsync(Node.Status.S3, key, JsonOf(policies[^1])) : key;
    }

    /// <summary>Ann owns a versioned bucket, whose policy lends a folder. A member and a team share another.</summary>
    /// <returns>The options of <c>s3 key add</c> that name each owner, and the targets.</returns>
    private async Task<(string[] Owners, List<Target> Targets)> PrepareAsync()
    {
        var (team, member, shared) = ($"t{B[1..9]}", $"m{B[1..9]}", $"{B}-team");
        await MustAsync("user", "add", member);
        await MustAsync("team", "add", team, member);
        await MustAsync("s3", "bucket", "add", shared, "--team", team);
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(
                $"'Effect':'Allow','Principal':{{'AWS':'{member}'}},'Action':'s3:*','Resource':'arn:aws:s3:::{B}/a/*'"
            )
        );
        var ofTeam = await AddKeyAsync(Node, $"--team={team}");
        var targets = new List<Target>();
        foreach (var (key, bucket) in new[] { (new BasicAWSCredentials(Ann.Id, Ann.Secret), B), (ofTeam, shared) })
        foreach (var folder in Folders)
        {
            using var s3 = new S3User(Node.Status.S3, key);
            var stored = await s3.PutAsync(bucket, folder + "f", "text");
            var upload = await s3.InitiateMultipartUploadAsync(bucket, folder + "u");
            targets.Add(new(bucket, folder, stored.VersionId ?? "null", upload.UploadId, key));
        }

        await MustAsync("snapshot", "create", "/eos/dev", "s");
        return (["--user=2001", $"--user={member}", $"--team={team}", "--user=0"], targets);
    }

    private async Task AbortNewUploadAsync(S3User s3, Target at)
    {
        using var creator = new S3User(Node.Status.S3, at.Creator);
        var upload = await creator.InitiateMultipartUploadAsync(at.Bucket, at.Folder + "w");
        await s3.AbortMultipartUploadAsync(at.Bucket, at.Folder + "w", upload.UploadId);
    }

    private async Task SendPresignedAsync(S3User s3, HttpVerb verb, string bucket, string key)
    {
        var request = new GetPreSignedUrlRequest
        {
            BucketName = bucket,
            Key = key,
            Verb = verb,
            Protocol = Protocol.HTTP,
            Expires = DateTime.UtcNow.AddMinutes(10),
        };
        await SendAsync($"{verb}", await s3.GetPreSignedURLAsync(request));
    }

    private async Task SendAsync(string method, string url)
    {
        using var request = new HttpRequestMessage(new(method), url);
        using var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        response.EnsureSuccessStatusCode();
    }

    private async Task PostAsync(S3User s3, Target at)
    {
        var signed = await s3.CreatePresignedPostAsync(
            new()
            {
                BucketName = at.Bucket,
                Key = at.Folder + "w",
                Expires = DateTime.UtcNow.AddMinutes(10),
            }
        );
        using var form = new MultipartFormDataContent();
        foreach (var (name, value) in signed.Fields)
            form.Add(new StringContent(value), name);
        form.Add(new StringContent("text"), "file", "name");
        using var response = await Http.PostAsync($"http://{Node.Status.S3}/{at.Bucket}", form);
        response.EnsureSuccessStatusCode();
    }
}
