using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>Sends the requests of the S3 endpoint to an in-memory instance.</summary>
internal sealed class BucketsInMemory(NamespaceInMemory eos)
{
    public DirectoryRecord RecordOf(string path) =>
        Assert.IsType<DirectoryInformation>(eos.Do(head => new Inform(head, path))).Directory;

    public VirtualIdentity WithKey(uint uid)
    {
        var facts = eos.Facts;
        var credentials = new Credentials(Proof.AccessKey, uid, uid, facts.Users().User(uid), "h", "");
        return Mapping.Map(credentials, facts.Vid, facts.Users(), facts.OpenToken).Who;
    }

    public Head HeadFor(uint uid, GrantQuery query)
    {
        var head = eos.Head(uid);
        return head with { Claim = head.Claim with { Grant = query } };
    }

    public IFinal Set(uint uid, string bucket, string key, string value) =>
        Send(uid, new ChangeAttributes(eos.Head(uid), bucket, NoOptions.Add(key, value), "", false));

    /// <summary>Replaces a bucket's policy with one that lets a principal get objects.</summary>
    public IFinal Allow(uint uid, string bucket, string principal, string keys = "*") =>
        Set(
            uid,
            bucket,
            BucketPolicy.Key,
            $$"""
            {"Statement":[{"Effect":"Allow","Principal":{"AWS":"{{principal}}"},"Action":"s3:GetObject",
            "Resource":"arn:aws:s3:::{{bucket.Split('/')[^1]}}/{{keys}}"}]}
            """
        );

    public bool Gets(uint uid, string bucket, string key)
    {
        var at = new KeyAddress(bucket, RecordOf(bucket).Id, key);
        var policy = new PolicyRequest(["GetObject"], key, PolicyCondition.ContextOf("h", eos.Now));
        var head = HeadFor(uid, new(at, S3Right.READ, "") { Policy = policy });
        return Send(uid, new KeyProtocol.FindKey(head, at, "")) is KeyProtocol.KeyFound { File: not null };
    }

    private IFinal Send(uint uid, IRequest request)
    {
        var facts = eos.Facts with { Vid = VidBook.Parse(eos.Instance.State.Section(VidBook.Section)) };
        return eos.Do(Routes.FindOperation(request, WithKey(uid), facts)!.RunAsync);
    }
}
