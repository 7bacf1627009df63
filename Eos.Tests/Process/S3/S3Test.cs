using Amazon.S3;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Base class for tests with a user and a new bucket. The AWS SDK for .NET signs each chunk.</summary>
public abstract class S3Test(OneNode one) : IAsyncLifetime
{
    protected string B { get; } = $"b{Guid.NewGuid():n}";

    protected HttpClient Http { get; } = DirectHttp.Client(TimeSpan.FromSeconds(60));

    protected string Folder => $"/eos/dev/s3/{B}";

    private protected EosProcess Node => one.Node;

    private protected S3User Ann { get; private set; } = null!;

    /// <summary>Whether the tests may store policies and ACLs that name everybody.</summary>
    protected virtual bool HasPublicBuckets => false;

    public async Task InitializeAsync()
    {
        if (HasPublicBuckets)
            await MustAsync("s3", "public", "on", "--yes");
        Ann = await CreateAsync(Node, 2001);
        await Ann.PutBucketAsync(B);
    }

    public async Task DisposeAsync()
    {
        await Node.CliAsync("s3", "key", "rm", Ann.Id); // A user can have fewer keys than there are tests.
        await MustAsync("vid", "anonymous", "off");
        if (HasPublicBuckets)
            await MustAsync("s3", "public", "off");
        Ann.Dispose();
        Http.Dispose();
    }

    /// <summary>Returns the request's S3 error code, or an empty string if it succeeds.</summary>
    protected static async Task<string> CodeOfAsync(Task request) =>
        (await Record.ExceptionAsync(() => request)) switch
        {
            null => "",
            AmazonS3Exception refusal => refusal.ErrorCode,
            var other => other.Message,
        };

    protected Task<string> UrlAsync(HttpVerb verb, string key) =>
        Ann.GetPreSignedURLAsync(
            new()
            {
                BucketName = B,
                Key = key,
                Verb = verb,
                Expires = DateTime.UtcNow.AddHours(1),
                Protocol = Protocol.HTTP,
            }
        );

    protected async Task<string> MustAsync(params string[] args) =>
        (await Node.CliAsync(args)).MustBe(Errno.None, "").Output;
}

[CollectionDefinition(nameof(S3Test))]
public sealed class S3Collection : ICollectionFixture<OneNode>;
