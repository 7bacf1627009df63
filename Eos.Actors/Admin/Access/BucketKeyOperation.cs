using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Adds a key that is limited to a bucket, unless its owner can neither use nor create that bucket.</summary>
/// <param name="add">The change that stores the key.</param>
internal sealed class BucketKeyOperation(AdminFacts admin, StoredAccessKey key, AdminVerdict add, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private string Name => key.Scope.Bucket;

    private Team? Team => admin.Users.Accounts.TeamOfKeyUid(key.Uid);

    protected override async Task<IFinal> RunAsync()
    {
        var (bucket, end) = await new BucketFinder(Facts, Context).FindNamedAsync(Name);
        if (end is not null)
            return end;
        if ((bucket is null ? ExplainMissing() : ExplainDenial(bucket.Record)) is { } reason)
            return Refuse(Errno.Invalid, $"this key would not work: {reason}");
        return await new AdminOperation(admin.Request, add, Who, Facts).RunAsync(Context);
    }

    /// <summary>Returns null if the key itself can create its bucket.</summary>
    private string? ExplainMissing()
    {
        if (!BucketNames.IsValid(Name))
            return $"there is no bucket '{Name}', and {BucketNames.Rule}";
        return Team is null && key.Scope is { IsReadOnly: false, IsWriteOnly: false }
            ? null
            : $"there is no bucket {Name}, and such a key cannot create one; create the bucket first";
    }

    /// <summary>Returns null if the key's owner can enter the bucket, or its policy or ACL may allow access.</summary>
    private string? ExplainDenial(DirectoryRecord bucket)
    {
        var users = admin.Users;
        var credentials = new Credentials(Proof.AccessKey, key.Uid, key.Gid, users.User(key.Uid), Who.Host, "s3");
        var owner = Mapping.Map(credentials, Facts.Vid, users, Facts.OpenToken).Who;
        var mayWork =
            Facts.AuthorizeWithoutPath(owner.Caller, EntryAction.Enter, bucket) is null
            || BucketPolicy.Of(bucket)?.Statements.Any(one => one.Allows && one.Names(owner.ToPolicyCaller())) == true
            || GrantRules.ArePublic(bucket.Attributes.GetValueOrDefault(GrantRules.BucketKey, ""))
            || GranteeIndex.GranteesOf(bucket).Contains($"u:{owner.Uid}");
        if (mayWork)
            return null;

        var holder = bucket.IsOfTeam() ? $"the team {users.Group(bucket.Owner.Gid)}" : users.User(bucket.Owner.Uid);
        var denied = Team is { } team ? $"the team {team.Name}" : users.User(key.Uid);
        return $"the bucket {Name} belongs to {holder}, and gives {denied} no access; "
            + $"use a key of {holder}, or a bucket policy that names {denied}";
    }
}
