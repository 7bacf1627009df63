using System.Collections.Concurrent;
using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.KeyProtocol;

namespace Eos.Cli.Sync;

/// <summary>
/// Compares who can list, read, write and delete in a bucket and in its copy: the owner, the public, and the users
/// that a policy or an ACL names. It writes nothing, so the rights to do that are taken from the policies.
/// </summary>
internal sealed class BucketAccessCheck(
    ImportContext context,
    S3Probe probe,
    ProbeRequest bucket,
    TargetBucket copy,
    CancellationToken cancel
)
{
    /// <summary>A key that stands for those that do not exist yet.</summary>
    private const string NewKey = "new key";

    /// <summary>A uid that stands for the users whom no statement names.</summary>
    private const uint OtherUid = uint.MaxValue - 1;

    private static readonly PolicyCaller Anonymous = new(null, "", []);

    private readonly CheckReport _report = context.Check;
    private readonly DirectoryRecord _record = UserStatements.Without(copy.Record!);
    private readonly EosClient _owner = context.Client.ActAs(copy.User);

    /// <summary>What has been reported. A difference of access is named once for a bucket, not for each key.</summary>
    private readonly ConcurrentDictionary<string, bool> _named = [];

    /// <summary>What was read of the source, or null if that has failed.</summary>
    private SourceAccess? _source;

    public async Task CheckBucketAsync()
    {
        _report.Compare(Omissions.Owners, copy.Path, NameOf(copy.Owner), NameOf(_record.Owner));
        var rules = new EosRules(
            _record.Attributes.RemoveRange([BucketPolicy.Key, GrantRules.BucketKey]),
            _record.Owner
        );
        var open = _record.Mode & Modes.GroupAndOthers & (_record.IsOfTeam() ? Modes.Parse("007") : uint.MaxValue);
        if (open != 0 || rules.GrantRead)
            Differ(CheckReport.Access, copy.Path, "its mode or its ACL lets other users in");
        var needed = Modes.Parse(_record.IsOfTeam() ? "030" : "300");
        if ((_record.Mode & needed) != needed)
            Differ(CheckReport.OwnerAccess, copy.Path, "its owner cannot write");
        await TryAsOwnerAsync(copy.Path, "list", () =>
            _owner.ListKeysAsync(copy.AddressOf(""), "/", new("", "", 1, false), cancel)
        );

        var source = _source = await ReadSourceAsync();
        CompareGrants(source.Acl, _record.Attributes.GetValueOrDefault(GrantRules.BucketKey, ""), copy.Path);
        await CompareAsync(source, "ListBucket", S3Right.READ, key: null, found: null);
        await CompareAsync(source, "PutObject", S3Right.WRITE, NewKey, found: null);
    }

    public async Task CheckObjectAsync(string key, KeyFound found)
    {
        var path = copy.PathOf(key, "");
        await TryAsOwnerAsync(path, "read", () => _owner.FindKeyAsync(copy.AddressOf(key), "", cancel));
        if (_source is not { } source)
            return;

        var acl = source.Acl is null ? null : await probe.FindXmlAsync((bucket with { Key = key }).With("acl"));
        CompareGrants(acl, found.File!.Attributes.GetValueOrDefault(ObjectAttributes.Grants, ""), path);
        await CompareAsync(source, "GetObject", S3Right.READ, key, found);
        await CompareAsync(source, "PutObject", S3Right.WRITE, key, found: null);
        await CompareAsync(source, "DeleteObject", S3Right.WRITE, key, found: null);
    }

    private static string NameOf(Owner owner) => owner.Uid == 0 ? $"0:{owner.Gid}" : $"{owner.Uid}";

    private static IEnumerable<uint> UidsOf(BucketPolicy? policy) =>
        from statement in policy?.Statements ?? []
        from principal in statement.Principals.Values
        let name = principal.Split('/')[^1]
        where GrantRules.IsUid(name)
        select uint.Parse(name, System.Globalization.CultureInfo.InvariantCulture);

    private void Differ(string kind, string path, string text)
    {
        if (_named.TryAdd(text, true))
            _report.AddDifference(kind, path, text);
    }

    private async Task TryAsOwnerAsync(string path, string verb, Func<Task> request)
    {
        try
        {
            await request();
            _report.AddEqual(CheckReport.OwnerAccess);
        }
        catch (EosException refusal) when (refusal.Why is Errno.AccessDenied or Errno.NotPermitted)
        {
            Differ(CheckReport.OwnerAccess, path, $"its owner cannot {verb} it");
        }
    }

    private async Task<SourceAccess> ReadSourceAsync()
    {
        var text = await probe.FindTextAsync(bucket.With("policy"));
        var acl = await probe.FindXmlAsync(bucket.With("acl"));
        var policy = text is null ? null : BucketPolicy.ParseStored(text);
        if (text is not null && policy is null)
            _report.AddUnknown("policies", $"{bucket}: Eos cannot evaluate its policy");
        if (policy is not null)
            policy = new([.. policy.Statements.Select(MapPrincipals)]);

        var status = (await context.Client.AdministerAsync("s3", "public", ["status"], cancel: cancel)).Records[0];
        var uids = UidsOf(policy).Concat(UidsOf(BucketPolicy.Of(_record))).Append(OtherUid).Append(copy.User.Uid);
        return new(policy, acl?.Element("Owner")?.Element("ID") is { Value.Length: > 0 } ? acl : null)
        {
            IsMinio = await probe.IsMinioAsync(bucket.Bucket),
            HasPolicy = text is not null,
            Users = [.. uids.Distinct().Where(uid => uid != 0).Select(uid => new PolicyCaller(uid, "", []))],
            CopyServesPublic =
                status["anonymous"] == "on" || (status["public"] == "on" && PublicBuckets.AdmitsAnonymous(_record)),
        };
    }

    /// <summary>Gives the principals their uids. An unmapped one matches nobody.</summary>
    private PolicyStatement MapPrincipals(PolicyStatement statement)
    {
        var names = statement.Principals.Values.Select(principal =>
        {
            if (principal.Split('/', 2) is not [var kind, var name])
                return principal;

            var arn = kind == "account" ? $"arn:aws:iam::{name}:root" : $":{principal}";
            var owners = context.Options.Owners;
            var line = owners.Principals.FirstOrDefault(one => one.EndsWith(arn, StringComparison.Ordinal));
            return owners.FindUser(line ?? name) is { } uid ? $"user/{uid}" : "group/";
        });
        return statement with { Principals = statement.Principals with { Values = [.. names] } };
    }

    /// <param name="acl">The source's ACL, or null if it has none.</param>
    private void CompareGrants(XElement? acl, string stored, string path)
    {
        var served = (
            from grant in acl?.Descendants("Grant") ?? []
            let name = grant.Descendants().FirstOrDefault(one => one.Name.LocalName is "ID" or "URI" or "EmailAddress")
            where name is not null && name.Value != (string?)_source!.Acl!.Element("Owner")!.Element("ID")
            let grantee = name.Name == "URI"
                ? name.Value.Split('/')[^1]
                : $"{context.Options.Owners.FindUser(name.Value)}"
            where grantee.Length > 0 && grantee != $"{copy.Owner.Uid}"
            select (Grantee: grantee, Right: (string?)grant.Element("Permission") ?? "")
        ).ToList();
        var kept = GrantRules
            .Parse(stored)
            .Where(one => one.Grantee != $"{copy.Owner.Uid}")
            .Select(one => (one.Grantee, Right: $"{one.Right}"))
            .ToList();
        foreach (var (grantee, right) in kept.Except(served))
            Differ(CheckReport.Access, path, $"only the copy grants {right} to {grantee}");
        foreach (var (grantee, right) in served.Except(kept))
            Differ(
                GrantRules.IsUid(grantee) ? CheckReport.Access : Omissions.PublicGrants,
                path,
                $"only the source grants {right} to {grantee}"
            );
    }

    /// <param name="key">The object, or null for the bucket.</param>
    /// <param name="found">The object if its own grants count.</param>
    private async Task CompareAsync(SourceAccess source, string action, S3Right right, string? key, KeyFound? found)
    {
        var path = key is null or NewKey ? copy.Path : copy.PathOf(key, "");
        var conditions = PolicyCondition.ContextOf("", SystemClock.Instance.Now).Add("aws:securetransport", "true");
        var request = new PolicyRequest([action], key, conditions);
        var publicEffect = source.Policy?.Evaluate(Anonymous, request) ?? PolicyEffect.None;
        var isEqual = await ComparePublicAsync(source, request, right, found, path);
        foreach (var user in source.Users)
        {
            // MinIO applies a bucket's policy only to anonymous requests.
            var served = source.IsMinio
                ? PolicyEffect.None
                : source.Policy?.Evaluate(user, request) ?? PolicyEffect.None;
            var kept = EffectInCopy(user, request);
            var who = user.Uid == OtherUid ? "any user" : $"uid {user.Uid}";
            if (user.Uid == copy.User.Uid)
            {
                if (kept == PolicyEffect.Deny && served != PolicyEffect.Deny)
                    Differ(CheckReport.OwnerAccess, path, $"only the copy denies {action} to its owner");
                continue;
            }

            if (served == kept || (kept == PolicyEffect.Allow && publicEffect == kept && served == PolicyEffect.None))
                continue;

            isEqual = false;
            var isPublic = served == PolicyEffect.Allow && publicEffect == served && kept == PolicyEffect.None;
            Differ(
                isPublic ? Omissions.PublicGrants : CheckReport.Access,
                path,
                $"for {action} by {who}, the policy says {served} in the source, and {kept} in the copy"
            );
        }

        if (isEqual)
            _report.AddEqual(CheckReport.Access);
    }

    private PolicyEffect EffectInCopy(PolicyCaller caller, PolicyRequest request)
    {
        var policy = BucketPolicy.Of(_record);
        var effect = policy?.Evaluate(caller, request) ?? PolicyEffect.None;
        var isBlocked =
            caller.Uid is null && policy?.IsPublic == true && _record.Has(PublicAccessBlock.RestrictPublicBuckets);
        return effect == PolicyEffect.Allow && isBlocked ? PolicyEffect.None : effect;
    }

    /// <returns>Whether both sides allow the request without credentials, or neither does.</returns>
    private async Task<bool> ComparePublicAsync(
        SourceAccess source,
        PolicyRequest request,
        S3Right right,
        KeyFound? found,
        string path
    )
    {
        var asked = request.Key is { } key
            ? bucket with
            {
                Key = key,
            }
            : bucket.With("list-type", "2").With("max-keys", "1");
        var isTried = right == S3Right.READ && source.CanBeTried;
        var isServed = isTried
            ? await probe.IsPublicAsync(asked)
            : source.Policy?.Evaluate(Anonymous, request) == PolicyEffect.Allow;

        // Grants to write are compared as grants.
        var isGranted = EffectInCopy(Anonymous, request) switch
        {
            PolicyEffect.Deny => false,
            PolicyEffect.Allow => true,
            _ => isTried && GrantRules.Allow(null, right, _record, found?.File),
        };
        if (isServed == (isGranted && source.CopyServesPublic))
            return true;

        var action = request.Actions[0];
        var remedy =
            isGranted ? $"run '{PublicBuckets.Switch}'"
            : source.CopyServesPublic ? "use --widen to copy it"
            : $"run '{PublicBuckets.Switch}', and use --widen to copy it";
        if (isServed)
            Differ(Omissions.PublicGrants, path, $"only the source allows {action} to everybody; {remedy}");
        else
            Differ(CheckReport.Access, path, $"only the copy allows {action} to everybody");
        return false;
    }

    /// <param name="Policy">The policy with the uids of the target, or null if there is none that Eos knows.</param>
    /// <param name="Acl">The ACL, or null if the server has none or only a placeholder.</param>
    private sealed record SourceAccess(BucketPolicy? Policy, XElement? Acl)
    {
        public required bool IsMinio { get; init; }

        public required bool HasPolicy { get; init; }

        public required bool CopyServesPublic { get; init; }

        public required List<PolicyCaller> Users { get; init; }

        /// <summary>Whether the source may be public, and then answers everybody as it answers this machine.</summary>
        public bool CanBeTried =>
            (HasPolicy || Acl is not null) && Policy?.Statements.Any(one => one.Conditions.Length > 0) != true;
    }
}
