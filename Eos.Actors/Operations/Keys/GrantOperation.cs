using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Runs a request with the permissions that a grant of S3 lends to its caller, or else with his own.</summary>
/// <param name="create">Makes the operation of the request for an identity.</param>
internal sealed class GrantOperation(
    Head head,
    GrantQuery query,
    Func<VirtualIdentity, Operation> create,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(head, who, facts)
{
    private readonly Head _head = head;
    private Operation? _inner;

    internal override string? RealNameOf(string text) => _inner?.RealNameOf(text);

    protected override async Task<IFinal> RunAsync()
    {
        if (
            await AskAsync(Lookup(query.At.BucketId, "")) is not DirectoryProtocol.Found { Self: var bucket }
            || OwnerOf(bucket) is not { } owner
        )
            return await RunAsAsync(Who);

        var uid = Who.Uid == VirtualIdentity.NobodyId ? default(uint?) : Who.Uid;
        if (query.Version is not { } version)
            return await RunAsAsync(GrantRules.Allow(uid, query.Right, bucket) ? owner : Who);

        if (
            await new FindKeyOperation(new FindKey(_head, query.At, version), owner, Facts).RunAsync(Context)
            is not KeyFound found
        )
            return await RunAsAsync(Who);

        // Whoever may list the bucket may learn that a key has no object.
        var file = found.File?.IsDeleteMarker() == true ? null : found.File;
        if (!GrantRules.Allow(uid, file is null ? S3Right.READ : query.Right, bucket, file))
            return await RunAsAsync(Who);

        var answer = await RunAsAsync(owner);
        var isOther = answer switch
        {
            KeyFound { File: { } now } => now.Open != found.File?.Open,
            Redirect opened => opened.File != file?.Id,
            _ => false,
        };
        return isOther ? Refuse(Errno.Stale, $"'{query.At.Key}' has changed meanwhile") : answer;
    }

    private Task<IFinal> RunAsAsync(VirtualIdentity identity) => (_inner = create(identity)).RunAsync(Context);

    /// <summary>Null: he is banned, and has nothing to lend.</summary>
    private VirtualIdentity? OwnerOf(DirectoryRecord bucket)
    {
        var (users, (uid, gid)) = (Facts.Users(), bucket.Owner);
        var credentials = new Credentials(Proof.AccessKey, uid, gid, users.User(uid), Who.Host, Who.App);
        var owner = Mapping.Map(credentials, Facts.Vid, users, Facts.OpenToken).Who;
        var verdict = AccessJudge.Judge(Facts.Access, new(owner, "", false, 0, 0, default, users, 0));
        return verdict is AccessVerdict.No or AccessVerdict.Stall { Why: not Errno.None }
            ? null
            : owner with
            {
                Principal = Who,
                IsByGrant = true,
            };
    }
}
