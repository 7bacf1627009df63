using System.Globalization;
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

    /// <summary>An S3 access key, with its owner and its creation time in Unix seconds.</summary>
    internal sealed record AccessKey(string Id, uint Uid, uint Gid, long Made, string Secret)
    {
        public KeyScope Scope { get; init; } = KeyScope.Unlimited;

        public string Text =>
            string.Create(CultureInfo.InvariantCulture, $"{Uid} {Gid} {Made} {Secret} {Scope.Write()}").TrimEnd();

        public static AccessKey Parse(string id, string row)
        {
            var args = row.Split(' ');
            var numbers = args[..3].Select(arg => long.Parse(arg, CultureInfo.InvariantCulture)).ToList();
            return new(id, (uint)numbers[0], (uint)numbers[1], numbers[2], args[3])
            {
                Scope = KeyScope.Parse(args[4..]),
            };
        }
    }

    public static readonly AdminVerb[] All = [new("s3", "key", AdminRight.Everybody, f => !f.Who.IsLoggedIn
                ? Refuse(Errno.NotPermitted, "managing keys requires a full login; a token or password is not enough")
                : f.Word(0) switch
                {
                    "add" => Add(f),
                    "ls" => List(f),
                    "show" => WithKey(f, key => Show(f, key)),
                    "rm" => WithKey(f, Remove),
                    var other => Refuse(Errno.Invalid, $"unknown subcommand 's3 key {other}'; use add, ls, show or rm"),
                })];

    /// <param name="uid">The user whose keys to return, or null for all.</param>
    /// <param name="after">The id after which to start.</param>
    public static IEnumerable<AccessKey> KeysOf(InstanceState state, uint? uid, string after = "") =>
        from id in uid is { } user
            ? CredentialTable.Of(state).AccessKeyIds[user]
            : state.Section(AccountSections.AccessKey).Keys
        where string.CompareOrdinal(id, after) > 0
        select Find(state, id)!;

    /// <summary>Adds a key. The client chooses the id and secret, so that a retry creates the same key.</summary>
    private static AdminVerdict Add(AdminFacts f)
    {
        var (id, secret) = (f.Option("id"), f.Option("secret"));
        if (id.Length is < 3 or > 128 || !id.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            return Refuse(
                Errno.Invalid,
                "a key id must consist of 3 to 128 letters, digits, dots, dashes and underscores"
            );
        var minLength = f.Who.IsRoot ? 8 : 16; // Root can import the short secrets that MinIO allows.
        if (secret.Length < minLength || secret.Length > 128 || !secret.All(c => c is > ' ' and <= '~'))
            return Refuse(
                Errno.Invalid,
                $"a secret must consist of {minLength} to 128 printable ASCII characters, without spaces"
            );
        if ((f.Has("user") ? f.Users.Uid(f.Option("user")) : f.Who.Uid) is not { } uid)
            return Refuse(Errno.Invalid, $"no such user: '{f.Option("user")}'");
        var defaultGid = uid == f.Who.Uid ? f.Who.Gid : f.Users.PrimaryGroupOf(uid);
        if ((f.Has("group") ? f.Users.Gid(f.Option("group")) : defaultGid) is not { } gid)
            return Refuse(Errno.Invalid, $"no such group: '{f.Option("group")}'");
        if (!f.Who.IsRoot && (uid != f.Who.Uid || !f.Who.Caller.IsIn(gid)))
            return Refuse(Errno.NotPermitted, "only root can create keys for other users and groups");

        // An administrator's console creates keys for users as root does, but none that would keep root's rights.
        if (f.Who.IsRoleOfUser && (uid == 0 || f.Who is not { IsRoot: true, Proof: Proof.Console }))
            return CredentialRules.RejectInAssumedRole("key");
        if (KeyScope.Read(f.Request.Options, f.Now) is not { } scope)
            return Refuse(Errno.Invalid, "a prefix requires a bucket, and the expiry time must be in the future");

        var key = new AccessKey(id, uid, gid, f.Now.Seconds, secret) { Scope = scope };
        return Find(f.Instance, id) is { } there && there with { Made = key.Made } == key
            ? Show(f, there)
            : Change(now => Store(now, key, CredentialRules.OriginOf(f, uid)), EnvironmentLines(key));
    }

    private static AccessKey? Find(InstanceState state, string id) =>
        state[AccountSections.AccessKey, id] is { } row ? AccessKey.Parse(id, row) : null;

    private static Revision Store(InstanceState now, AccessKey key, string origin)
    {
        if (Find(now, key.Id) is { } there)
            return there with { Made = key.Made } == key
                ? Revision.None
                : Revision.Refuse(Errno.Exists, $"key {key.Id} already exists");
        if (CredentialTable.Of(now).AccessKeyIds[key.Uid].Count() >= MaxPerUser)
            return Revision.Refuse(Errno.QuotaExceeded, $"a user can have at most {MaxPerUser} keys");
        var added = Revision.None.AndRow(Rows + key.Id, key.Text) with
        {
            Note = $"add s3 key {key.Id} of uid {key.Uid}",
        };
        return CredentialRules.Record(added, CredentialIds.AccessKey + key.Id, origin);
    }

    /// <summary>Lists the caller's keys. Root gets all, or those of the option <c>user</c>.</summary>
    private static AdminVerdict List(AdminFacts f)
    {
        var page = new ReportPage(f.Request);
        foreach (var key in KeysOf(f.Instance, f.Who.IsRoot ? f.Users.Uid(f.Option("user")) : f.Who.Uid, page.After))
        {
            var user = f.Users.User(key.Uid);
            var line = $"{key.Id, -22} {user, -12} {DateTimeOffset.FromUnixTimeSeconds(key.Made):u} {key.Scope}";
            if (ReportPage.Matches(f.Request, key.Id, user))
                page.Add(key.Id, RecordOf(f, key), line.TrimEnd());
            else
                page.Add(key.Id, null);
            if (page.IsFull)
                break;
        }

        return new Finished(page.ToReport());
    }

    private static AdminVerdict Show(AdminFacts f, AccessKey key) =>
        AdminVerdict.Rows(
            [RecordOf(f, key).Add("secret", key.Secret).Add("scope", key.Scope.Write())],
            EnvironmentLines(key)
        );

    private static AdminVerdict Remove(AccessKey key) =>
        Change(
            _ =>
                Revision
                    .Remove(Lineage.OriginSection, CredentialIds.AccessKey + key.Id)
                    .AndRow(Rows + key.Id, null) with
                {
                    Note = $"remove s3 key {key.Id}",
                },
            $"success: removed key {key.Id}"
        );

    /// <summary>Finds the requested key. Only root can see the keys of other users.</summary>
    /// <remarks>It reads the metadata store, so that a new key works at once on every node.</remarks>
    private static AdminVerdict WithKey(AdminFacts f, Func<AccessKey, AdminVerdict> decide) =>
        Look(Rows + f.Word(1), rows =>
            rows.GetValueOrDefault(Rows + f.Word(1)) is { } row
            && AccessKey.Parse(f.Word(1), row) is var key
            && (f.Who.IsRoot || key.Uid == f.Who.Uid)
                ? decide(key)
                : Refuse(Errno.NoEntry, $"no such key: '{f.Word(1)}'")
        );

    private static AdminRecord RecordOf(AdminFacts f, AccessKey key) =>
        AdminRecord
            .Empty.Add("id", key.Id)
            .Add("user", f.Users.User(key.Uid))
            .Add("uid", $"{key.Uid}")
            .Add("gid", $"{key.Gid}")
            .Add("made", $"{key.Made}")
            .Add("limits", $"{key.Scope}");

    /// <summary>Formats the key as environment variables, for <c>export</c> or <c>env</c>.</summary>
    private static string[] EnvironmentLines(AccessKey key) =>
        [$"AWS_ACCESS_KEY_ID={key.Id}", $"AWS_SECRET_ACCESS_KEY={key.Secret}"];
}
