using System.Diagnostics;
using System.Text.Json;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>s3 trust add|ls|rm</c>, and <c>match|resolve</c>, with which an S3 endpoint finds the owner of a web
/// identity. The endpoint itself verifies the token.
/// </summary>
internal static class TrustVerbs
{
    private const int MaxRules = 1000,
        MaxValueLength = 1024,
        MaxKeysLength = 16 << 10;

    public static readonly AdminVerb[] All = [UserVerbs.ManagementVerb("s3", "trust", Decide)];

    private static AdminVerdict Decide(AdminFacts f) =>
        f.Word(0) switch
        {
            "add" => UserVerbs.ValidateName(f.Word(1)) ?? ValidateIssuer(f) ?? Add(f),
            "ls" => Rows(TrustRule.In(f.Instance).Select(rule => RecordOf(f, rule))),
            "rm" => Change(now => Remove(now, f.Word(1)), $"success: removed the rule {f.Word(1)}; its sessions end"),
            "match" => Match(f),
            "resolve" => Rows(Resolve(f, TrustRule.Find(f.Instance, f.Word(1))) is { } owner ? [owner] : []),
            var other => Refuse(Errno.Invalid, $"unknown subcommand 's3 trust {other}'; use add, ls or rm"),
        };

    private static AdminVerdict? ValidateIssuer(AdminFacts f)
    {
        string[] required = f.Has("bound-users") ? ["issuer", "audience"] : ["issuer", "audience", "subject"];
        if (Array.Find(required, name => f.Option(name).Length == 0) is { } missing)
            return Refuse(Errno.Invalid, $"--{missing} is required");
        string[] values = [f.Option("issuer"), f.Option("audience"), f.Option("subject")];
        if (values.Any(value => value.Length > MaxValueLength || value.Any(char.IsControl)))
            return Refuse(Errno.Invalid, $"--issuer, --audience and --subject take up to {MaxValueLength} characters");
        if (f.Has("bound-users") && f.Option("audience") == TrustRule.KeycloakAudience)
            return Refuse(
                Errno.Invalid,
                "all clients of Keycloak get the audience 'account'; use the application's client id"
            );
        if (f.Has("keys"))
            return IsPublicKeySet(f.Option("keys"))
                ? null
                : Refuse(Errno.Invalid, $"--keys takes a JSON Web Key Set of public keys, up to {MaxKeysLength} bytes");
        return
            Uri.TryCreate(f.Option("issuer"), UriKind.Absolute, out var url)
            && url is { Scheme: "https", Query: "", Fragment: "" }
            ? null
            : Refuse(Errno.Invalid, "--issuer must be a URL with https://, unless --keys gives its public keys");
    }

    private static bool IsPublicKeySet(string json)
    {
        try
        {
            return json.Length <= MaxKeysLength
                && JsonElement.Parse(json).TryGetProperty("keys", out var keys)
                && keys.GetArrayLength() > 0
                && keys.EnumerateArray()
                    .All(key =>
                        key.TryGetProperty("kty", out var type)
                        && $"{type}" is "RSA" or "EC" or "OKP"
                        && !key.TryGetProperty("d", out _)
                    );
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static AdminVerdict Add(AdminFacts f)
    {
        var (scope, malformed) = KeyScope.Read(f.Request.Options, f.Now);
        if (malformed is not null)
            return Refuse(malformed);
        var (uid, error) = FindTarget(f);
        if (error is not null)
            return error;

        var subject = f.Option("subject") is { Length: > 0 } given ? given : "*";
        var rule = new TrustRule(f.Word(1), f.Option("issuer"), f.Option("audience"), subject, f.Now.Nanoseconds)
        {
            Uid = uid,
            Keys = f.Option("keys"),
            Scope = scope.Write(),
        };
        return Change(now => Store(now, rule), $"success: the role of the rule is arn:aws:iam:::role/{rule.Name}");
    }

    /// <summary>Returns the value for <see cref="TrustRule.Uid"/>, or an error.</summary>
    private static (uint? Uid, AdminVerdict? Error) FindTarget(AdminFacts f)
    {
        string[] targets = ["user", "team", "bound-users"];
        if (targets.Count(f.Has) != 1)
            return (null, Refuse(Errno.Invalid, "specify one of --user, --team and --bound-users"));
        if (f.Has("bound-users"))
            return (null, null);

        var (team, error) = f.Has("team") ? AccessKeyVerbs.FindTeam(f) : default;
        if (error is not null)
            return (null, error);
        if ((f.Has("team") ? team.Uid : f.Users.Uid(f.Option("user"))) is not { } uid)
            return (null, Refuse(Errno.NoEntry, $"no such user: '{f.Option("user")}'"));
        return IsOrdinary(f, uid)
            ? (uid, null)
            : (null, Refuse(Errno.NotPermitted, "a web identity cannot act as root, an administrator or nobody"));
    }

    private static Revision Store(InstanceState now, TrustRule rule)
    {
        if (TrustRule.Find(now, rule.Name) is { } there)
            return there with { Made = rule.Made } == rule
                ? Revision.None
                : Revision.Refuse(Errno.Exists, $"the rule {rule.Name} already exists; remove it first");
        if (now.Section(TrustRule.Section).Count >= MaxRules)
            return Revision.Refuse(Errno.QuotaExceeded, $"an instance can have at most {MaxRules} trust rules");
        return Revision.Set(TrustRule.Section, rule.Name, rule.Write()) with { Note = $"add trust rule {rule.Name}" };
    }

    private static Revision Remove(InstanceState now, string name) =>
        TrustRule.Find(now, name) is null
            ? Revision.Refuse(Errno.NoEntry, $"no such rule: '{name}'; 'eos s3 trust ls' lists the rules")
            : Revision.Remove(TrustRule.Section, name) with
            {
                Note = $"remove trust rule {name}",
            };

    /// <summary>
    /// Lists the owners that the options <c>issuer</c>, <c>subject</c>, <c>audiences</c> and <c>client</c> map to. If
    /// <c>role</c> is the name of a rule, only that rule counts.
    /// </summary>
    private static AdminVerdict Match(AdminFacts f)
    {
        var audiences = f.Option("audiences").Split('\n');
        var rules = TrustRule.Find(f.Instance, f.Option("role")) is { } named ? [named] : TrustRule.In(f.Instance);
        return Rows(
            rules
                .Where(rule => rule.Matches(f.Option("issuer"), audiences, f.Option("client"), f.Option("subject")))
                .Select(rule => Resolve(f, rule))
                .OfType<AdminRecord>()
        );
    }

    /// <summary>
    /// Returns the owner to which a rule maps the option <c>subject</c>, or null if it maps to none. The fingerprint
    /// changes when the rule is replaced or the owner's credentials are revoked.
    /// </summary>
    private static AdminRecord? Resolve(AdminFacts f, TrustRule? rule)
    {
        var bound = rule is { Uid: null } ? rule.FindBoundUser(f.Users.Accounts, f.Option("subject")) : null;
        if (rule is null || (rule.Uid ?? bound?.Uid) is not { } uid || !IsOrdinary(f, uid))
            return null;

        var lineage = Lineage.Join(Lineage.OfUser(uid, f.Instance), bound?.SubjectId() ?? "");
        if (Lineage.Validate(lineage, f.Instance) is not null)
            return null;
        return AdminRecord
            .Empty.Add("name", rule.Name)
            .Add("uid", uid)
            .Add("gid", GidOf(f, uid))
            .Add("scope", rule.Scope)
            .Add("keys", rule.Keys)
            .Add("fingerprint", $"{rule.Made} {lineage}");
    }

    private static uint GidOf(AdminFacts f, uint uid) =>
        f.Users.Accounts.TeamOfKeyUid(uid)?.Gid ?? f.Users.PrimaryGroupOf(uid);

    /// <summary>Checks that neither a user nor the identity that mapping rules give it is privileged.</summary>
    private static bool IsOrdinary(AdminFacts f, uint uid)
    {
        var vid = VidBook.Parse(f.Instance.Section(VidBook.Section));
        var credentials = new Credentials(Proof.AccessKey, uid, GidOf(f, uid), f.Users.User(uid), "", "");
        var mapped = Mapping.Map(credentials, vid, f.Users, _ => throw new UnreachableException()).Who;
        return uid != 0
            && !vid.Sudoers.Contains(uid)
            && mapped is { Uid: not VirtualIdentity.NobodyId, Caller.IsPrivileged: false };
    }

    private static AdminRecord RecordOf(AdminFacts f, TrustRule rule) =>
        AdminRecord
            .Empty.Add("name", rule.Name)
            .Add("issuer", rule.Issuer)
            .Add("audience", rule.Audience)
            .Add("subject", rule.Subject)
            .Add("owner", rule.Uid is { } uid ? f.Users.KeyOwner(uid) : "(bound users)")
            .Add("limits", $"{KeyScope.Parse(rule.Scope.Split(' '))}");
}
