using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>s3 key</c>, which manages the access keys that sign S3 requests. Keys are stored outside the
/// configuration, so that its dump and change log never show a secret.
/// </summary>
internal static class AccessKeyVerbs
{
    public const int MaxPerUser = 100;

    public const string Rows = InstanceRows.AccessKeys;

    public static readonly AdminVerb[] All = [new("s3", "key", AdminRight.Everybody, Decide)];

    /// <summary>Finds the uid under which the keys of the team in the option <c>team</c> act.</summary>
    public static (Owner Owner, AdminVerdict? Error) FindTeam(AdminFacts f)
    {
        if (f.Users.Accounts.Team(f.Option("team")) is not { } team)
            return (
                default,
                Refuse(Errno.NoEntry, $"no such team: '{f.Option("team")}'; 'eos team ls' lists the teams")
            );
        if (f.Has("user") || f.Has("group"))
            return (default, Refuse(Errno.Invalid, "--team cannot be combined with --user or --group"));
        if (team.KeyUid is not { } uid || f.Users.IsSystemId(uid))
            return (default, Refuse(Errno.NotSupported, $"no uid is free for the keys of a team with gid {team.Gid}"));
        return (new(uid, team.Gid), null);
    }

    private static AdminVerdict Decide(AdminFacts f)
    {
        if (!f.Who.IsLoggedIn)
            return Refuse(Errno.NotPermitted, "managing keys requires a full login; a token or password is not enough");
        return f.Word(0) switch
        {
            // Clients send the second name with the options that an older node would ignore.
            "add" or "add-extended" => Add(f),
            "ls" => AccessKeyListing.List(f),
            "show" => WithKey(f, key => Show(f, key)),
            "policy" => WithKey(f, ShowPolicies),
            "rotate" => ValidateSecret(f) ?? WithKey(f, key => Rotate(f, key)),
            "rm" => WithKey(f, Remove),
            "used" when f.Who.IsRoot => Run(facts => new RecordKeyUseOperation(f, facts)),
            var other => Refuse(
                Errno.Invalid,
                $"unknown subcommand 's3 key {other}'; use add, ls, show, policy, rotate or rm"
            ),
        };
    }

    /// <summary>Adds a key. The client chooses the id and secret, so that a retry creates the same key.</summary>
    private static AdminVerdict Add(AdminFacts f)
    {
        var id = f.Option("id");
        if (AccessKeyLimits.ValidateId(id) is { } badId)
            return Refuse(badId);
        var (owner, error) = f.Has("team") ? FindTeamOfCaller(f) : FindUser(f);
        if ((ValidateSecret(f) ?? error) is { } invalid)
            return invalid;

        // An administrator's console creates keys for users as root does, but none that would keep root's rights.
        if (f.Who.IsRoleOfUser && (owner.Uid == 0 || f.Who is not { IsRoot: true, Proof: Proof.Console }))
            return CredentialRules.RejectInAssumedRole("key");
        var (scope, malformed) = KeyScope.Read(f.Request.Options, f.Now);
        if (malformed is not null)
            return Refuse(malformed);

        var key = new StoredAccessKey(id, owner.Uid, owner.Gid, f.Now.Seconds, f.Option("secret")) { Scope = scope };
        if (StoredAccessKey.Find(f.Instance, id) is { } there && there with { Made = key.Made } == key)
            return Show(f, there);

        var add = Change(now => Store(f, now, key), EnvironmentLines(key));
        return scope.Bucket.Length > 0 ? Run(facts => new BucketKeyOperation(f, key, add, facts)) : add;
    }

    private static AdminVerdict? ValidateSecret(AdminFacts f)
    {
        var minLength = f.Who.IsRoot ? AccessKeyLimits.MinImportedSecretLength : AccessKeyLimits.MinSecretLength;
        return AccessKeyLimits.ValidateSecret(f.Option("secret"), minLength) is { } invalid ? Refuse(invalid) : null;
    }

    private static (Owner Owner, AdminVerdict? Error) FindUser(AdminFacts f)
    {
        if ((f.Has("user") ? f.Users.Uid(f.Option("user")) : f.Who.Uid) is not { } uid)
            return (default, Refuse(Errno.Invalid, $"no such user: '{f.Option("user")}'"));
        var defaultGid = uid == f.Who.Uid ? f.Who.Gid : f.Users.PrimaryGroupOf(uid);
        if ((f.Has("group") ? f.Users.Gid(f.Option("group")) : defaultGid) is not { } gid)
            return (default, Refuse(Errno.Invalid, $"no such group: '{f.Option("group")}'"));
        if (!f.Who.IsRoot && (uid != f.Who.Uid || !f.Who.Caller.IsIn(gid)))
            return (default, Refuse(Errno.NotPermitted, "only root can create keys for other users and groups"));
        return f.Users.Accounts.TeamOfKeyUid(uid) is { } team
            ? (default, Refuse(Errno.Invalid, $"uid {uid} is reserved for the keys of {team.Name}; use --team"))
            : (new(uid, gid), null);
    }

    private static (Owner Owner, AdminVerdict? Error) FindTeamOfCaller(AdminFacts f)
    {
        var (owner, error) = FindTeam(f);
        return error is not null || f.Who.IsRoot || f.Who.Caller.IsIn(owner.Gid)
            ? (owner, error)
            : (
                owner,
                Refuse(Errno.NotPermitted, $"only root and the members of {f.Option("team")} can create its keys")
            );
    }

    private static Revision Store(AdminFacts f, InstanceState now, StoredAccessKey key)
    {
        if (StoredAccessKey.Find(now, key.Id) is { } there)
            return there with { Made = key.Made } == key
                ? Revision.None
                : Revision.Refuse(Errno.Exists, $"key {key.Id} already exists");
        if (CredentialTable.Of(now).AccessKeyIds[key.Uid].Count() >= MaxPerUser)
            return Revision.Refuse(
                Errno.QuotaExceeded,
                $"a {(f.Has("team") ? "team" : "user")} can have at most {MaxPerUser} keys"
            );
        var added = Revision.None.AndRow(Rows + key.Id, key.Text) with
        {
            Note = $"add s3 key {key.Id} of uid {key.Uid}",
        };

        // A team's key has no origin, so it outlives its creator.
        return AccountTable.Of(now).TeamOfKeyUid(key.Uid) switch
        {
            null => CredentialRules.Record(
                added,
                CredentialIds.AccessKey + key.Id,
                CredentialRules.OriginOf(f, key.Uid)
            ),
            { IsRemoved: true } team => Revision.Refuse(Errno.NoEntry, $"no such team: '{team.Name}'"),
            _ => key.SetViewers(added, PeopleOf(f.Who)),
        };
    }

    /// <summary>Prints a key. For a team's key, it first records who sees the secret.</summary>
    private static AdminVerdict Show(AdminFacts f, StoredAccessKey key)
    {
        var record = AccessKeyListing
            .RecordOf(f, key)
            .Add("secret", key.Secret)
            .Add("scope", key.Scope.Write())
            .Add("policy", key.Scope.Policy)
            .Add("expires", $"{key.Scope.Expires}");
        if (!IsOfTeam(f, key) || !PeopleOf(f.Who).Any())
            return AdminVerdict.Rows([record], EnvironmentLines(key));
        return Run(facts => new AccountOperation(f, facts)
        {
            Revise = (now, _) =>
                StoredAccessKey.Find(now, key.Id) is null
                    ? Revision.Refuse(NoSuchKey(key.Id))
                    : key.SetViewers(Revision.None, key.ViewersIn(now).Concat(PeopleOf(f.Who))),
            Describe = (_, _) => new Report(f.Request.Head.Op, [record], [.. EnvironmentLines(key)]),
        });
    }

    private static AdminVerdict ShowPolicies(StoredAccessKey key)
    {
        string[] policies = [ScopePolicy.Of(key.Scope) ?? "", key.Scope.Policy.Trim()];
        return Say(
            policies
                .Where(json => json.Length > 0)
                .SelectMany(json => json.ReplaceLineEndings("\n").Split('\n'))
                .DefaultIfEmpty("the key has all permissions of its owner")
        );
    }

    /// <summary>Replaces the secret. The client chooses the new one, so that a retry sets the same.</summary>
    private static AdminVerdict Rotate(AdminFacts f, StoredAccessKey key)
    {
        var rotated = key with { Secret = f.Option("secret") };
        return Change(Revise, EnvironmentLines(rotated));

        Revision Revise(InstanceState now)
        {
            var current = StoredAccessKey.Find(now, key.Id);
            if (current is null || current with { Secret = rotated.Secret } != rotated)
                return Revision.Refuse(NoSuchKey(key.Id));
            if (current == rotated)
                return Revision.None;
            var revision = Revision.None.AndRow(Rows + key.Id, rotated.Text) with { Note = $"rotate s3 key {key.Id}" };
            return IsOfTeam(f, key) ? key.SetViewers(revision, PeopleOf(f.Who)) : revision;
        }
    }

    private static AdminVerdict Remove(StoredAccessKey key) =>
        Change(
            _ => StoredAccessKey.Remove(Revision.None with { Note = $"remove s3 key {key.Id}" }, key.Id),
            $"success: removed key {key.Id}"
        );

    /// <summary>Finds the requested key, if it is the caller's or of the caller's team. Root can see all.</summary>
    /// <remarks>It reads the metadata store, so that a new key works at once on every node.</remarks>
    private static AdminVerdict WithKey(AdminFacts f, Func<StoredAccessKey, AdminVerdict> decide) =>
        Look(Rows + f.Word(1), rows =>
            rows.GetValueOrDefault(Rows + f.Word(1)) is { } row
            && StoredAccessKey.Parse(f.Word(1), row) is var key
            && (f.Who.IsRoot || key.Uid == f.Who.Uid || (IsOfTeam(f, key) && f.Who.Caller.IsIn(key.Gid)))
                ? decide(key)
                : Refuse(NoSuchKey(f.Word(1)))
        );

    private static Refusal NoSuchKey(string id) => new(Errno.NoEntry, $"no such key: '{id}'");

    private static bool IsOfTeam(AdminFacts f, StoredAccessKey key) =>
        f.Users.Accounts.TeamOfKeyUid(key.Uid)?.Gid == key.Gid;

    /// <summary>Returns the person behind a request, also if that person acts in a role. Root is nobody's.</summary>
    private static IEnumerable<uint> PeopleOf(VirtualIdentity who) =>
        new[] { (who.Principal ?? who).Uid, who.Uid }.Where(uid => uid != 0).Take(1);

    /// <summary>Formats the key as environment variables, for <c>export</c> or <c>env</c>.</summary>
    /// <remarks>A secret with spaces is quoted, so that a shell does not run a part of it.</remarks>
    private static string[] EnvironmentLines(StoredAccessKey key)
    {
        var secret = key.HasPlainSecret
            ? key.Secret
            : $"'{key.Secret.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        return [$"AWS_ACCESS_KEY_ID={key.Id}", $"AWS_SECRET_ACCESS_KEY={secret}"];
    }
}
