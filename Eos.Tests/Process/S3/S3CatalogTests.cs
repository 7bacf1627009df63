using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Eos.Tests.Support;
using static Eos.Tests.Support.StsUser;

namespace Eos.Tests.Processes;

/// <summary>Runs the session policies of data catalogs, and some others, on Eos and on a real MinIO.</summary>
[Collection(nameof(S3Test))]
public sealed class S3CatalogTests(OneNode one) : S3Test(one)
{
    private const string Table = "db/t/";

    private string Arn => $"arn:aws:s3:::{B}";

    /// <summary>The statements with which both catalogs allow listing a table.</summary>
    private string[] Listing(string pattern) =>
        [
            $"'Effect':'Allow','Action':'s3:ListBucket','Resource':'{Arn}',"
                + $"'Condition':{{'StringLike':{{'s3:prefix':'{pattern}'}}}}",
            $"'Effect':'Allow','Action':'s3:GetBucketLocation','Resource':'{Arn}'",
        ];

    private static string Kms =>
        "'Effect':'Allow','Action':['kms:Decrypt','kms:GenerateDataKey'],"
        + "'Resource':'arn:aws:kms:us-east-1:123456789012:key/1'";

    private string[] Polaris =>
        [
            $"'Effect':'Allow','Action':['s3:PutObject','s3:DeleteObject'],'Resource':'{Arn}/{Table}*'",
            .. Listing($"{Table}*"),
            $"'Effect':'Allow','Action':['s3:GetObject','s3:GetObjectVersion'],'Resource':'{Arn}/{Table}*'",
        ];

    /// <summary>A reader's policy, if Polaris knows a region and the role has an account.</summary>
    private string[] PolarisReader =>
        [
            "'Effect':'Allow','Action':['kms:DescribeKey','kms:Decrypt'],"
                + "'Resource':'arn:aws:kms:us-east-1:123456789012:key/*'",
            .. Polaris[1..],
        ];

    private string[] Lakekeeper(string table) =>
        [
            "'Sid':'TableAccess','Effect':'Allow','Action':['s3:GetObject','s3:GetObjectVersion','s3:PutObject',"
                + "'s3:DeleteObject','s3:AbortMultipartUpload','s3:ListMultipartUploadParts'],"
                + $"'Resource':'{Arn}/{table}*'",
            .. Listing($"{table}*"),
        ];

    /// <summary>Each policy with the folder that the requests use, and those that Eos allows.</summary>
    private (string Name, string[] Policy, string Folder, string Allowed)[] Cases =>
        [
            ("polaris", Polaris, Table, "get version put multipart copy delete batch list location buckets"),
            ("polaris, reader", PolarisReader, Table, "get version list location buckets"),
            ("polaris, other table", Polaris, "db/other/", "location buckets"),
            (
                "lakekeeper",
                Lakekeeper(Table),
                Table,
                "get version put multipart abort copy delete batch list location buckets"
            ),
            (
                "kms",
                [.. Lakekeeper(Table), Kms],
                Table,
                "get version put multipart abort copy delete batch list location buckets"
            ),
            (
                "escape",
                Lakekeeper("db/${*}/"),
                "db/*/",
                "get version put multipart abort copy delete batch list location buckets"
            ),
            ("escape, other table", Lakekeeper("db/${*}/"), Table, "location buckets"),
            ("get only", [$"'Effect':'Allow','Action':'s3:GetObject','Resource':'{Arn}/*'"], Table, "get buckets"),
            (
                "no reads",
                [
                    "'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::*'",
                    $"'Effect':'Deny','Action':['s3:GetObject','s3:DeleteObject'],'Resource':'{Arn}/*'",
                    $"'Effect':'Deny','Action':'s3:ListBucket','Resource':'{Arn}'",
                ],
                Table,
                "put multipart abort location buckets"
            ),
            (
                "no deletes",
                [
                    "'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::*'",
                    $"'Effect':'Deny','Action':'s3:Delete*','Resource':'{Arn}/*'",
                ],
                Table,
                "get version put multipart abort copy list versions head location buckets"
            ),
        ];

    [Fact]
    public async Task The_policies_of_catalogs_allow_their_tables_and_nothing_else()
    {
        var answers = await RunCasesAsync(Node.Status.S3, new BasicAWSCredentials(Ann.Id, Ann.Secret));

        Assert.Equal(
            Cases.Select(one => $"{one.Name}: {one.Allowed}"),
            answers.Select(one => $"{one.Key}: {string.Join(' ', one.Value)}")
        );
    }

    /// <summary>Lists what MinIO also allows (+) or denies (-). The manual explains each difference.</summary>
    [MinioFact]
    public async Task MinIO_differs_only_as_the_manual_says()
    {
        using var folder = new TemporaryFolder();
        var address = $"127.0.0.1:{FreePort.Take(1)[0]}";
        var root = new BasicAWSCredentials("admin", "example-only");
        using var minio = Child.Start(
            "minio",
            ["server", "--quiet", "--address", address, folder.Of("drive")],
            [
                ("HOME", folder.Path),
                ("MINIO_UPDATE", "off"),
                ("MINIO_BROWSER", "off"),
                ("MINIO_CALLHOME_ENABLE", "off"),
                ("MINIO_ROOT_USER", "admin"),
                ("MINIO_ROOT_PASSWORD", "example-only"),
            ]
        );
        try
        {
            using var s3 = new S3User(address, root);
            await Eventually.Is(() => s3.PutBucketAsync(B), _ => true, "MinIO has started");
            var answers = await RunCasesAsync(address, await AddMinioUserAsync(address, folder));

            var differences =
                from each in Cases
                let ours = each.Allowed.Split(' ')
                let theirs = answers[each.Name]
                let changes = theirs
                    .Except(ours)
                    .Select(name => $"+{name}")
                    .Concat(ours.Except(theirs).Select(name => $"-{name}"))
                where changes.Any()
                select $"{each.Name}: {(theirs is ["rejected"] ? "rejected" : string.Join(' ', changes))}";
            RepositoryFile.MustEqual("Eos.Tests/Golden/minio-differences.txt", string.Join('\n', differences) + "\n");
        }
        finally
        {
            minio.Kill();
            await minio.WaitForExitAsync();
        }
    }

    private static async Task<BasicAWSCredentials> AddMinioUserAsync(string address, TemporaryFolder folder)
    {
        var added = await Child.RunAsync(
            "/bin/sh",
            ["-ec", "mc admin user add m ann example-only; mc admin policy attach m readwrite --user ann"],
            [("HOME", folder.Path), ("MC_HOST_m", $"http://admin:example-only@{address}"), ("no_proxy", "*")]
        );
        added.MustBe(Kernel.Errno.None, "");
        return new("ann", "example-only");
    }

    /// <summary>Returns the names of the requests that each policy allows.</summary>
    private async Task<OrderedDictionary<string, List<string>>> RunCasesAsync(string place, AWSCredentials key)
    {
        using var owner = new S3User(place, key);
        await owner.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        var answers = new OrderedDictionary<string, List<string>>();
        foreach (var (name, policy, folder, _) in Cases)
        {
            try
            {
                using var s3 = new S3User(place, await AssumeAsync(place, key, PolicyOf(policy)));
                answers[name] = await FindAllowedAsync(owner, s3, folder);
            }
            catch (Amazon.SecurityToken.AmazonSecurityTokenServiceException error)
                when (error.StatusCode == HttpStatusCode.BadRequest)
            {
                answers[name] = ["rejected"];
            }
        }

        return answers;
    }

    private async Task<List<string>> FindAllowedAsync(S3User owner, S3User s3, string folder)
    {
        var (file, other) = (folder + "f", folder + "w");
        var version = (await owner.PutAsync(B, file, "text")).VersionId;
        var upload = (await owner.InitiateMultipartUploadAsync(B, other)).UploadId;
        (string Name, Func<Task> Send)[] requests =
        [
            ("get", () => s3.ReadAsync(B, file)),
            ("version", () => s3.ReadAsync(B, file, version)),
            ("put", () => s3.PutAsync(B, other, "text")),
            ("multipart", async () => await s3.CompleteMultipartUploadAsync(await s3.PutPartsAsync(B, other, [1]))),
            ("abort", () => s3.AbortMultipartUploadAsync(B, other, upload)),
            ("copy", () => s3.CopyObjectAsync(B, file, B, other)),
            ("delete", () => s3.DeleteObjectAsync(B, other)),
            ("batch", () => s3.DeleteObjectsAsync(new() { BucketName = B, Objects = [new() { Key = other }] })),
            ("purge", () => s3.DeleteObjectAsync(B, file, version)),
            ("list", () => s3.ListObjectsAsync(B, folder)),
            ("versions", () => s3.ListVersionsAsync(B, folder)),
            ("head", () => s3.HeadBucketAsync(new() { BucketName = B })),
            ("location", () => s3.GetBucketLocationAsync(B)),
            ("buckets", () => s3.ListBucketsAsync()),
        ];
        var allowed = new List<string>();
        foreach (var (name, send) in requests)
        {
            var failure = await Record.ExceptionAsync(send);
            if (failure is null)
                allowed.Add(name);
            else
                Assert.True(
                    failure is DeleteObjectsException or AmazonS3Exception { StatusCode: HttpStatusCode.Forbidden },
                    $"{name}: {failure}"
                );
        }

        return allowed;
    }
}
