using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.XRootD;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>The dependencies shared by all S3 requests.</summary>
/// <param name="NeedsTls">Whether this node transfers file contents only over TLS.</param>
internal sealed record S3Dependencies(
    S3Settings Settings,
    Func<EosClient> NodeClient,
    CallerResolver Callers,
    bool NeedsTls,
    IClock Clock
)
{
    /// <summary>A function that returns this node's data server, or null if it has none.</summary>
    public Func<LocalContents?> Local { get; init; } = () => null;

    public OwnerNames Names { get; init; } = new();

    /// <summary>Checks whether the instance currently requires encrypted disks, and therefore offers SSE-S3.</summary>
    public Func<bool> RequiresEncryption { get; init; } = () => false;

    /// <summary>Checks whether a disk reports that it lacks the required encryption.</summary>
    public Func<bool> HasUnencryptedDisk { get; init; } = () => false;

    public BucketCache Buckets => field ??= new(this);

    public KeyUseReporter KeyUses => field ??= new(this);

    public ListenerCount Listeners { get; } = new();

    /// <summary>Signals that the server is stopping, which ends event streams.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>A client with root rights, for reads before the caller is authenticated.</summary>
    public EosClient RootClient => CallerResolver.RootClient(NodeClient(), "s3");

    /// <param name="user">The caller, or null if anonymous.</param>
    /// <param name="grant">The grant to use; an anonymous caller then gets a ticket as nobody.</param>
    public EosClient ClientFor(HttpContext http, Owner? user, GrantQuery? grant = null) =>
        Callers.ClientFor(
            NodeClient(),
            new CallerCredentials(
                http.Request.Scheme,
                CallerCredentials.HostOf(http.Connection.RemoteIpAddress!),
                (user ?? (grant is null ? null : new(VirtualIdentity.NobodyId, VirtualIdentity.NobodyId))) is { } ids
                    ? new ClientIdentity(Proof.AccessKey, "") { User = (ids.Uid, ids.Gid) }
                    : ClientIdentity.Nobody
            )
            {
                App = "s3",
                Grant = grant,
                UserAgent = UserAgentOfDeletion(http.Request),
            }
        );

    /// <summary>Keeps the end of a long value, where <c>mc mirror</c> marks the deletions that it makes.</summary>
    private static string UserAgentOfDeletion(HttpRequest request)
    {
        if (
            !HttpMethods.IsDelete(request.Method)
            && !(HttpMethods.IsPost(request.Method) && request.Query.ContainsKey("delete"))
        )
            return "";
        var agent = request.Headers.UserAgent.ToString();
        return agent[Math.Max(0, agent.Length - FeedRow.MaxUserAgentLength)..];
    }
}

/// <summary>A directory exposed as an S3 bucket.</summary>
internal sealed record Bucket(string Name, string Path, DirectoryRecord Record)
{
    /// <summary>The target of the symbolic link that is the bucket's path, or null if that is the directory.</summary>
    public string? Link { get; init; }

    public bool IsLink => Link is not null;

    /// <summary>Whether the bucket came from <see cref="BucketCache"/> and may be out of date.</summary>
    public bool IsCached { get; init; }

    /// <summary>What a gateway must verify before it writes, or null if the bucket is current.</summary>
    public CachedBucket? Unverified => IsCached ? new(Path, Record.Id, CachedBucket.DigestOf(Record)) : null;

    public Owner Owner => Record.Owner;

    public bool HasPolicy => this[BucketPolicy.Key] is not null;

    public BucketVersioning Versioning => ObjectAttributes.VersioningOf(Record);

    public GrantList Grants => GrantList.Parse(this[BucketSettings.GrantsKey], Owner.Uid);

    /// <summary>The directory's id as a path, which stays valid if a link to it is changed.</summary>
    public string IdPath => $"cid:{Record.Id.Value}";

    public string? this[string attribute] => Record.Attributes.GetValueOrDefault(attribute);

    public KeyAddress At(string key) => new(Path, Record.Id, key);

    /// <summary>Looks up a bucket by name. Returns null if it does not exist.</summary>
    public static Task<Bucket?> FindAsync(S3Dependencies parts, string name, CancellationToken cancel) =>
        FindAsync(parts.RootClient, parts.Settings.Buckets, name, cancel);

    /// <param name="top">The directory of the buckets.</param>
    public static async Task<Bucket?> FindAsync(EosClient root, string top, string name, CancellationToken cancel)
    {
        if (EosPath.CheckName(name) is not null || !ObjectNames.IsPlain(name))
            return null;
        var path = $"{top}/{name}";
        try
        {
            var entry = await root.InfoAsync(path, cancel);
            var found = entry switch
            {
                DirectoryInformation directory => directory.Directory,
                FileInformation { File: { IsLink: true } link } => await FollowAsync(root, path, link, cancel),
                _ => null,
            };
            return found is null ? null : new(name, path, found) { Link = (entry as FileInformation)?.File.Link };
        }
        catch (EosException missing) when (missing.Why is Errno.NoEntry or Errno.NotADirectory or Errno.Loop)
        {
            return null;
        }
    }

    public static S3Error Missing() => new(404, "NoSuchBucket", "there is no such bucket");

    /// <summary>Resolves a bucket link. Returns null unless <see cref="BucketLinks"/> allows it.</summary>
    private static async Task<DirectoryRecord?> FollowAsync(
        EosClient root,
        string path,
        FileRecord link,
        CancellationToken cancel
    )
    {
        if (await root.InfoAsync($"{path}/", cancel) is not DirectoryInformation { Directory: var target })
            return null;
        if (BucketLinks.IsOfOwner(link.Owner, target.Owner))
            return target;
        var real = await root.AskAsync<Status>(head => new Stat(head, $"{path}/") { IsOfStored = true }, cancel);
        var isServed = BucketLinks.IsServed(link.Owner, link.Link, target.Owner, real.RealPath);
        return isServed && real.Entry.Id == target.Id.Value ? target : null;
    }
}

/// <summary>An S3 request with its authenticated caller.</summary>
/// <param name="Signer">The signer, or null for an anonymous request.</param>
internal sealed record S3Call(
    HttpContext Http,
    S3Request Request,
    S3Dependencies Dependencies,
    Signer? Signer,
    UserBook Users
)
{
    /// <summary>The bucket that the request names, or null if there is none.</summary>
    public Bucket? RequestedBucket { get; init; }

    public Bucket Bucket => RequestedBucket ?? throw Bucket.Missing();

    /// <summary>A client with the caller's normal permissions plus those from the bucket policy.</summary>
    public EosClient Client =>
        RequestedBucket is { HasPolicy: true } bucket
            ? ClientFor(bucket, new GrantQuery(bucket.At(""), default, null) { IsPolicyOnly = true })
            : Dependencies.ClientFor(Http, Signer?.Key.User);

    /// <summary>The policy action that the request performs.</summary>
    public S3Action Action { get; private init; } = new("", null);

    /// <summary>The caller's uid, or null for an anonymous request.</summary>
    public uint? Uid => Signer?.Key.Uid;

    public uint UidOrNobody => Uid ?? VirtualIdentity.NobodyId;

    public HttpResponse Response => Http.Response;

    public CancellationToken Cancel => Http.RequestAborted;

    public DateTimeOffset Now => Dependencies.Clock.Now.ToDateTimeOffset();

    /// <summary>Whether the bucket policy allows the request. Decides only a new object's owner, not access.</summary>
    public bool IsAllowedByPolicy => Bucket.HasPolicy && HasGrant(Bucket, PolicyQuery);

    /// <summary>Whether the bucket policy denies the request. Decides only which error to return, not access.</summary>
    public bool IsDeniedByPolicy =>
        RequestedBucket is { HasPolicy: true } bucket
        && FindGrant(bucket, PolicyQuery).Verdict is { Rule: AccessRule.BucketPolicy, IsAllowed: false };

    private GrantQuery PolicyQuery =>
        new(Bucket.At(""), default, null) { IsPolicyOnly = true, Policy = Action.ToRequest(this) };

    /// <summary>Whether the caller's key or session has less than the permissions of its owner.</summary>
    public bool IsNarrowed => Signer is { Key.Policies.IsEmpty: false };

    /// <summary>The team whose own key or session has signed the request, or null.</summary>
    public Team? Team => Signer is null ? null : Users.Accounts.TeamOfKeyUid(Signer.Key.User.Uid);

    /// <summary>The values of the variables in the policy of a key or session.</summary>
    private PolicyCaller CredentialOwner => new(UidOrNobody, Team?.Name ?? Users.User(UidOrNobody), []);

    /// <summary>Returns this call with the given action. Throws if a policy of its credential excludes that.</summary>
    public S3Call For(S3Action action) =>
        FindCredentialDenial(action) is { } denial ? throw S3Error.Denied(denial) : this with { Action = action };

    /// <summary>Returns why a policy of the key or session excludes an action, or null if none does.</summary>
    public string? FindCredentialDenial(S3Action action)
    {
        if (!IsNarrowed)
            return null;

        var (bucket, request) = (RequestedBucket?.Name ?? Request.Bucket, action.ToCredentialRequest(this));
        return Signer!
            .Key.Policies.Select(limit => Authorization.FindCredentialDenial(limit, CredentialOwner, bucket, request))
            .FirstOrDefault(denial => denial is not null);
    }

    /// <summary>Checks whether the policies of the key or session let this ListBuckets request show a bucket.</summary>
    public bool ShowsBucket(string name) =>
        !IsNarrowed
        || Signer!.Key.Policies.All(limit =>
            Authorization.ShowsBucket(limit, CredentialOwner, name, Action.ToCredentialRequest(this))
        );

    /// <summary>Rejects the caller unless ownership, the bucket policy or the given grant allows access.</summary>
    public async Task RequireOwnerAsync(S3Right? right = null)
    {
        if (Owns(Bucket.Owner) && !Bucket.HasPolicy)
            return;
        var client = right is { } granted ? ClientFor(granted) : Client;
        await client.AskAsync<Done>(head => new KeyProtocol.CheckOwner(head, Bucket.At("")), Cancel);
    }

    /// <summary>Returns this call after a lookup has shown that its bucket is current.</summary>
    public S3Call WithVerifiedBucket() => this with { RequestedBucket = Bucket with { IsCached = false } };

    public bool Owns(Owner owner) => Uid == 0 || Uid == owner.Uid;

    /// <summary>Checks whether the bucket's ACL grants a right to a caller other than the owner.</summary>
    public bool IsGranted(Bucket bucket, S3Right right) =>
        !Owns(bucket.Owner) && HasGrant(bucket, new(bucket.At(""), right, null));

    /// <summary>Returns a client that can use the given grant of the bucket's ACL.</summary>
    public EosClient ClientFor(S3Right right) => ClientFor(Bucket, new GrantQuery(Bucket.At(""), right, null));

    public EosClient ClientFor(Bucket bucket, GrantQuery grant) =>
        Dependencies.ClientFor(
            Http,
            Signer?.Key.User,
            bucket.HasPolicy ? grant with { Policy = Action.ToRequest(this) }
                : Owns(bucket.Owner) ? null
                : grant
        );

    /// <summary>Rejects a caller who cannot change any key in the bucket, before the body is read.</summary>
    public async Task RequireEntryAsync()
    {
        if (Owns(Bucket.Owner) || Bucket.HasPolicy || IsGranted(Bucket, S3Right.WRITE))
            return;
        var path = $"{Bucket.Path}/";
        await Client.AskAsync<Status>(head => new MountProtocol.Look(head, path, MountProtocol.Rights.Enter), Cancel);
    }

    /// <summary>Opens the body as a stream that verifies its declared length, checksums and signatures.</summary>
    public Payload OpenBody(PayloadOptions terms)
    {
        var hash = Request.Header("x-amz-content-sha256") ?? SignatureV4.Unsigned;
        if (hash.StartsWith("STREAMING-", StringComparison.Ordinal))
        {
            var chunks = new AwsChunks(Http.Request.BodyReader, ChunkSigner.For(hash, Signer));
            var length = S3Request.ParseNumber(
                Request.Header("x-amz-decoded-content-length"),
                "x-amz-decoded-content-length"
            );
            return new Payload(chunks, terms with { Length = length, Trailers = chunks.Trailers });
        }

        if (hash != SignatureV4.Unsigned && (hash.Length != 64 || !hash.All(char.IsAsciiHexDigit)))
            throw S3Error.Argument(
                "x-amz-content-sha256 must be a SHA-256 hash, UNSIGNED-PAYLOAD or a STREAMING- value"
            );
        var sha256 = hash == SignatureV4.Unsigned ? null : Convert.FromHexString(hash);
        return new Payload(Http.Request.Body, terms with { Length = Http.Request.ContentLength, Sha256 = sha256 });
    }

    public void RequireTls()
    {
        if (Dependencies.NeedsTls && !Http.Request.IsHttps)
            throw S3Error.Denied("this node transfers file contents only over TLS");
    }

    /// <summary>Creates the XML element for a user, with the uid as the S3 user id.</summary>
    public XElement UserXml(string name, uint uid) =>
        new(name, new XElement("ID", uid), new XElement("DisplayName", Users.User(uid)));

    /// <summary>Sets a header, unless the value is null or the response has started.</summary>
    public void SetHeader(string name, string? value)
    {
        if (value is not null && !Response.HasStarted)
            Response.Headers[name] = value;
    }

    public Task AnswerAsync(string root, params object?[] children) =>
        S3Xml.AnswerAsync(Response, new XElement(root, children));

    public void AnswerNoContent() => Response.StatusCode = StatusCodes.Status204NoContent;

    private bool HasGrant(Bucket bucket, GrantQuery query) => FindGrant(bucket, query).Grant is not null;

    private (Verdict Verdict, S3Grant? Grant) FindGrant(Bucket bucket, GrantQuery query)
    {
        var groups = Uid is { } uid ? Mapping.WithGroups(uid, Signer!.Key.User.Gid, Users).Groups : [];
        var caller = new PolicyCaller(Uid, Users.User(UidOrNobody), groups);
        return Authorization.FindGrant(caller, query, bucket.Record, null);
    }
}
